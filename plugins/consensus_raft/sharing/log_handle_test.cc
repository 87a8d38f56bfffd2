#include "sharing/log_handle.h"

#include <gtest/gtest.h>

#include "testing/lane_fixture.h"

namespace grey::raft::testing {
namespace {

struct RecordingUser final : LogUser {
  void log_persisted(uint64_t sequence) override { persisted = sequence; }
  void log_failed(Status /*status*/) override { has_failed = true; }
  void log_compacted(LogIndex index) override { compacted = index; }
  void log_pinned(LogIndex /*index*/) override { is_pinned = true; }

  uint64_t persisted = 0;
  LogIndex compacted;
  bool has_failed = false;
  bool is_pinned = false;
};

// settle() runs only the lane's loop, so a test chooses what is in transit.
class LogHandleTest : public LaneTest {
 protected:
  void SetUp() override {
    options_.budget_bytes = 256 << 10;
    open();
    port_ = std::make_unique<LanePort>(&loop_, lane_.get(), host_->loop(0));
    log_ = std::make_unique<LogHandle>(port_.get(), 1, replica(11));
    log_->set_user(&user_);
  }
  static GroupState replica(uint64_t id) {
    GroupState state;
    state.replica = ReplicaId(id);
    return state;
  }
  void append(Effects effects) { log_->append(&effects); }
  void round_trip() {
    loop_.turn();
    settle();
    loop_.turn();
  }

  TestLoop loop_{&world_, 1};
  std::unique_ptr<LanePort> port_;
  std::unique_ptr<LogHandle> log_;
  RecordingUser user_;
};

TEST_F(LogHandleTest, ASuccessorDoesNotGetItsPredecessorsAcknowledgement) {
  append(entries(1, 1, 3));
  loop_.turn();
  settle();
  RecordingUser successor;
  log_->set_user(nullptr);
  log_->replace(replica(12));
  log_->set_user(&successor);
  round_trip();
  EXPECT_EQ(successor.persisted, 0U);
  append(entries(2, 1, 1));
  round_trip();
  EXPECT_EQ(successor.persisted, sequence_);
  power_cut();
  open();
  EXPECT_EQ(last_of(1), 1U);
}

TEST_F(LogHandleTest, ReportsAFailureThatOvertookTheOpen) {
  lane_->fail(make_status(StatusCode::failed));
  round_trip();
  EXPECT_TRUE(user_.has_failed);
}

TEST_F(LogHandleTest, AStalledWriterLoopCountsAsAHungLog) {
  host_->stop_amid_a_turn();
  round_trip();
  EXPECT_TRUE(port_->hangs(world_.now_ns(), kSecond / 2));
  host_->go_on();
  round_trip();
  EXPECT_FALSE(port_->hangs(world_.now_ns(), kSecond / 2));
}

TEST_F(LogHandleTest, CompactsOnlyWhatWasReleasedAndStoresItsTerm) {
  LogView view;
  EXPECT_FALSE(log_->release({LogIndex(0), LogIndex(0), LogIndex(UINT64_MAX)}, view, {}));
  for (uint64_t index = 1; index <= 24; ++index) {
    const Effects effects = entries(index, index, 1, 10'000);
    view.append(effects.append.front());
    append(effects);
    round_trip();
  }
  EXPECT_TRUE(user_.is_pinned);
  EXPECT_EQ(user_.compacted, LogIndex(0));
  EXPECT_TRUE(log_->release({LogIndex(9), LogIndex(9), LogIndex(UINT64_MAX)}, view, {}));
  round_trip();
  EXPECT_GT(user_.compacted, LogIndex(0));
  EXPECT_LE(user_.compacted, LogIndex(9));
  power_cut();
  open();
  EXPECT_EQ(lane_->find(1)->state.boundary.position,
            (LogPosition{Term(user_.compacted.value()), user_.compacted}));
}

}  // namespace
}  // namespace grey::raft::testing
