// A follower whose disk fills up while the other nodes have space.
#include "testing/snapshot_fixture.h"

namespace grey::raft::testing {
namespace {

class OverfillTest : public SnapshotTest {
 protected:
  // The leader keeps its whole log, and no snapshot fits on the follower.
  void SetUp() override {
    settings_["log_budget"] = 64 << 20;
    settings_["min_free"] = 24 << 20;
    start_all();
    put_many(1);
    engine().room = 0;
    states_[behind_].disk.free_bytes = 11 << 20;  // the log can still allocate segments
    world_.run_for(kSecond);
    put_many(250);
    world_.run_for(10 * kSecond);
    ASSERT_LT(engine().now.commands.size(), 220U);
  }
  bool catches_up(uint64_t limit_ns) {
    return world_.run_until([&] { return all_equal(); }, limit_ns);
  }
};

TEST_F(OverfillTest, SnapshotsAreOfferedWithBackoffUntilOneFits) {
  states_[1].disk.free_bytes = 100 << 20;
  world_.run_for(40 * kSecond);
  views_.clear();
  world_.run_for(60 * kSecond);
  EXPECT_EQ(nodes_[1]->status(1).no_space, 0U) << "a stalled follower blocks writes";
  EXPECT_LT(views_.size(), 8U);
  engine().room = UINT64_MAX;
  EXPECT_TRUE(catches_up(20 * kSecond));
  EXPECT_EQ(installs(), 1U);
}

TEST_F(OverfillTest, AFollowerThatGainsSpaceResumesFromTheLog) {
  states_[behind_].disk.free_bytes = 1 << 30;
  EXPECT_TRUE(catches_up(2 * kSecond));
  EXPECT_EQ(installs(), 0U);
}

TEST_F(OverfillTest, AFollowerThatTheQuorumNeedsAcceptsEntries) {
  crash(2);
  const uint64_t began_ns = world_.now_ns();
  for (int i = 0; i < 20; ++i) put("a delete");
  EXPECT_LT(world_.now_ns() - began_ns, 3 * kSecond);
}

}  // namespace
}  // namespace grey::raft::testing
