// A node that is being stopped, as whole nodes do it.
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct DepartureTest : ServiceTest {
  // As in an upgrade that is not finalized.
  void enable_notices() {
    prepare = [](Server& server) { server.node.identity.highest_level = kDepartureNoticeLevel; };
  }
  void drain(uint32_t server) { servers[server - 1]->plugin->drain(&drained); }
  bool drains_within(uint64_t ms) {
    return world.run_until([this] { return drained.done; }, ms);
  }
  Stopped drained;
};

TEST_F(DepartureTest, NobodyIsWaitedForInVain) {
  make(3, 2);
  drain(1);
  EXPECT_TRUE(drains_within(100));
}

TEST_F(DepartureTest, WhatAnotherNodeHasSentIsAnsweredFirst) {
  make(3);
  decree.hold_commits = true;
  Answer write;
  submit(2, request_for(KvOperation::put, "k", "v"), &write);
  world.run_for(20);
  drain(1);
  EXPECT_FALSE(drains_within(500)) << "its links would be closed under the write";
  EXPECT_EQ(write.calls, 0);
  decree.release_commits();
  EXPECT_TRUE(drains_within(100));
  EXPECT_EQ(write.code, KvCode::ok);
}

TEST_F(DepartureTest, ANodeThatHasNotHeardOfTheNextLeaderIsWaitedFor) {
  make(3, 2);
  servers[2]->consensus->believed[5] = 1;
  decree.lead(5, 2);
  drain(1);
  EXPECT_FALSE(drains_within(500)) << "what it sends would find nobody";
  servers[2]->consensus->believed.clear();
  EXPECT_TRUE(drains_within(100));
}

TEST_F(DepartureTest, NoticesAreRepeatedUntilForwardedWritesAreAnswered) {
  enable_notices();
  make(3, 2);
  decree.hold_commits = true;
  Answer write;
  submit(2, request_for(KvOperation::put, "k", "v"), &write);
  world.run_for(20);
  drain(1);
  EXPECT_FALSE(drains_within(500));
  decree.release_commits();
  EXPECT_TRUE(drains_within(100));
  EXPECT_EQ(write.code, KvCode::ok);
}

// The test consensus has no drain of its own, so the node leads until it stops.
TEST_F(DepartureTest, NoWriteIsForwardedToADrainedNodeThatStillLeads) {
  enable_notices();
  make(3, 2);
  decree.refuse_transfer = make_status(StatusCode::busy);
  drain(1);
  ASSERT_TRUE(drains_within(100));
  decree.hold_commits = true;
  Answer write;
  submit(2, request_for(KvOperation::put, "k", "v"), &write);
  world.run_for(20);
  servers[0]->kill();
  world.run_for(20);
  decree.release_commits();
  decree.lead_all(9, 3);
  ASSERT_TRUE(world.run_until([&] { return write.calls != 0; }));
  EXPECT_EQ(write.code, KvCode::ok) << write.message;
}

TEST_F(DepartureTest, TheNextProcessOfADepartedNodeGetsRequests) {
  enable_notices();
  make(3, 2);
  drain(1);
  ASSERT_TRUE(drains_within(100));
  servers[0]->kill();
  servers[0]->boot(2);
  ASSERT_TRUE(world.run_until([this] { return servers[0]->service->ready(); }));
  decree.lead_all(9, 1);
  world.run_for(100);
  EXPECT_EQ(put(2, "k", "v").code, KvCode::ok);
}

// As in a rolling restart in which nobody looks whether the last node is whole again.
TEST_F(DepartureTest, AVoterThatCatchesUpIsWaitedFor) {
  make(3);
  servers[2]->consensus->filled = true;
  drain(2);
  EXPECT_FALSE(drains_within(5000));
  EXPECT_EQ(put(2, "k", "v").code, KvCode::ok) << "meanwhile it serves";
  servers[2]->consensus->filled = false;
  EXPECT_TRUE(drains_within(500));
}

TEST_F(DepartureTest, OneThatNeverCatchesUpIsNotWaitedForLong) {
  make(3);
  servers[2]->consensus->filled = true;
  drain(2);
  EXPECT_FALSE(drains_within(29'000));
  EXPECT_TRUE(drains_within(2000));
}

TEST_F(DepartureTest, AHandoverThatNeverEndsDoesNotBlockTheStop) {
  make(3);
  decree.hold_transfers = true;
  drain(1);
  EXPECT_FALSE(drains_within(9000));
  EXPECT_TRUE(drains_within(2000));
}

TEST_F(DepartureTest, OneThatNeverHearsOfItIsNotWaitedForLong) {
  make(3);
  servers[2]->consensus->believed[5] = 1;
  decree.lead(5, 2);
  drain(1);
  EXPECT_TRUE(drains_within(2000));
}

}  // namespace
}  // namespace grey::kv
