// When a replica flushes its engine so that the log can release a segment.
#include <gtest/gtest.h>

#include "testing/snapshot_fixture.h"

namespace grey::raft::testing {
namespace {

class LogFlusherTest : public SnapshotTest {
 protected:
  static constexpr uint32_t kFollower = 3;  // of groups 1 and 2

  // The follower applies a few entries of each group, and then nothing until let_go().
  void start_with_backlog(uint32_t groups) {
    for (auto& [number, state] : states_) {
      for (uint32_t group = 1; group <= groups; ++group) state.engines[group].keep_all = false;
    }
    start_all(groups);
    for (uint32_t group = 1; group <= groups; ++group) put_many(2, group);
    world_.run_for(kSecond);
    for (uint32_t group = 1; group <= groups; ++group) machine(group).hold = true;
    for (int round = 0; round < 100; ++round) {  // more than half of the log's budget
      for (uint32_t group = 1; group <= groups; ++group) put_many(1, group);
    }
  }
  TestMachine& machine(uint32_t group = 1) { return *nodes_[kFollower]->machines[group]; }
  void run_past_whole_second() { world_.run_for(kSecond - world_.now_ns() % kSecond + 50 * kMs); }
};

TEST_F(LogFlusherTest, AReplicaWithABacklogFlushesOnceThatFreesASegment) {
  start_with_backlog(1);
  world_.run_for(kSecond);
  EXPECT_EQ(machine().flushes, 0U);

  machine().let_go();
  world_.run_for(3 * kSecond);
  EXPECT_GT(nodes_[kFollower]->status(1).first_index, 20U);
}

TEST_F(LogFlusherTest, GroupsThatCatchUpAtDifferentTimesFlushTogether) {
  start_with_backlog(2);
  run_past_whole_second();
  for (const uint32_t group : {1, 2}) {
    machine(group).let_go();
    world_.run_for(400 * kMs);
  }
  EXPECT_EQ(machine(1).flushes + machine(2).flushes, 0U);

  run_past_whole_second();
  EXPECT_EQ(machine(1).flushes, 1U);
  EXPECT_EQ(machine(2).flushes, 1U);
}

TEST_F(LogFlusherTest, AStalledReplicaFlushesWhatItHasAppliedOnce) {
  start_with_backlog(1);
  world_.run_for(7 * kSecond);
  EXPECT_EQ(machine().flushes, 1U);

  put_many(10);
  world_.run_for(20 * kSecond);
  EXPECT_EQ(machine().flushes, 1U);

  machine().let_go();
  world_.run_for(3 * kSecond);
  EXPECT_GT(nodes_[kFollower]->status(1).first_index, 20U);
}

TEST_F(LogFlusherTest, ADeferredFlushIsDroppedIfAnotherFlushCoveredItsEntries) {
  start_with_backlog(1);
  run_past_whole_second();
  machine().let_go();
  world_.run_for(200 * kMs);
  TestEngine& engine = states_[kFollower].engines[1];
  engine.durable = engine.now;
  put_many(1);
  world_.run_for(600 * kMs);
  ASSERT_GT(engine.now.applied.index, engine.durable.applied.index);

  world_.run_for(10 * kSecond);
  EXPECT_EQ(machine().flushes, 0U);
  EXPECT_GT(nodes_[kFollower]->status(1).first_index, 20U);
}

}  // namespace
}  // namespace grey::raft::testing
