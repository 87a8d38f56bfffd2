// A lane that keeps entries beyond its budget for a member that will replay them.
#include "testing/lane_fixture.h"

namespace grey::raft::testing {
namespace {

class LaneReplayTest : public LaneTest {
 protected:
  void SetUp() override {
    options_.budget_bytes = 256 << 10;
    open();
    busy_ = add(1, &busy_client_);
    quiet_ = add(2, &quiet_client_);
  }
  void write_busy(uint64_t size) {
    write(busy_, &busy_client_, entries(1, busy_->last.value() + 1, 1, size));
    busy_client_.durable = busy_->last;
  }

  Client busy_client_;
  Client quiet_client_;
  LaneGroup* busy_ = nullptr;
  LaneGroup* quiet_ = nullptr;
};

TEST_F(LaneReplayTest, TheIndexLimitsIt) {
  busy_client_.replayed_after = LogIndex(0);
  lane_->retain(LogRetention::budget, {UINT64_MAX, 100 * sizeof(EntryRun)});
  for (int i = 0; i < 100; ++i) write_busy(8000);
  EXPECT_EQ(busy_->state.boundary.position.index, LogIndex(0));
  for (int i = 0; i < 100; ++i) write_busy(8000);
  EXPECT_LE(busy_->runs.all().size(), 101u);
}

TEST_F(LaneReplayTest, ACopyWaitsForEntriesThatReplaceOthers) {
  busy_client_.replayed_after = LogIndex(0);
  write(quiet_, &quiet_client_, entries(1, 1, 12));
  for (int i = 0; i < 50; ++i) write_busy(16000);
  Effects replacing = entries(2, 11, 3);
  replacing.truncate_from = LogIndex(11);
  quiet_client_.replayed_after = LogIndex(0);
  lane_->append(quiet_, replacing);
  lane_->retain(LogRetention::budget, {UINT64_MAX, UINT64_MAX});
  ASSERT_TRUE(quiet_->carrying);
  settle();
  EXPECT_FALSE(quiet_client_.failed);
  power_cut();
  open();
  ASSERT_EQ(lane_->find(2)->problem, "");
  ASSERT_EQ(last_of(2), 13u);
  for (uint64_t index = 1; index <= 13; ++index) {
    EXPECT_EQ(lane_->find(2)->restored->log.entry(LogIndex(index)).payload.text(),
              text(index < 11 ? 1 : 2, index));
  }
}

// Every other batch has an entry of the quiet group, so all its copies are overtaken at first.
TEST_F(LaneReplayTest, ACopyFollowsAppendsAndSurvivesAPowerCut) {
  constexpr uint64_t kMissedAfter = 5;
  quiet_client_.replayed_after = LogIndex(kMissedAfter);
  for (int i = 0; i < 300; ++i) {
    write_busy(16000);
    lane_->append(quiet_, entries(1, quiet_->last.value() + 1, 1));
    quiet_client_.durable = quiet_->last - 1;
    if (i % 4 == 0) world_.run_for(kSecond / 100);
  }
  settle();
  EXPECT_LT(lane_->used_bytes(), 4 * options_.budget_bytes);
  power_cut();
  open();
  const LaneGroup* found = lane_->find(2);
  ASSERT_EQ(found->problem, "");
  EXPECT_EQ(found->state.boundary.position.index, LogIndex(kMissedAfter));
  ASSERT_EQ(last_of(2), 300u);
  for (uint64_t index = kMissedAfter + 1; index <= 300; ++index) {
    ASSERT_EQ(found->restored->log.entry(LogIndex(index)).payload.text(), text(1, index));
  }
}

}  // namespace
}  // namespace grey::raft::testing
