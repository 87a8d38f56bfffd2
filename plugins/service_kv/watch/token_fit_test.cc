#include "watch/token_fit.h"

#include <gtest/gtest.h>

namespace grey::kv {
namespace {

// Shard 0 was split into 2 and 3 at revision 100, and 3 into 4 and 5 at revision 200. The children
// 6 and 7 of shard 1 were abandoned, and 8 and 9 are being loaded.
class TokenFitTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kEpoch = 1;

  TokenFit fit(const WatchToken& token, std::optional<uint32_t> slot = std::nullopt) {
    return fit_token(token, map_, kEpoch, slot, &starts_);
  }

  static WatchToken token_of(const std::vector<uint32_t>& shards, uint64_t revision,
                             uint64_t epoch = kEpoch) {
    return {0, 0, std::vector(shards.size(), history_position(revision)), shards, epoch};
  }

  const ShardMap map_{
      2,
      {{3, {.parent = 1, .boundary = 4096, .phase = SplitPhase::finished, .seal_revision = 100}},
       {5, {.parent = 4, .boundary = 6144, .phase = SplitPhase::committed, .seal_revision = 200}},
       {7, {.parent = 2, .boundary = 12288, .phase = SplitPhase::abandoned}},
       {9, {.parent = 2, .boundary = 12288}}}};
  std::vector<ShardPosition> starts_;
};

TEST_F(TokenFitTest, AVersionOneTokenResumesInItsOwnShards) {
  const WatchToken token{0, 0, {history_position(50), history_position(900)}};
  ASSERT_EQ(fit(token), TokenFit::fits);
  EXPECT_EQ(starts_,
            (std::vector<ShardPosition>{{0, token.positions[0]}, {1, token.positions[1]}}));
  ASSERT_EQ(fit(token, 5000), TokenFit::fits);
  EXPECT_EQ(starts_, (std::vector<ShardPosition>{{0, token.positions[0]}}));
  EXPECT_EQ(fit({0, 2, {history_position(150)}}, 0), TokenFit::other_keys);
  EXPECT_EQ(fit({0, 50, {history_position(150)}}, 0), TokenFit::other_keys);
}

TEST_F(TokenFitTest, EachSlotIsInExactlyOneShard) {
  EXPECT_EQ(fit(token_of({1, 2, 3}, 200)), TokenFit::fits);
  EXPECT_EQ(fit(token_of({1, 2, 4, 5}, 200)), TokenFit::fits);
  EXPECT_EQ(fit(token_of({1, 2, 4}, 200)), TokenFit::other_keys);
  EXPECT_EQ(fit(token_of({1, 2, 3, 4, 5}, 200)), TokenFit::other_keys);
  EXPECT_EQ(fit(token_of({4}, 200), 6143), TokenFit::fits);
  EXPECT_EQ(fit(token_of({4}, 200), 6144), TokenFit::other_keys);
  EXPECT_EQ(fit(token_of({3, 4}, 200), 6143), TokenFit::other_keys);
}

TEST_F(TokenFitTest, APositionLiesBetweenTheSeals) {
  EXPECT_EQ(fit(token_of({3}, 99), 5000), TokenFit::lost);
  EXPECT_EQ(fit(token_of({3}, 100), 5000), TokenFit::fits);
  EXPECT_EQ(fit(token_of({3}, 200), 5000), TokenFit::fits);
  EXPECT_EQ(fit(token_of({3}, 201), 5000), TokenFit::lost);
  EXPECT_EQ(fit(token_of({6}, 0), 9000), TokenFit::lost);
}

TEST_F(TokenFitTest, AnUncommittedShardIsAwaitedUnlessThereWasARecovery) {
  for (const uint32_t shard : {8U, 60U}) {
    EXPECT_EQ(fit(token_of({shard}, 300), 9000), TokenFit::too_new);
    EXPECT_EQ(fit(token_of({shard}, 300, kEpoch - 1), 9000), TokenFit::lost);
  }
}

}  // namespace
}  // namespace grey::kv
