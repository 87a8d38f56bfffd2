// Pages of keys over all shards.
#include <algorithm>

#include "layout/placement.h"
#include "layout/slots.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct RangeTest : ServiceTest {
  RangeAnswer range(std::string_view start, std::string_view end, uint32_t limit, bool reverse,
                    bool keys_only = false) {
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(start);
    request.end = view_of(end);
    request.limit = limit;
    request.reverse = reverse ? 1 : 0;
    request.keys_only = keys_only ? 1 : 0;
    request.max_bytes = 1 << 20;
    request.deadline_ns = world.now_ns + 2'000'000'000;
    Server& at = *servers.back();
    RangeAnswer answer;
    at.kv->submit_range(at.loop(), &request, &answer);
    EXPECT_EQ(answer.calls, 0);
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    return answer;
  }
  uint64_t scanned_bytes() {
    uint64_t bytes = 0;
    for (auto& server : servers) bytes += std::exchange(server->storage.scanned_bytes, 0);
    return bytes;
  }
};

TEST_F(RangeTest, ARangeGoesOverAllShardsInOrder) {
  make(3, 2, "1");
  for (uint32_t group = 1; group < 9; ++group) decree.lead(group, (group - 1) % 3 + 1);
  world.run_for(50);
  for (int i = 0; i < 50; ++i) put(1, "k" + std::to_string(100 + i), "v");
  RangeAnswer all = range("", "", 1000, false);
  EXPECT_EQ(all.code, KvCode::ok);
  ASSERT_EQ(all.keys.size(), 50u);
  EXPECT_TRUE(std::is_sorted(all.keys.begin(), all.keys.end()));
  EXPECT_FALSE(all.more);
  RangeAnswer some = range("k110", "k120", 5, false);
  EXPECT_EQ(some.keys, (std::vector<std::string>{"k110", "k111", "k112", "k113", "k114"}));
  EXPECT_TRUE(some.more);
  RangeAnswer back = range("k110", "k120", 3, true);
  EXPECT_EQ(back.keys, (std::vector<std::string>{"k119", "k118", "k117"}));
  EXPECT_TRUE(back.more);
  EXPECT_TRUE(range("k120", "k110", 3, false).keys.empty());
  EXPECT_EQ(servers.back()->node.host->metrics.at(
                R"(grey_kv_requests_total{operation="range",code="ok"})"),
            4);
}

TEST_F(RangeTest, ARangeWithinOneTagNeedsOnlyItsShard) {
  make(3, 2, "1");
  for (uint32_t group = 1; group < 9; ++group) decree.lead(group, (group - 1) % 3 + 1);
  world.run_for(50);
  std::string tag;  // of a shard on node 3, which is asked
  for (int i = 0; tag.empty() || shard_of(view_of(tag), 8) % 3 != 2; ++i) tag = std::to_string(i);
  const std::string prefix = "u{" + tag + "}";
  const std::string after = "u{" + tag + "~";
  for (const std::string& key : {prefix, prefix + "a", prefix + "\xff", after}) put(3, key, "v");
  EXPECT_EQ(range(prefix, after + '\0', 10, false).keys.size(), 4u);
  network.cut("host-1:1", "host-3:1");
  network.cut("host-2:1", "host-3:1");
  EXPECT_EQ(range(prefix, after, 10, false).keys,
            (std::vector<std::string>{prefix, prefix + "a", prefix + "\xff"}));
  EXPECT_EQ(range(prefix + "a", prefix + "b", 10, true).keys, std::vector{prefix + "a"});
  EXPECT_NE(range(prefix, after + '\0', 10, false).code, KvCode::ok);
  EXPECT_NE(range(prefix, "", 10, false).code, KvCode::ok);
  EXPECT_NE(range("u{}", "u{~", 10, false).code, KvCode::ok);
}

struct ListingFloodTest : RangeTest {
  RangeAnswer* submit_listing() {
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.limit = 10;
    request.max_bytes = 1 << 20;
    RangeAnswer* answer = &answers.emplace_back();
    servers[0]->kv->submit_range(servers[0]->loop(0), &request, answer);
    return answer;
  }
  size_t count(KvCode code) const {
    return static_cast<size_t>(std::ranges::count_if(
        answers, [code](const RangeAnswer& each) { return each.calls == 1 && each.code == code; }));
  }

