// A replica's log and engine brought together, where they fit and where they do not.
#include "driver/restoration.h"

#include <gtest/gtest.h>

#include "driver/wire.h"
#include "testing/lane_fixture.h"
#include "testing/test_machine.h"

namespace grey::raft::testing {
namespace {

Configuration voters(std::initializer_list<uint64_t> ids) {
  Configuration configuration;
  for (const uint64_t id : ids) configuration.voters.push_back(ReplicaId(id));
  return configuration;
}

LogPosition at(uint64_t term, uint64_t index) {
  return {Term(term), LogIndex(index)};
}

class RestorationTest : public LaneTest {
 protected:
  // A log of term 2 from behind `boundary` to `last`.
  void make_log(LogPosition boundary, uint64_t last) {
    open();
    group_ = add(1, &client_);
    group_->restored.emplace(SnapshotMeta{boundary, 0, voters({11, 12, 13})});
    while (group_->restored->log.last_index() < LogIndex(last)) add_entry(EntryType::command, {});
    group_->restored->hard_state = {Term(2), ReplicaId(12), boundary.index};
  }
  void add_entry(EntryType type, Buffer payload) {
    RestoredState& log = *group_->restored;
    ASSERT_TRUE(
        log.add({Term(2), log.log.last_index() + 1, type, 0, std::move(payload), 0}, 1 << 20).ok());
  }
  RestoredState restore(AppliedState engine) {
    engine_.now.applied = engine;
    TestMachine machine(host_->loop(0), &engine_);
    LanePort port(host_->loop(0), lane_.get(), host_->loop(0));
    LogHandle log(&port, group_);
    Restoration restoration = restore_replica(host_.get(), &log, &machine);
    new_log_ = restoration.new_log;
    return std::move(restoration.state);
  }

  Client client_;
  LaneGroup* group_ = nullptr;
  TestEngine engine_;
  std::optional<SnapshotMeta> new_log_;
};

TEST_F(RestorationTest, WhatFitsStaysAsItIs) {
  make_log(at(1, 3), 8);
  const RestoredState state = restore({6, 2});
  EXPECT_EQ(state.log.last(), at(2, 8));
  EXPECT_EQ(state.applied, LogIndex(6));
  EXPECT_FALSE(state.damaged_until);
  EXPECT_EQ(state.hard_state.vote, ReplicaId(12));
}

TEST_F(RestorationTest, AnInstallIsFinishedByWhatTheEngineKnows) {
  make_log(at(1, 3), 8);
  ByteWriter label;
  put_snapshot_header({7, {at(4, 20), 0, voters({11, 14, 15})}}, &label);
  engine_.now.label = string_of(label.view());
  const RestoredState state = restore({20, 4});
  EXPECT_EQ(state.log.last(), at(4, 20));
  EXPECT_EQ(state.configurations.latest(), voters({11, 14, 15}));
  EXPECT_FALSE(state.damaged_until);
}

// The engine's disk was set back to where it was right after an install of long ago, or a crash
// came amid the refill of an engine that was lost: the log shows that more was acknowledged since.
TEST_F(RestorationTest, AnInstallBehindTheLogsBeginningLacksWhatTheLogWasCutTo) {
  make_log(at(1, 10), 12);
  ByteWriter label;
  put_snapshot_header({7, {at(1, 4), 0, voters({11, 12, 13})}}, &label);
  engine_.now.label = string_of(label.view());
  const RestoredState state = restore({4, 1});
  EXPECT_EQ(state.log.last(), at(1, 4));
  EXPECT_EQ(state.damaged_until, at(2, 12));
  EXPECT_TRUE(new_log_) << "the engine's disk may come back";
}

// The last configuration was in the log only, and may never be committed: if its entry does not
// come again, nothing would undo it.
TEST_F(RestorationTest, AnEngineBehindTheLogBeginsWithACommittedConfiguration) {
  make_log(at(1, 10), 12);
  add_entry(EntryType::configuration, encode(voters({11, 12})));
  const RestoredState state = restore({4, 1});
  EXPECT_EQ(state.log.last(), at(1, 4));
  EXPECT_EQ(state.configurations.latest(), voters({11, 12, 13}));
  EXPECT_EQ(state.damaged_until, at(2, 13));
  ASSERT_TRUE(new_log_);
  EXPECT_EQ(new_log_->position, at(1, 4));
}

TEST_F(RestorationTest, ALogThatEndsBeforeTheEngineIsDamagedAndKeepsWhatItKnows) {
  make_log(at(1, 3), 8);
  const RestoredState state = restore({30, 5});
  EXPECT_EQ(state.log.last(), at(2, 8));
  EXPECT_EQ(state.applied, LogIndex(3)) << "of the rest nobody knows whether it was committed";
  EXPECT_EQ(state.damaged_until, at(5, 30));
  EXPECT_EQ(state.hard_state.term, Term(5));
  EXPECT_EQ(state.hard_state.vote, ReplicaId(11)) << "it may have voted in that term";
  settle();
  power_cut();
  open();
  EXPECT_EQ(lane_->find(1)->state.damaged_until, at(5, 30));
}

TEST_F(RestorationTest, ALogThatContradictsTheEngineIsLeftToItsBeginning) {
  make_log(at(1, 3), 8);
  const RestoredState state = restore({6, 4});
  EXPECT_EQ(state.log.last(), at(1, 3));
  EXPECT_EQ(state.configurations.latest(), voters({11, 12, 13}));
  EXPECT_EQ(state.damaged_until, at(4, 6));
}

}  // namespace
}  // namespace grey::raft::testing
