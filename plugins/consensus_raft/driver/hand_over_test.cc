// Leadership that is handed over: on request and at the end of a node.
#include "testing/driver_fixture.h"

namespace grey::raft::testing {
namespace {

TEST_F(DriverTest, TransfersOnRequest) {
  start_all();
  put("a");
  const uint32_t leader = leader_of(1);
  const uint32_t next = leader % 3 + 1;
  Done done;
  nodes_[leader]->groups[1]->transfer(next, &done);
  EXPECT_FALSE(done.done);
  ASSERT_TRUE(world_.run_until([&] { return done.done; }, 2 * kSecond));
  EXPECT_TRUE(done.status.ok());
  EXPECT_EQ(leader_of(1), next);
}

// The one that was to lead is not elected, and of the others only the old leader can be: the third
// one lacks what was committed.
TEST_F(DriverTest, ATransferThatTheOldLeaderHasOutlivedIsNotDone) {
  start_all();
  put("a");
  const uint32_t leader = leader_of(1), next = leader % 3 + 1, third = next % 3 + 1;
  const auto cut = [&](uint32_t a, uint32_t b) {
    world_.cut(a, b);
    world_.cut(b, a);
  };
  cut(third, leader);
  cut(third, next);
  put("b");
  Done done;
  nodes_[leader]->groups[1]->transfer(next, &done);
  const uint64_t term = nodes_[leader]->status(1).term;
  ASSERT_TRUE(world_.run_until([&] { return nodes_[leader]->status(1).term > term; }, kSecond));
  ASSERT_FALSE(nodes_[leader]->leads(1) || nodes_[next]->leads(1));
  world_.heal();
  cut(next, leader);
  cut(next, third);
  ASSERT_TRUE(world_.run_until([&] { return done.done; }, 20 * kSecond));
  EXPECT_EQ(leader_of(1), leader);
  EXPECT_EQ(done.status.code, StatusCode::timed_out);
}

TEST_F(DriverTest, DrainHandsAllLeadershipsOverAndStopEndsEverything) {
  start_all(6);
  ASSERT_TRUE(world_.run_until([&] { return all_led(6); }, kSecond));
  world_.run_for(300 * kMs);
  Done drained;
  nodes_[1]->consensus.drain(&drained);
  ASSERT_TRUE(world_.run_until([&] { return drained.done; }, 3 * kSecond));
  for (uint32_t group = 1; group <= 6; ++group) EXPECT_NE(leader_of(group), 1u);
  EXPECT_TRUE(world_.run_until([&] { return all_led(6); }, 100 * kMs));
  Done group_stopped;
  nodes_[1]->groups[1]->stop(&group_stopped);
  ASSERT_TRUE(world_.run_until([&] { return group_stopped.done; }, kSecond));
  nodes_[1]->stop();
  ASSERT_TRUE(world_.run_until([&] { return nodes_[1]->stopped.done; }, kSecond));
}

TEST_F(DriverTest, WhatANodeLeavesIsSharedByTheOthers) {
  constexpr uint32_t kGroups = 24;
  start_all(kGroups);
  ASSERT_TRUE(world_.run_until([&] { return all_led(kGroups); }, kSecond));
  world_.run_for(300 * kMs);
  std::map<uint32_t, int> led;
  for (uint32_t group = 1; group <= kGroups; ++group) ++led[leader_of(group)];
  Done drained;
  nodes_[1]->consensus.drain(&drained);
  ASSERT_TRUE(world_.run_until([&] { return drained.done; }, 3 * kSecond));
  world_.run_for(100 * kMs);
  std::map<uint32_t, int> leads;
  for (uint32_t group = 1; group <= kGroups; ++group) ++leads[leader_of(group)];
  EXPECT_EQ(leads[1], 0);
  EXPECT_GE(leads[2], led[2] + 2) << "of " << led[1];
  EXPECT_GE(leads[3], led[3] + 2) << "of " << led[1];
}

}  // namespace
}  // namespace grey::raft::testing
