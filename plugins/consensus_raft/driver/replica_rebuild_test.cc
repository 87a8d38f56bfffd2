// Replicas whose state is corrupt while their log is intact.
#include "grey/group_rebuild.h"
#include "testing/snapshot_fixture.h"

namespace grey::raft::testing {
namespace {

class RebuildTest : public SnapshotTest {
 protected:
  void start_with_data() {
    start_all();
    put_many(20);
    expect_filled();
    ASSERT_EQ(leader_of(1), 1U);
  }
  Ref<GroupRebuild> rebuild(uint32_t node) {
    return query_interface<GroupRebuild>(nodes_[node]->groups[1].get());
  }
  TestEngine::State& data(uint32_t node) { return states_[node].engines[1].now; }
  void corrupt(uint32_t node) {
    data(node).commands[0] = "garbage";
    rebuild(node)->mark_corrupt();
  }
  bool becomes(uint32_t node, RebuildState state) {
    return world_.run_until([&] { return rebuild(node)->state() == state; }, 30 * kSecond);
  }
};

TEST_F(RebuildTest, AFollowerOfAQuiescedGroupIsRebuiltAndKeepsItsLog) {
  start_with_data();
  world_.run_for(60 * kSecond);
  corrupt(3);
  EXPECT_EQ(nodes_[3]->status(1).installed, 0U);
  expect_filled();
  world_.run_for(10 * kSecond);
  EXPECT_EQ(installs(), 1U);
  EXPECT_EQ(nodes_[3]->status(1).first_index, 1U);
  crash(3);
  come_back();
  put_many(3);
  expect_filled();
}

TEST_F(RebuildTest, ALeaderIsRebuiltWhileWritesContinue) {
  start_with_data();
  corrupt(1);
  for (int i = 0; i < 200 && rebuild(1)->state() != RebuildState::intact; ++i) {
    put_many(1);
    world_.run_for(30 * kMs);
  }
  EXPECT_EQ(rebuild(1)->state(), RebuildState::intact);
  expect_filled();
}

TEST_F(RebuildTest, ALeaderThatIgnoresAnnouncementsDoesNotReturnLeadership) {
  start_with_data();
  on_message_ = [](uint32_t, uint32_t, const SnapshotMessage&, auto* sent) { sent->clear(); };
  const uint64_t term = nodes_[1]->status(1).term;
  corrupt(1);
  world_.run_for(60 * kSecond);
  EXPECT_EQ(nodes_[1]->status(1).term, term + 1);
  on_message_ = nullptr;
  EXPECT_TRUE(world_.run_until([&] { return leader_of(1) == 1 && all_equal(); }, 60 * kSecond));
}

TEST_F(RebuildTest, ACorruptFollowerIsNotMistakenForAFullOne) {
  start_with_data();
  crash(2);
  engine().room = 0;
  corrupt(3);
  const auto refuses_writes = [&] { return nodes_[1]->status(1).no_space != 0; };
  EXPECT_FALSE(world_.run_until(refuses_writes, 5 * kSecond));
  engine().room = UINT64_MAX;
  EXPECT_FALSE(world_.run_until(refuses_writes, 30 * kSecond));
  EXPECT_EQ(rebuild(3)->state(), RebuildState::intact);
}

TEST_F(RebuildTest, OneIntactReplicaRebuildsTheMajority) {
  start_with_data();
  corrupt(1);
  corrupt(2);
  expect_filled();
}

TEST_F(RebuildTest, TheOnlyCompleteLogLeadsUntilAnIntactReplicaHasCaughtUp) {
  start_with_data();
  crash(3);
  put_many(5);
  crash(2);
  corrupt(1);
  world_.run_for(10 * kSecond);
  come_back();
  ASSERT_TRUE(becomes(1, RebuildState::intact));
  EXPECT_TRUE(world_.run_until([&] { return all_equal(); }, 10 * kSecond));
}

TEST_F(RebuildTest, ACorruptStateIsNeverSent) {
  leave_behind();
  corrupt(1);
  corrupt(2);
  come_back();
  world_.run_for(30 * kSecond);
  EXPECT_EQ(chunks_sent_, 0U);
  ASSERT_NE(leader_of(1), 0U);
  EXPECT_EQ(rebuild(leader_of(1))->state(), RebuildState::no_source);
  data(2).commands[0] = expected_[1][0];
  rebuild(2)->mark_intact();
  expect_filled();
}

TEST_F(RebuildTest, AReplicaThatCannotApplyStillCountsForTheQuorum) {
  start_with_data();
  crash(2);
  engine().room = 0;
  corrupt(3);
  --data(3).applied.index;  // the next apply fails
  for (int i = 0; i < 10; ++i) {
    put_many(1);
    world_.run_for(kSecond);
  }
  EXPECT_EQ(data(3).commands.size(), 20U) << "its copy is kept while no replacement fits";
  engine().room = UINT64_MAX;
  ASSERT_TRUE(becomes(3, RebuildState::intact));
  put_many(3);
  EXPECT_TRUE(world_.run_until([&] { return all_equal(); }, 10 * kSecond));
}

TEST_F(RebuildTest, ApplyingResumesAfterATransientErrorOnAllReplicas) {
  start_with_data();
  for (uint32_t node = 1; node <= 3; ++node) rebuild(node)->mark_corrupt();
  world_.run_for(5 * kSecond);
  const uint32_t follower = leader_of(1) % 3 + 1;
  const uint64_t term = nodes_[1]->status(1).term;
  --data(follower).applied.index;
  put_many(3);
  ASSERT_TRUE(becomes(follower, RebuildState::stalled));
  world_.run_for(20 * kSecond);
  EXPECT_EQ(nodes_[1]->status(1).term, term) << "leadership moves between corrupt replicas";
  ++data(follower).applied.index;
  for (uint32_t node = 1; node <= 3; ++node) rebuild(node)->mark_intact();
  expect_filled();
}

}  // namespace
}  // namespace grey::raft::testing
