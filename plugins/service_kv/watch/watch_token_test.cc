#include "watch/watch_token.h"

#include <gtest/gtest.h>

#include "layout/split_record.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

WatchToken sample_token() {
  return {
      0xFEDCBA9876543210,
      5,
      {history_position(1000), history_position(3, 0), history_position(0),
       history_position(revision_at(first_term_of(kMaxEpoch), 77), 4095), history_position(1001)}};
}

TEST(WatchToken, RoundTripsAsUrlSafeText) {
  for (WatchToken token = sample_token(); !token.positions.empty(); token.positions.pop_back()) {
    const std::string text = encode_watch_token(token);
    EXPECT_EQ(text.find_first_of("+/="), std::string::npos) << text;
    WatchToken decoded;
    ASSERT_TRUE(decode_watch_token(text, &decoded));
    EXPECT_EQ(decoded.cluster, token.cluster);
    EXPECT_EQ(decoded.first_shard, token.first_shard);
    EXPECT_EQ(decoded.positions, token.positions);
  }
}

TEST(WatchToken, NamesItsShardsAfterASplit) {
  WatchToken token = sample_token();
  token.first_shard = 0;
  token.shards = {0, 2, 3, 400, kMaxGroups - 2};
  token.epoch = 3;
  WatchToken decoded;
  ASSERT_TRUE(decode_watch_token(encode_watch_token(token), &decoded));
  EXPECT_EQ(decoded, token);
  token.shards.back() = kMaxGroups;
  EXPECT_FALSE(decode_watch_token(encode_watch_token(token), &decoded));
  token.shards.back() = 400;
  EXPECT_FALSE(decode_watch_token(encode_watch_token(token), &decoded));
}

TEST(WatchToken, VersionOneKeepsItsText) {
  const WatchToken token{7, 2, {history_position(100), history_position(98, 3)}};
  EXPECT_EQ(encode_watch_token(token), "AQcAAAAAAAAAApADCwNwNDkr");
}

TEST(WatchToken, SimilarRevisionsMakeAShortToken) {
  WatchToken token;
  for (uint64_t shard = 0; shard < 32; ++shard) {
    token.positions.push_back(history_position(1'000'000'000 + shard * 7919 % 2000));
  }
  EXPECT_LT(encode_watch_token(token).size(), 120U);
  for (uint32_t shard = 32; shard < 64; ++shard) token.shards.push_back(shard);
  EXPECT_LT(encode_watch_token(token).size(), 165U);
}

TEST(WatchToken, ATruncatedOrAlteredTokenIsRejected) {
  const std::string text = encode_watch_token(sample_token());
  WatchToken decoded;
  for (size_t i = 0; i < text.size(); ++i) {
    EXPECT_FALSE(decode_watch_token(text.substr(0, i), &decoded)) << i;
    // These differ in their top bit, which counts in the last character too.
    const bool is_low = (text[i] >= 'A' && text[i] <= 'Z') || (text[i] >= 'a' && text[i] <= 'f');
    for (const char replacement : {is_low ? 'w' : 'A', '!'}) {
      std::string altered = text;
      altered[i] = replacement;
      EXPECT_FALSE(decode_watch_token(altered, &decoded)) << altered;
    }
  }
  EXPECT_FALSE(decode_watch_token(encode_watch_token({1, 0, {}}), &decoded));
  EXPECT_FALSE(decode_watch_token(encode_watch_token({1, 0, {UINT64_MAX}}), &decoded));
}

}  // namespace
}  // namespace grey::kv