  std::deque<RangeAnswer> answers;
};

TEST_F(ListingFloodTest, EveryAdmittedListingFinishes) {
  make(2);
  put(1, "key", "value");
  const size_t admitted = ListingQueue::kMaxRunning + ListingQueue::kMaxWaiting;
  for (size_t i = 0; i < admitted + 10; ++i) submit_listing();
  world.run_for(4000);
  EXPECT_EQ(count(KvCode::ok), admitted);
  EXPECT_EQ(count(KvCode::busy), 10U);
}

TEST_F(ListingFloodTest, ALongWaitRefusesNewListingsAtOnce) {
  make(2);
  decree.lead(group_of_shard(0), 0);
  for (size_t i = 0; i <= ListingQueue::kMaxRunning; ++i) submit_listing();
  world.run_for(600);
  EXPECT_EQ(count(KvCode::busy), 0U);
  const RangeAnswer* late = submit_listing();
  world.run_for(1);
  EXPECT_EQ(late->code, KvCode::busy);
  decree.lead(group_of_shard(0), 1);
  world.run_for(1000);
  EXPECT_EQ(count(KvCode::ok), ListingQueue::kMaxRunning + 1);
}

// A shard's first value is not read only to be left out.
TEST_F(RangeTest, APageCostsWhatItHoldsAndNotAValueOfEachShard) {
  make(2);
  const std::string large(600'000, 'v');
  for (int i = 0; i < 40; ++i) put(1, "k" + std::to_string(100 + i), large);
  scanned_bytes();
  for (const bool reverse : {false, true}) {
    const RangeAnswer one = range("", "", 1, reverse);
    EXPECT_EQ(one.keys, (std::vector<std::string>{reverse ? "k139" : "k100"}));
    EXPECT_EQ(one.value_bytes, large.size());
    EXPECT_TRUE(one.more);
    EXPECT_LT(scanned_bytes(), 700'000u) << "that value and some heads";
  }
  const RangeAnswer page = range("", "", 1000, false);
  EXPECT_EQ(page.keys.size(), 1u) << "two are more than the page may hold";
  EXPECT_TRUE(page.more);
}

// Each shard is asked again, since its values are larger than its part of so short a page, but not
// each for a page of its own.
TEST_F(RangeTest, APageOfLargeValuesCostsNotAPageOfEachShard) {
  make(2);
  for (int i = 0; i < 150; ++i) put(1, "k" + std::to_string(100 + i), std::string(85'000, 'v'));
  scanned_bytes();
  const RangeAnswer page = range("", "", 20, false);
  EXPECT_GT(page.keys.size(), 6u);
  EXPECT_TRUE(page.more);
  EXPECT_LT(scanned_bytes(), 3'000'000u) << "for a page of 1 MiB";
}

TEST_F(RangeTest, KeysAloneAreReadWithoutValues) {
  make(2);
  const std::string large(600'000, 'v');
  for (int i = 0; i < 40; ++i) put(1, "k" + std::to_string(100 + i), large);
  scanned_bytes();
  const RangeAnswer page = range("", "", 1000, false, true);
  EXPECT_EQ(page.keys.size(), 40u);
  EXPECT_FALSE(page.more);
  EXPECT_LT(scanned_bytes(), 4'000u);
}

// Values of all sizes, in pages of all sizes: nothing is left out, nothing comes twice.
TEST_F(RangeTest, PagesTogetherAreEverything) {
  make(2);
  std::vector<std::string> all;
  for (int i = 0; i < 60; ++i) {
    all.push_back("k" + std::to_string(100 + i));
    put(1, all.back(), std::string(1u << (i * 7 % 20), 'v'));
  }
  for (const uint32_t limit : {1u, 7u, 1000u}) {
    std::vector<std::string> found;
    for (bool more = true; more;) {
      const RangeAnswer page = range(found.empty() ? "" : found.back() + '\0', "", limit, false);
      ASSERT_EQ(page.code, KvCode::ok);
      ASSERT_TRUE(!page.more || !page.keys.empty());
      found.insert(found.end(), page.keys.begin(), page.keys.end());
      more = page.more;
    }
    EXPECT_EQ(found, all);
  }
}

}  // namespace
}  // namespace grey::kv
