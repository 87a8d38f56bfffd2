#include "pubsub/subscription_index.h"

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <thread>

#include "pubsub/pubsub_query.h"

namespace grey::resp {
namespace {

TEST(SubscriptionIndex, CountsChannelsAndPatternsByLoop) {
  SubscriptionIndex index;
  for (const uint32_t loop : {0U, 0U, 2U}) ASSERT_TRUE(index.add(Topic::channel, "news", loop));
  for (const char* pattern : {"n*", "*s", "x*"}) ASSERT_TRUE(index.add(Topic::pattern, pattern, 2));
  index.remove(Topic::channel, "news", 0);
  const auto audiences = index.match("news");
  ASSERT_EQ(audiences.size(), 2U);
  EXPECT_EQ(audiences.at(0).receivers, 1U);
  EXPECT_EQ(audiences.at(2).receivers, 3U);
  EXPECT_EQ(audiences.at(2).patterns, (std::vector<std::string>{"*s", "n*"}));
  EXPECT_EQ(index.subscribers("news"), 2U);
}

TEST(SubscriptionIndex, LimitsWildcardBytesAndFreesThem) {
  SubscriptionIndex index;
  const auto pattern = [](size_t n) { return std::to_string(n) + "*" + std::string(127, 'a'); };
  for (size_t n = 0; n < kMaxWildcardBytes / 128; ++n) {
    ASSERT_TRUE(index.add(Topic::pattern, pattern(n), 0));
  }
  EXPECT_FALSE(index.add(Topic::pattern, "*", 0));
  EXPECT_TRUE(index.add(Topic::pattern, pattern(0), 1));
  index.remove(Topic::pattern, pattern(1), 0);
  EXPECT_TRUE(index.add(Topic::pattern, "*", 0));
}

TEST(SubscriptionIndex, LimitsTheWorkAndTheSizeOfAListing) {
  SubscriptionIndex index;
  for (size_t n = 0; n < kMaxChannelListBytes / 1000; ++n) {
    ASSERT_TRUE(index.add(Topic::channel, std::to_string(n) + ":" + std::string(1000, 'a'), 0));
  }
  EXPECT_FALSE(index.list(Topic::channel, "*"));
  EXPECT_FALSE(index.list(Topic::channel, "*" + std::string(200, 'a') + "b"));
  EXPECT_EQ(index.list(Topic::channel, "7:*").value_or(std::vector<std::string>{}).size(), 1U);
  const auto query = encode_pubsub_query(PubSubQuery::channels, std::array{std::string_view("*")});
  EXPECT_FALSE(merge_names(std::array{answer_pubsub_query(index, query)}));
}

TEST(SubscriptionIndex, OverlappingReadersDoNotStarveAWriter) {
  constexpr int kMaxReads = 2000;
  SubscriptionIndex index;
  for (int n = 0; n < 20'000; ++n) ASSERT_TRUE(index.add(Topic::channel, std::to_string(n), 0));
  std::atomic<int> reads{0};
  std::atomic<bool> has_written{false};
  std::array<std::jthread, 8> readers;
  for (std::jthread& reader : readers) {
    reader = std::jthread([&] {
      while (!has_written && ++reads < kMaxReads) EXPECT_TRUE(index.list(Topic::channel, "*x"));
    });
  }
  while (reads < 50) std::this_thread::yield();
  EXPECT_TRUE(index.add(Topic::channel, "new", 0));
  has_written = true;
  EXPECT_LT(reads, kMaxReads);
}

TEST(PubSubQuery, MergesTheAnswersOfNodesAndIgnoresMalformedOnes) {
  std::array<SubscriptionIndex, 2> nodes;
  ASSERT_TRUE(nodes[0].add(Topic::channel, "b", 0) && nodes[1].add(Topic::channel, "b", 0) &&
              nodes[1].add(Topic::channel, "a", 0));
  const auto ask = [&](PubSubQuery kind, const std::vector<std::string_view>& arguments) {
    const std::string query = encode_pubsub_query(kind, arguments);
    return std::vector<std::string>{answer_pubsub_query(nodes[0], query), "\1junk", "",
                                    answer_pubsub_query(nodes[1], query)};
  };
  EXPECT_EQ(merge_names(ask(PubSubQuery::channels, {"*"})),
            (std::vector<std::string_view>{"a", "b"}));
  EXPECT_EQ(sum_counts(ask(PubSubQuery::subscribers, {"b", "c"}), 2),
            (std::vector<uint64_t>{2, 0}));
}

}  // namespace
}  // namespace grey::resp
