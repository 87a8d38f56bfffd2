// How a lossy repair ends a split of group 1 into groups 2 and 3.
#include "upkeep/split_repair.h"

#include <gtest/gtest.h>

#include "split/split_edits.h"

namespace grey::kv {
namespace {

struct SplitRepairTest : ::testing::Test {
  static constexpr uint64_t kSeal = 50;

  SplitRepairTest() {
    state.cluster.shards = 1;
    state.groups.assign(2, {1, 2, {{1, 1, ReplicaRole::voter}}, {}});
    plan_split(&state, 1, 1, 0, 0, false);
    shards[1].applied = {kSeal - 1, 1};
    shards[2].applied = shards[3].applied = {5, 1};
  }

  void complete_a_child() { shards[3].split.intake = {.complete = true, .seal_revision = kSeal}; }
  SplitPhase settled() const {
    ControlState after = state;
    settle_splits(&after, shards, 1000, 0);
    return after.splits.at(2).phase;
  }

  ControlState state;
  StoredShards shards;
};

TEST_F(SplitRepairTest, ACompleteChildCommitsUnlessTheParentWentOnAfterTheSeal) {
  EXPECT_EQ(settled(), SplitPhase::copying);
  complete_a_child();
  EXPECT_EQ(settled(), SplitPhase::committed);
  shards[1].revision_offset = 10;
  EXPECT_EQ(settled(), SplitPhase::copying);
  shards[1].split.handover.phase = HandoverPhase::sealed;
  EXPECT_EQ(settled(), SplitPhase::committed);
}

TEST_F(SplitRepairTest, ALostParentNeverOverwritesItsChildren) {
  shards[1] = {};
  EXPECT_EQ(settled(), SplitPhase::finished);
}

TEST_F(SplitRepairTest, CompleteChildrenReplaceAParentThatHasOnlyItsLogsTail) {
  complete_a_child();
  shards[1].revision_offset = 10;
  shards[1].lacks_old_data = true;
  EXPECT_EQ(settled(), SplitPhase::finished);
}

TEST_F(SplitRepairTest, AMissingRecordBreaksTheMap) {
  EXPECT_TRUE(has_whole_map(state));
  ControlState without_split = state;
  without_split.splits.clear();
  EXPECT_FALSE(has_whole_map(without_split));
  state.groups[2] = {};
  EXPECT_FALSE(has_whole_map(state));
}

}  // namespace
}  // namespace grey::kv
