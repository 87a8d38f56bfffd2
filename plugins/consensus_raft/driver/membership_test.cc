// Replicas come and go, with everything below the driver.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "testing/driver_fixture.h"

namespace grey::raft::testing {
namespace {

using ::testing::HasSubstr;

constexpr ReplicaRole kVoter = ReplicaRole::voter;
constexpr ReplicaRole kLearner = ReplicaRole::learner;
using Placements = std::vector<ReplicaPlacement>;

class MembershipDriverTest : public DriverTest {
 protected:
  // Three replicas and a node that has an empty one.
  void start_with_spare() {
    start_all();
    start(4);
    nodes_[4]->open_replica(1, 104, {});
    put("before");
  }
  Status reconfigure(const Placements& replicas) {
    wait_for_leader();
    return reconfigure_at(leader_of(1), replicas);
  }
  Status reconfigure_at(uint32_t node, const Placements& replicas) {
    changes_.push_back(std::make_unique<Done>());
    Done* done = changes_.back().get();
    nodes_[node]->groups[1]->reconfigure(replicas.data(), static_cast<uint32_t>(replicas.size()),
                                         done);
    EXPECT_FALSE(done->done);
    world_.run_until([&] { return done->done; }, 10 * kSecond);
    EXPECT_TRUE(done->done);
    return done->status;
  }
  std::vector<ReplicaStatus> replicas(uint32_t node) {
    std::vector<ReplicaStatus> out(16);
    out.resize(nodes_[node]->groups[1]->replicas(out.data(), 16));
    return out;
  }
  bool has(uint32_t node, const std::vector<std::string>& commands) {
    return world_.run_until([&] { return nodes_[node]->machines[1]->commands() == commands; },
                            5 * kSecond);
  }
  Placements without(uint32_t node) const {
    Placements rest = three_;
    std::erase_if(rest, [node](const ReplicaPlacement& one) { return one.node_number == node; });
    return rest;
  }
  // Of a node that has ended.
  bool keeps_no_log(uint32_t node) {
    TestHost host(&world_, 9, &states_[node].disk);
    const Result<std::unique_ptr<Lane>> lane = Lane::open(&host, {.folder = "raft/lane-0"});
    EXPECT_TRUE(lane.ok());
    return lane.value()->groups().at(1)->runs.empty();
  }
  GroupRole role(uint32_t node) { return nodes_[node]->status(1).role; }
  void stop(uint32_t node) {
    Done stopped;
    nodes_[node]->groups[1]->stop(&stopped);
    ASSERT_TRUE(world_.run_until([&] { return stopped.done; }, kSecond));
    nodes_[node]->groups.clear();
  }
  Status open(uint32_t node, uint64_t replica) {
    nodes_[node]->open_replica(1, replica, {});
    world_.run_for(kMs);
    return nodes_[node]->open_status;
  }
  Status drop(uint32_t node, uint64_t replica) {
    Done dropped;
    nodes_[node]->consensus.drop_group(1, replica, &dropped);
    EXPECT_FALSE(dropped.done);
    EXPECT_TRUE(world_.run_until([&] { return dropped.done; }, kSecond));
    return dropped.status;
  }
  // What the node's log knows of the replica, which is the last one it had.
  ReplicaLog left(uint32_t node, uint64_t replica) {
    ReplicaLog left = ReplicaLog::none;
    EXPECT_EQ(nodes_[node]->consensus.replica_of(1, &left), replica);
    return left;
  }

