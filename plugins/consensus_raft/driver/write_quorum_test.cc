// Every kind of lost state in a group whose write quorum needs all three replicas.
#include "testing/snapshot_fixture.h"

namespace grey::raft::testing {
namespace {

class FullQuorumTest : public SnapshotTest {
 protected:
  FullQuorumTest() { write_quorum_ = 3; }
  void SetUp() override {
    start_all();
    put_many(200);
    ASSERT_TRUE(world_.run_until([&] { return all_equal(); }, 10 * kSecond));
    world_.run_for(kSecond);
    ASSERT_EQ(leader_of(1), 1u);
    ASSERT_GT(nodes_[2]->status(1).first_index, 50u) << "nothing was compacted";
  }
  void propose_pending() {
    outcomes_.push_back(std::make_unique<Outcome>());
    expected_[1].emplace_back("pending");
    nodes_[1]->propose(1, "pending", outcomes_.back().get());
    world_.run_for(100 * kMs);
  }
  // Node 3 has an entry that cannot commit without it.
  void crash_with_uncommitted_entry() {
    world_.cut(3, 1);
    propose_pending();
    ASSERT_FALSE(outcomes_.back()->done);
    crash(3);
    world_.heal();
  }
  void restart(uint32_t number) {
    start(number);
    open_groups(number, 1);
  }
  void lose_log(uint32_t number) {
    for (auto& [path, content] : states_[number].disk.files) {
      if (path.find("segment-") == std::string::npos) continue;
      std::fill(content->bytes.begin() + 8192, content->bytes.end(), 0);
      content->durable = content->bytes;
    }
  }
  // Without a new proposal first: the service makes none while the group is not writable.
  void expect_recovery() {
    world_.run_for(10 * kSecond);
    ASSERT_NO_FATAL_FAILURE(expect_filled(kSecond));
    ASSERT_NE(leader_of(1), 0u);
    ASSERT_NE(nodes_[leader_of(1)]->status(1).writable, 0);
    put_many(1);
    expect_filled();
  }
};

TEST_F(FullQuorumTest, ALostEngineIsRebuilt) {
  crash_with_uncommitted_entry();
  engine() = {};
  world_.run_for(4 * kSecond);
  restart(3);
  expect_recovery();
  EXPECT_EQ(installs(), 1u);
}

TEST_F(FullQuorumTest, TheLeadersLostEngineIsRebuilt) {
  world_.cut(1, 2);
  propose_pending();
  crash(1);
  world_.heal();
  states_[1].engines[1] = {};
  world_.run_for(4 * kSecond);
  restart(1);
  expect_recovery();
}

TEST_F(FullQuorumTest, ACorruptLogIsRebuilt) {
  crash_with_uncommitted_entry();
  lose_log(3);
  restart(3);
  expect_recovery();
}

// Only the old leader has applied the last entry, so the new leader's snapshot is too old for it.
TEST_F(FullQuorumTest, AnEngineAheadOfTheNewLeaderIsRebuilt) {
  world_.cut(2, 1);
  world_.cut(3, 1);
  propose_pending();
  world_.heal();
  ASSERT_TRUE(world_.run_until([&] { return outcomes_.back()->done; }, kSecond));
  world_.cut(1, 2);
  world_.cut(1, 3);
  crash(1);
  world_.run_for(4 * kSecond);
  world_.heal();
  ASSERT_LT(nodes_[leader_of(1)]->status(1).commit_index, outcomes_.back()->index);
  for (uint32_t number = 2; number <= 3; ++number) {
    ASSERT_GT(nodes_[number]->status(1).first_index, 50u);
  }
  lose_log(1);
  restart(1);
  expect_recovery();
  EXPECT_EQ(nodes_[1]->machines[1]->installs, 1u);
}

TEST_F(FullQuorumTest, ARolledBackDirectoryCatchesUp) {
  std::map<std::string, FileContent> files;
  for (const auto& [path, content] : states_[3].disk.files) files[path] = *content;
  const TestEngine old_engine = engine();
  put_many(3);
  crash_with_uncommitted_entry();
  for (const auto& [path, content] : files) *states_[3].disk.files.at(path) = content;
  engine() = old_engine;
  restart(3);
  expect_recovery();
  EXPECT_NE(nodes_[3]->status(1).older_copy, 0);
}

TEST_F(FullQuorumTest, ACorruptEngineIsRebuilt) {
  crash_with_uncommitted_entry();
  restart(3);
  ASSERT_TRUE(world_.run_until([&] { return bool(nodes_[3]->groups[1]); }, kSecond));
  query_interface<GroupRebuild>(nodes_[3]->groups[1].get())->mark_corrupt();
  ASSERT_TRUE(world_.run_until([&] { return installs() == 1; }, 20 * kSecond));
  expect_recovery();
}

// The dead leader stays a voter until its successor has caught up from a snapshot.
TEST_F(FullQuorumTest, ANewReplicaReplacesALostLeader) {
  crash(1);
  start(4);
  nodes_[4]->open_replica(1, 104, {}, write_quorum_);
  world_.run_for(5 * kSecond);
  const auto change = [&](const std::vector<ReplicaPlacement>& replicas) {
    const auto done = std::make_shared<std::optional<Status>>();
    nodes_[leader_of(1)]->groups[1]->reconfigure(
        replicas.data(), static_cast<uint32_t>(replicas.size()),
        completion([done](Status status) { *done = status; }));
    return world_.run_until([&] { return done->has_value(); }, 20 * kSecond) && (*done)->ok();
  };
  constexpr ReplicaRole kVoter = ReplicaRole::voter;
  ASSERT_TRUE(change(
      {{102, 2, kVoter}, {103, 3, kVoter}, {101, 1, kVoter}, {104, 4, ReplicaRole::learner}}));
  ASSERT_TRUE(change({{102, 2, kVoter}, {103, 3, kVoter}, {104, 4, kVoter}}));
  expect_recovery();
}

}  // namespace
}  // namespace grey::raft::testing
