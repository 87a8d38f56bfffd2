// The log that is kept for an absent member, and its limits.
#include "testing/snapshot_fixture.h"

namespace grey::raft::testing {
namespace {

constexpr uint64_t kMiB = 1 << 20;

// The budget is 1 MiB, and 130 puts fill it.
class ReplayTest : public SnapshotTest {
 protected:
  ReplayTest() {
    settings_["level"] = 6;
    set_state_bytes(1, 100 * kMiB);
  }
  void set_state_bytes(uint32_t group, uint64_t bytes) {
    for (uint32_t number = 1; number <= 3; ++number) {
      states_[number].engines[group].state_bytes = bytes;
      states_[number].engines[group].keep_all = true;
    }
  }
  void begin_outage(uint32_t groups = 1) {
    start_all(groups);
    for (uint32_t group = 1; group <= groups; ++group) put_many(1, group);
    world_.run_for(kSecond);
    crash(behind_);
  }
  // Slowly enough for the replicas' periodic work to keep up.
  void write(int puts, uint32_t group = 1) {
    for (int i = 0; i < puts; i += 20) {
      put_many(20, group);
      world_.run_for(300 * kMs);
    }
    world_.run_for(kSecond);
  }
  uint64_t log_bytes(uint32_t number) {
    uint64_t bytes = 0;
    for (const auto& [path, content] : states_[number].disk.files) bytes += content->bytes.size();
    return bytes;
  }
  // Beyond the kept half of the budget, there are the next segment and two spare files.
  void expect_no_excess() {
    world_.run_for(3 * kSecond);
    for (const uint32_t number : {1U, 2U}) EXPECT_LT(log_bytes(number), 2 * kMiB) << number;
  }
  void restart(uint32_t number, uint32_t groups = 1) {
    crash(number);
    start(number);
    open_groups(number, groups);
    world_.run_for(2 * kSecond);
  }
};

TEST_F(ReplayTest, AnAbsentMemberReplaysAndTheExcessGoesWithoutFurtherWrites) {
  begin_outage();
  write(400);
  EXPECT_GT(log_bytes(1), 3 * kMiB);
  come_back();
  expect_filled();
  EXPECT_EQ(installs(), 0u);
  expect_no_excess();
}

TEST_F(ReplayTest, FollowersKeepTheLogThroughRestartsAndElections) {
  begin_outage();
  write(200);
  restart(1);
  write(100);
  restart(2);
  write(100);
  restart(1);
  Done transferred;
  wait_for_leader();
  nodes_[leader_of(1)]->groups[1]->transfer(2, &transferred);
  ASSERT_TRUE(world_.run_until([&] { return transferred.done; }, 5 * kSecond));
  nodes_[2]->groups[1]->keep_leadership(100 * kSecond);
  ASSERT_EQ(leader_of(1), 2u);
  come_back();
  expect_filled();
  EXPECT_EQ(installs(), 0u);
}

TEST_F(ReplayTest, TheLogIsKeptForAFormerLeader) {
  start_all();
  write(200);
  crash(1);
  write(300);
  start(1);
  open_groups(1, 1);
  expect_filled();
  EXPECT_TRUE(views_.empty());
}

TEST_F(ReplayTest, BelowLevelSixOnlyTheLeaderKeepsIt) {
  settings_["level"] = 5;
  begin_outage();
  write(400);
  EXPECT_GT(log_bytes(1), 3 * kMiB);
  EXPECT_LT(log_bytes(2), 2 * kMiB);
}

TEST_F(ReplayTest, ASnapshotIsSentOnceItIsCheaper) {
  set_state_bytes(1, 4 * kMiB);
  begin_outage();
  write(400);
  expect_no_excess();
  come_back();
  expect_filled();
  EXPECT_EQ(installs(), 1u);
}

TEST_F(ReplayTest, ANewLeaderKeepsTheLogAgainUntilASnapshotIsCheaper) {
  set_state_bytes(1, 6 * kMiB);
  begin_outage();
  write(500);
  expect_no_excess();
  Done transferred;
  nodes_[1]->groups[1]->transfer(2, &transferred);
  ASSERT_TRUE(world_.run_until([&] { return transferred.done; }, 5 * kSecond));
  nodes_[2]->groups[1]->keep_leadership(100 * kSecond);
  write(300);
  EXPECT_GT(log_bytes(2), 2 * kMiB);
  write(200);
  expect_no_excess();
  come_back();
  expect_filled();
  EXPECT_EQ(installs(), 1u);
}

TEST_F(ReplayTest, TheOptionLimitsIt) {
  settings_["max_replay_log"] = 2 * kMiB;
  begin_outage();
  write(400);
  expect_no_excess();
}

TEST_F(ReplayTest, TheExcessGoesBeforeWritesAreRefused) {
  begin_outage();
  write(400);
  for (const uint32_t number : {1U, 2U}) states_[number].disk.free_bytes = 8 * (64 * kMiB);
  expect_no_excess();
  EXPECT_EQ(nodes_[1]->status(1).no_space, 0);
}

TEST_F(ReplayTest, TheExcessGoesWhenTheMemberIsRemoved) {
  begin_outage();
  write(400);
  const ReplicaPlacement rest[] = {{101, 1, ReplicaRole::voter}, {102, 2, ReplicaRole::voter}};
  Done changed;
  nodes_[1]->groups[1]->reconfigure(rest, 2, &changed);
  ASSERT_TRUE(world_.run_until([&] { return changed.done; }, 5 * kSecond));
  expect_no_excess();
}

TEST_F(ReplayTest, ABusyShardNeitherForcesASnapshotOfAQuietOneNorGrowsTheLog) {
  set_state_bytes(1, kMiB);
  set_state_bytes(2, 100 * kMiB);
  begin_outage(2);
  for (int round = 0; round < 6; ++round) {
    expected_[2].push_back("quiet " + std::to_string(round));
    put(expected_[2].back(), 2);
    write(100);
    if (round == 3) restart(2, 2);
  }
  for (const uint32_t number : {1U, 2U}) EXPECT_LT(log_bytes(number), 3 * kMiB) << number;
  start(behind_);
  open_groups(behind_, 2);
  expect_filled();
  ASSERT_TRUE(world_.run_until([&] { return equal_everywhere(expected_[2], 2); }, 10 * kSecond));
  EXPECT_EQ(installs(), 1u);
  EXPECT_EQ(nodes_[behind_]->machines[2]->installs, 0u);
}

}  // namespace
}  // namespace grey::raft::testing