  const Placements three_ = {{101, 1, kVoter}, {102, 2, kVoter}, {103, 3, kVoter}};
  std::vector<std::unique_ptr<Done>> changes_;
};

TEST_F(MembershipDriverTest, LearnerIsAddedCatchesUpIsPromotedAndLeads) {
  start_with_spare();
  EXPECT_EQ(role(4), GroupRole::learner);
  EXPECT_EQ(nodes_[4]->status(1).installed, 0u);
  Placements four = three_;
  four.push_back({104, 4, kLearner});
  EXPECT_TRUE(reconfigure(four).ok());
  put("as learner");
  EXPECT_TRUE(has(4, {"before", "as learner"}));
  EXPECT_EQ(nodes_[4]->status(1).installed, 1u);
  EXPECT_EQ(nodes_[4]->status(1).leader, leader_of(1));
  const auto seen = replicas(leader_of(1));
  ASSERT_EQ(seen.size(), 4u);
  EXPECT_EQ(seen[3].role, kLearner);
  EXPECT_EQ(seen[3].node_number, 4u);
  EXPECT_TRUE(world_.run_until(
      [&] { return replicas(leader_of(1))[3].match_index == nodes_[4]->status(1).last_index; },
      kSecond));
  // In its place of the order: it leads by preference from now on.
  const Placements promoted = {
      {104, 4, kVoter}, {101, 1, kVoter}, {102, 2, kVoter}, {103, 3, kVoter}};
  EXPECT_TRUE(reconfigure(promoted).ok());
  EXPECT_TRUE(reconfigure(promoted).ok());  // the same again does no harm
  EXPECT_TRUE(world_.run_until([&] { return leader_of(1) == 4; }, 10 * kSecond));
  put("led by the newcomer");
}

// The engine of node 1 is past the change from three voters to five, its log has lost all from
// before it on. It must not go on by what it knows of the three.
TEST_F(MembershipDriverTest, B29_ALogDamagedBeforeAConfigurationLosesItWithTheEntry) {
  settings_["rebalance"] = 0;
  for (uint32_t n = 1; n <= 5; ++n) states_[n].engines[1].keep_all = true;
  start_all();
  for (const uint32_t n : {4u, 5u}) {
    start(n);
    nodes_[n]->open_replica(1, 100 + n, {});
  }
  for (int i = 0; i < 6; ++i) put("command " + std::to_string(i));
  Placements five = three_;
  five.insert(five.end(), {{104, 4, kVoter}, {105, 5, kVoter}});
  ASSERT_TRUE(reconfigure(five).ok());
  put("with five");
  world_.run_for(kSecond);
  crash(1);
  turn_bit(1, "command 3");
  start(1);
  nodes_[1]->open_replica(1, 101, {});
  world_.run_for(kMs);
  EXPECT_NE(std::string(nodes_[1]->status(1).problem), "");
  put("wakes it");
  ASSERT_TRUE(
      world_.run_until([&] { return *nodes_[1]->status(1).problem == '\0'; }, 20 * kSecond));
  EXPECT_EQ(replicas(1).size(), 5u);
  EXPECT_TRUE(has(1, nodes_[leader_of(1)]->machines[1]->commands()));
  // Two of five elect nobody.
  for (const uint32_t a : {1u, 2u}) {
    for (const uint32_t b : {3u, 4u, 5u}) {
      world_.cut(a, b);
      world_.cut(b, a);
    }
  }
  world_.run_for(10 * kSecond);
  EXPECT_FALSE(nodes_[1]->leads(1) || nodes_[2]->leads(1));
  EXPECT_TRUE(nodes_[3]->leads(1) || nodes_[4]->leads(1) || nodes_[5]->leads(1));
}

TEST_F(MembershipDriverTest, RefusalsChangeNothing) {
  start_with_spare();
  const uint32_t leader = leader_of(1);
  const uint32_t other = leader % 3 + 1;
  EXPECT_EQ(reconfigure_at(other, three_).code, StatusCode::not_leader);
  EXPECT_EQ(reconfigure({}).code, StatusCode::invalid_argument);
  EXPECT_EQ(reconfigure({{101, 1, kLearner}}).code, StatusCode::invalid_argument);
  EXPECT_EQ(reconfigure({{101, 1, kVoter}, {101, 1, kLearner}}).code, StatusCode::invalid_argument);
  EXPECT_EQ(reconfigure({{101, 4, kVoter}}).code, StatusCode::invalid_argument);
  EXPECT_EQ(reconfigure({{101, 1, kVoter}, {105, 1, kVoter}}).code, StatusCode::invalid_argument);
  EXPECT_EQ(reconfigure({{101, 1, ReplicaRole::incoming}}).code, StatusCode::invalid_argument);
  EXPECT_EQ(replicas(leader).size(), 3u);
  // One at a time.
  Done first, second;
  const Placements two(three_.begin(), three_.begin() + 2);
  nodes_[leader]->groups[1]->reconfigure(two.data(), 2, &first);
  nodes_[leader]->groups[1]->reconfigure(three_.data(), 3, &second);
  world_.run_until([&] { return first.done && second.done; }, kSecond);
  EXPECT_TRUE(first.status.ok());
  EXPECT_EQ(second.status.code, StatusCode::busy);
}

TEST_F(MembershipDriverTest, RemovedReplicaLearnsItAndAnotherTakesItsNode) {
  start_with_spare();
  const uint32_t victim = leader_of(1) % 3 + 1;
  Placements rest = without(victim);
  ASSERT_TRUE(reconfigure(rest).ok());
  const uint64_t term = nodes_[leader_of(1)]->status(1).term;
  EXPECT_TRUE(world_.run_until([&] { return role(victim) == GroupRole::removed; }, 5 * kSecond));
  EXPECT_EQ(nodes_[victim]->status(1).installed, 0u);
  world_.run_for(10 * kSecond);
  EXPECT_EQ(nodes_[leader_of(1)]->status(1).term, term);  // it disturbs nobody
  put("without it");
  // Its id is gone for good.
  EXPECT_EQ(reconfigure(three_).code, StatusCode::invalid_argument);

  Done stopped;
  nodes_[victim]->groups[1]->stop(&stopped);
  ASSERT_TRUE(world_.run_until([&] { return stopped.done; }, kSecond));
  nodes_[victim]->groups.clear();
  // Not with what the earlier one held, not with an older id, but empty and with a greater one.
  nodes_[victim]->open_replica(1, 110, {});
  world_.run_for(kMs);
  EXPECT_THAT(nodes_[victim]->open_error, HasSubstr("the log belongs to replica"));
  states_[victim].engines[1] = {};
  nodes_[victim]->open_replica(1, 100, {});
  world_.run_for(kMs);
  EXPECT_THAT(nodes_[victim]->open_error, HasSubstr("the log belongs to replica"));
  nodes_[victim]->open_replica(1, 110, {});
  world_.run_for(kMs);
  ASSERT_TRUE(nodes_[victim]->open_status.ok()) << nodes_[victim]->open_error;
  rest.push_back({110, victim, kVoter});
  ASSERT_TRUE(reconfigure(rest).ok());
  put("with its successor");
  EXPECT_TRUE(has(victim, {"before", "without it", "with its successor"}));

  // After a crash it is the new one still, and the old one's log does not come back.
  crash(victim);
  start(victim);
  nodes_[victim]->open_replica(1, 110, {});
  world_.run_for(kMs);
  ASSERT_TRUE(nodes_[victim]->open_status.ok()) << nodes_[victim]->open_error;
  put("after its crash");
  EXPECT_TRUE(has(victim, {"before", "without it", "with its successor", "after its crash"}));
}

// What is left of the log is the earlier replica's; the engine is that of the one that followed.
TEST_F(MembershipDriverTest, B29_ALogDamagedBeforeItsReplicaWasReplaced) {
  start_with_spare();
  const uint32_t victim = leader_of(1) % 3 + 1;
  Placements rest = without(victim);
  ASSERT_TRUE(reconfigure(rest).ok());
  ASSERT_TRUE(world_.run_until([&] { return role(victim) == GroupRole::removed; }, 5 * kSecond));
  Done stopped;
  nodes_[victim]->groups[1]->stop(&stopped);
  ASSERT_TRUE(world_.run_until([&] { return stopped.done; }, kSecond));
  nodes_[victim]->groups.clear();
  states_[victim].engines[1] = {};
  states_[victim].engines[1].keep_all = true;
  nodes_[victim]->open_replica(1, 110, {});
  world_.run_for(kMs);
  rest.push_back({110, victim, kVoter});
  ASSERT_TRUE(reconfigure(rest).ok());
  put("with its successor");
  ASSERT_TRUE(has(victim, {"before", "with its successor"}));
  crash(victim);
  turn_bit(victim, "before");
  start(victim);
  nodes_[victim]->open_replica(1, 110, {});
  world_.run_for(kMs);
  ASSERT_TRUE(nodes_[victim]->open_status.ok()) << nodes_[victim]->open_error;
  EXPECT_NE(std::string(nodes_[victim]->status(1).problem), "");
  put("after");
  EXPECT_TRUE(has(victim, {"before", "with its successor", "after"}));
  EXPECT_TRUE(
      world_.run_until([&] { return *nodes_[victim]->status(1).problem == '\0'; }, 20 * kSecond));
  EXPECT_EQ(replicas(victim).size(), 3u);
}

// A service stops what was removed. Its log goes then, and it knows what it was without asking.
TEST_F(MembershipDriverTest, RemovedReplicaThatWasStoppedLeavesOnlyWhatItWas) {
  start_with_spare();
  const uint32_t victim = leader_of(1) % 3 + 1;
  Placements rest = without(victim);
  ASSERT_TRUE(reconfigure(rest).ok());
  ASSERT_TRUE(world_.run_until([&] { return role(victim) == GroupRole::removed; }, 5 * kSecond));
  Done stopped;
  nodes_[victim]->groups[1]->stop(&stopped);
  ASSERT_TRUE(world_.run_until([&] { return stopped.done; }, kSecond));
  world_.run_for(kSecond);
  for (uint32_t number = 1; number <= 4; ++number) crash(number);
  EXPECT_TRUE(keeps_no_log(victim));
  start(victim);
  nodes_[victim]->open_replica(1, 100 + victim, {});
  world_.run_for(3 * kSecond);
  ASSERT_TRUE(nodes_[victim]->open_status.ok()) << nodes_[victim]->open_error;
  EXPECT_EQ(role(victim), GroupRole::removed);
  // The others do without its vote.
  for (const ReplicaPlacement& one : rest) {
    start(one.node_number);
    nodes_[one.node_number]->open_replica(1, one.replica_id, {});
  }
  put("without it");
  EXPECT_EQ(role(victim), GroupRole::removed);
}

TEST_F(MembershipDriverTest, RemovedReplicaLearnsItFromAMemberThatItNeverKnew) {
  start_with_spare();
  const uint32_t victim = leader_of(1) % 3 + 1;
  crash(victim);
  Placements rest = without(victim);
  rest.push_back({104, 4, kVoter});
  ASSERT_TRUE(reconfigure(rest).ok());
  ASSERT_TRUE(has(4, {"before"}));
  world_.run_for(kSecond);
  for (const ReplicaPlacement& known : without(victim)) crash(known.node_number);
  start(victim);
  nodes_[victim]->open_replica(1, 100 + victim, {});
  world_.run_for(kSecond);
  EXPECT_TRUE(world_.run_until([&] { return role(victim) == GroupRole::removed; }, 30 * kSecond));
  EXPECT_NE(role(4), GroupRole::removed);
}

TEST_F(MembershipDriverTest, RemovedReplicaThatRunsOnKeepsNoLogEither) {
  start_with_spare();
  const uint32_t victim = leader_of(1) % 3 + 1;
  ASSERT_TRUE(reconfigure(without(victim)).ok());
  ASSERT_TRUE(world_.run_until([&] { return role(victim) == GroupRole::removed; }, 5 * kSecond));
  world_.run_for(kSecond);
  EXPECT_EQ(role(victim), GroupRole::removed);
  crash(victim);
  EXPECT_TRUE(keeps_no_log(victim));
}

// As a service gives up a replica and takes in the next one, without a restart.
TEST_F(MembershipDriverTest, DroppedReplicaLeavesItsIdAndItsPlace) {
  start_with_spare();
  const uint32_t victim = leader_of(1) % 3 + 1;
  const uint64_t id = 100 + victim;
  EXPECT_EQ(left(victim, id), ReplicaLog::kept);
  EXPECT_EQ(drop(victim, id).code, StatusCode::failed_precondition);  // it is open
  Placements rest = without(victim);
  ASSERT_TRUE(reconfigure(rest).ok());
  ASSERT_TRUE(world_.run_until([&] { return role(victim) == GroupRole::removed; }, 5 * kSecond));
  stop(victim);
  EXPECT_EQ(left(victim, id), ReplicaLog::removed);
  EXPECT_EQ(drop(victim, 110).code, StatusCode::not_found);
  EXPECT_TRUE(drop(victim, id).ok());
  EXPECT_TRUE(drop(victim, id).ok());  // its first answer may have been lost
  EXPECT_EQ(left(victim, id), ReplicaLog::dropped);
  states_[victim].engines[1] = {};
  EXPECT_FALSE(open(victim, id).ok());
  EXPECT_THAT(nodes_[victim]->open_error, HasSubstr("was permanently dropped"));

  crash(victim);
  start(victim);
  EXPECT_EQ(left(victim, id), ReplicaLog::dropped);
  EXPECT_FALSE(open(victim, id).ok());
  EXPECT_TRUE(open(victim, 110).ok());
  EXPECT_EQ(left(victim, 110), ReplicaLog::kept);
  rest.push_back({110, victim, kVoter});
  ASSERT_TRUE(reconfigure(rest).ok());
  put("with its successor");
  EXPECT_TRUE(has(victim, {"before", "with its successor"}));
  stop(victim);
  EXPECT_TRUE(drop(victim, id).ok());  // it is long gone
  EXPECT_EQ(drop(victim, 110).code, StatusCode::failed_precondition) << "its group needs it";
  EXPECT_EQ(left(victim, 110), ReplicaLog::kept);
}

TEST_F(MembershipDriverTest, ReplicaThatWaitedInVainIsDropped) {
  start_with_spare();
  stop(4);
  EXPECT_TRUE(drop(4, 104).ok());
  ASSERT_TRUE(open(4, 105).ok());  // in its place, at once
  ASSERT_TRUE(reconfigure({{101, 1, kVoter}, {102, 2, kVoter}, {105, 4, kVoter}}).ok());
  put("after");
  EXPECT_TRUE(has(4, {"before", "after"}));
}

TEST_F(MembershipDriverTest, DropEndsWithItsLane) {
  start_with_spare();
  stop(4);
  states_[4].disk.fail_writes = true;
  EXPECT_EQ(drop(4, 104).code, StatusCode::failed);
  EXPECT_EQ(drop(4, 104).code, StatusCode::failed);
}

// A change of the quorums counts for what is under way.
TEST_F(MembershipDriverTest, QuorumsChangeWhileTheGroupRuns) {
  start_all();
  put("before");
  const uint32_t leader = leader_of(1);
  nodes_[leader]->groups[1]->set_quorums(3, 3);
  crash(leader % 3 + 1);
  Outcome write;
  ReadOutcome read;
  nodes_[leader]->propose(1, "with all three", &write);
  world_.run_for(3 * kSecond);
  nodes_[leader]->groups[1]->read_index(100 * kMs, &read);
  world_.run_for(kSecond);
  EXPECT_FALSE(write.done);
  EXPECT_FALSE(read.status.ok());
  nodes_[leader]->groups[1]->set_quorums(2, 2);
  EXPECT_TRUE(world_.run_until([&] { return write.done; }, 10 * kMs));
  ReadOutcome again;
  nodes_[leader]->groups[1]->read_index(kSecond, &again);
  EXPECT_TRUE(world_.run_until([&] { return again.done; }, kSecond));
  EXPECT_TRUE(again.status.ok());
}

TEST_F(MembershipDriverTest, StatusTellsOfTheConfigurationInForce) {
  start_with_spare();
  const uint32_t leader = leader_of(1);
  EXPECT_EQ(nodes_[leader]->status(1).configuration_index, 0u);
  EXPECT_EQ(nodes_[leader]->status(1).retired, 0u);
  const uint32_t victim = leader % 3 + 1;
  ASSERT_TRUE(reconfigure(without(victim)).ok());
  const GroupStatus status = nodes_[leader]->status(1);
  EXPECT_GT(status.configuration_index, 0u);
  EXPECT_EQ(status.configuration_committed, 1u);
  EXPECT_EQ(status.retired, 100u + victim);
  // One that can never be committed.
  const Placements target = {{101, 1, kVoter}, {107, 7, kVoter}, {108, 8, kVoter}};
  Done change;
  nodes_[leader]->groups[1]->reconfigure(target.data(), 3, &change);
  world_.run_for(10 * kMs);
  EXPECT_GT(nodes_[leader]->status(1).configuration_index, status.configuration_index);
  EXPECT_EQ(nodes_[leader]->status(1).configuration_committed, 0u);
}

TEST_F(MembershipDriverTest, LeaderThatIsRemovedHandsOver) {
  start_with_spare();
  const uint32_t leader = leader_of(1);
  Placements rest = without(leader);
  rest.push_back({104, 4, kVoter});  // two voters differ: through joint
  ASSERT_TRUE(reconfigure_at(leader, rest).ok());
  // Without waiting for an election timeout.
  EXPECT_TRUE(
      world_.run_until([&] { return leader_of(1) != leader && leader_of(1) != 0; }, 100 * kMs));
  EXPECT_EQ(role(leader), GroupRole::removed);
  put("after");
  EXPECT_TRUE(has(4, {"before", "after"}));
}

// Everybody else is replaced at once, and all of it is still known after a restart of all.
TEST_F(MembershipDriverTest, PlacementsComeFromTheLog) {
  start_with_spare();
  start(5);
  nodes_[5]->open_replica(1, 105, {});
  const uint32_t stays = leader_of(1);
  ASSERT_TRUE(reconfigure({{100 + stays, stays, kVoter}, {104, 4, kVoter}, {105, 5, kVoter}}).ok());
  for (uint32_t number = 1; number <= 5; ++number) crash(number);
  for (const uint32_t number : {stays, 4u, 5u}) {
    start(number);
    nodes_[number]->open_replica(1, 100 + number, {});
  }
  put("after the restart");
  EXPECT_TRUE(has(4, {"before", "after the restart"}));
  EXPECT_TRUE(has(5, {"before", "after the restart"}));
}

TEST_F(MembershipDriverTest, B23_DeadReplicaIsReplacedWhileASnapshotWaitsForIt) {
  settings_["segment_size"] = 256 << 10;
  settings_["log_budget"] = 1 << 20;
  settings_["entry_cache"] = 16 << 10;
  for (uint32_t number = 1; number <= 4; ++number) states_[number].engines[1].keep_all = true;
  start_with_spare();
  const uint32_t victim = leader_of(1) % 3 + 1;
  crash(victim);
  for (int i = 0; i < 400; ++i) put(std::string(8000, 'x'));
  Placements rest = without(victim);
  rest.push_back({104, 4, kVoter});
  EXPECT_TRUE(reconfigure(rest).ok());
  put("after");
  const auto expected = nodes_[leader_of(1)]->machines[1]->commands();
  EXPECT_TRUE(has(4, expected));
  EXPECT_EQ(nodes_[4]->machines[1]->installs, 1u);
}

TEST_F(MembershipDriverTest, StopLeavesAChangeUnknown) {
  start_all();
  put("before");
  const uint32_t leader = leader_of(1);
  // Two newcomers that are nowhere: no quorum of the new half.
  const Placements target = {{101, 1, kVoter}, {107, 7, kVoter}, {108, 8, kVoter}};
  Done change, stopped;
  nodes_[leader]->groups[1]->reconfigure(target.data(), 3, &change);
  world_.run_for(kSecond / 2);
  EXPECT_FALSE(change.done);
  EXPECT_EQ(nodes_[leader]->status(1).joint, 1u);
  EXPECT_EQ(replicas(leader).back().role, ReplicaRole::incoming);
  nodes_[leader]->groups[1]->stop(&stopped);
  ASSERT_TRUE(world_.run_until([&] { return stopped.done; }, kSecond));
  EXPECT_EQ(change.status.code, StatusCode::unknown_outcome);
}

}  // namespace
}  // namespace grey::raft::testing
