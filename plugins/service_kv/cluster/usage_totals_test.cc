#include "cluster/usage_totals.h"

#include <gtest/gtest.h>

#include "cluster/usage_cache.h"
#include "grey/glue/bytes.h"

namespace grey::kv {
namespace {

// Two nodes with the control group and two shards. Node 2 is ahead.
struct UsageTotalsTest : ::testing::Test {
  UsageTotalsTest() {
    view.shards = 2;
    for (const uint32_t node : {1, 2}) {
      view.reports[node].number = node;
      for (const uint32_t group : {0, 1, 2}) {
        GroupReport& replica = view.reports[node].groups.emplace_back();
        replica.group = group;
        replica.installed = true;
        replica.applied_index = node;
      }
    }
    view.usage[1] = {{1, {10, 100}}, {2, {20, 200}}};
    view.usage[2] = {{1, {11, 300}}, {2, {22, 400}}};
  }

  ClusterView view;
};

TEST_F(UsageTotalsTest, TheClusterCountsOneCopyOfEachShard) {
  EXPECT_EQ(cluster_usage(view), (Usage{33, 500}));
  EXPECT_EQ(member_usage(view, 1), (Usage{30, 300}));
  view.reports[2].groups[2].installed = false;
  EXPECT_EQ(cluster_usage(view), (Usage{31, 400}));
}

TEST_F(UsageTotalsTest, WhatANodeCannotEstimateIsUnknown) {
  EXPECT_EQ(member_usage(view, 3), Usage{});
  view.usage.erase(2);
  EXPECT_EQ(member_usage(view, 2), Usage{});
  EXPECT_EQ(cluster_usage(view), (Usage{30, 300}));
  view.reports[2].groups[1].bytes = 50;
  view.reports[2].groups[2].bytes = 20;
  EXPECT_EQ(member_usage(view, 2), (Usage{std::nullopt, 70}));
  view.usage[1][2].keys.reset();
  EXPECT_EQ(cluster_usage(view).keys, std::nullopt);
}

TEST_F(UsageTotalsTest, AnOldZeroOfTheMostAdvancedReplicaDoesNotHideTheCount) {
  view.usage[2][1].keys = 0;
  EXPECT_EQ(cluster_usage(view).keys, 32U);
}

TEST_F(UsageTotalsTest, ASizeOfZeroInAReportIsUnknown) {
  view.usage.erase(2);
  view.reports[2].groups[1].bytes = 50;
  EXPECT_EQ(member_usage(view, 2).bytes, std::nullopt);
  EXPECT_EQ(cluster_usage(view).bytes, 75U + 200U);
}

TEST(CachedUsage, AnEstimateFromBeforeTheSnapshotExpiresWhenItIsInstalled) {
  CachedUsage cached;
  cached.set({0, 0}, 0);
  EXPECT_EQ(cached.get(0), (Usage{0, 0}));
  EXPECT_EQ(cached.get(70), Usage{});
  cached.set({0, 10}, 70);
  EXPECT_EQ(cached.get(80), (Usage{0, 10})) << "an installed replica without keys";
  cached.set({5, 10}, 0);
  EXPECT_EQ(cached.get(80), (Usage{5, 10})) << "a new shard before its first flush";
}

TEST(UsageMessage, KeepsUnknownApartFromZero) {
  const NodeUsage usage{{1, {0, std::nullopt}}, {7, {std::nullopt, 5}}};
  const std::string bytes = encode_usage(usage);
  NodeUsage decoded;
  ASSERT_TRUE(decode_usage(view_of(bytes), &decoded));
  EXPECT_EQ(decoded, usage);
  EXPECT_FALSE(decode_usage(view_of(bytes.substr(0, bytes.size() - 1)), &decoded));
}

}  // namespace
}  // namespace grey::kv
