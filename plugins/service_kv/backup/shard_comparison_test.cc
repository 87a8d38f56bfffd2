#include "backup/shard_comparison.h"

#include <gtest/gtest.h>

namespace grey::kv {
namespace {

using Voters = std::vector<uint32_t>;

Inspection response_with(Voters voters, uint64_t configuration_index,
                         ViewPageStatus status = ViewPageStatus::ok) {
  Inspection response;
  response.digest.status = status;
  response.detailed = true;
  response.configuration_index = configuration_index;
  response.voters = std::move(voters);
  return response;
}

TEST(ShardComparisonTest, TheLatestConfigurationDecidesWhoIsCompared) {
  ShardComparison comparison({1, 2, 3}, 10);
  comparison.record(1, response_with({1, 2, 4}, 9));
  comparison.record(2, response_with({1, 2, 3}, 1));
  comparison.record(3, response_with({}, 0, ViewPageStatus::missing));
  EXPECT_EQ(comparison.pending(), Voters{4});
  comparison.record(4, response_with({1, 2, 4}, 9));
  EXPECT_FALSE(comparison.needs_new_fence());
  EXPECT_EQ(comparison.verdict().agreeing, (Voters{1, 2, 4}));
  EXPECT_EQ(comparison.verdict().silent, Voters{});
}

TEST(ShardComparisonTest, AVoterThatSkippedTheFenceNeedsANewOne) {
  ShardComparison comparison({1}, 10);
  Inspection response = response_with({1}, 1, ViewPageStatus::missing);
  response.applied_revision = 9;
  comparison.record(1, response);
  EXPECT_EQ(comparison.pending(), Voters{1});
  EXPECT_FALSE(comparison.needs_new_fence());
  response.applied_revision = 10;
  comparison.record(1, response);
  EXPECT_EQ(comparison.pending(), Voters{});
  EXPECT_TRUE(comparison.needs_new_fence());
}

TEST(ShardComparisonTest, CorruptReplicasOutvoteNobody) {
  ShardComparison comparison({1, 2, 3}, 10);
  Inspection corrupt = response_with({1, 2, 3}, 1, ViewPageStatus::failed);
  corrupt.corrupt = true;
  comparison.record(1, corrupt);
  comparison.record(2, corrupt);
  comparison.record(3, response_with({1, 2, 3}, 1));
  EXPECT_EQ(comparison.verdict().corrupt, (Voters{1, 2}));
  EXPECT_EQ(comparison.verdict().differing, Voters{});
}

}  // namespace
}  // namespace grey::kv
