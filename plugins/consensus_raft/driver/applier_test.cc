#include "driver/apply_share.h"
#include "testing/driver_fixture.h"

namespace grey::raft::testing {
namespace {

// Counts who holds the bytes of a proposal.
class Owner final : public Object {
 public:
  Object* query(const char*) noexcept override { return nullptr; }
  void retain() noexcept override { ++holders; }
  void release() noexcept override { --holders; }
  int holders = 0;
};

// What is being applied is borrowed until the state machine answers, however far the log goes on
// and whatever of it leaves the memory meanwhile.
TEST_F(DriverTest, EntriesStayUntilASlowStateMachineHasAppliedThem) {
  settings_["entry_cache"] = 1 << 10;
  start_all();
  wait_for_leader();
  world_.run_for(kSecond);
  const uint32_t leader = leader_of(1);
  nodes_[leader]->machines[1]->hold = true;
  const std::string slow(200, 's');
  Owner owner;
  const BufferRef ref{view_of(slow).data, slow.size(), &owner};
  std::vector<Outcome> outcomes(101);
  nodes_[leader]->groups[1]->propose(&ref, &outcomes[0]);
  std::vector<std::string> expected = {slow};
  for (size_t i = 1; i < outcomes.size(); ++i) {
    expected.push_back("number " + std::to_string(i) + std::string(200, 'x'));
    nodes_[leader]->propose(1, expected.back(), &outcomes[i]);
    world_.run_for(5 * kMs);
  }
  EXPECT_GT(owner.holders, 0);
  nodes_[leader]->machines[1]->let_go();
  EXPECT_TRUE(world_.run_until([&] { return equal_everywhere(expected); }, kSecond));
  EXPECT_EQ(owner.holders, 0);
}

TEST(ApplyShare, KeepsASecondSliceForGroupsThatHaveWaited) {
  ApplyShare share;
  share.worked(1, 30 * kMs);
  EXPECT_FALSE(share.has_time(1, false));
  EXPECT_TRUE(share.has_time(1, true));
  share.worked(1, 30 * kMs);
  EXPECT_FALSE(share.has_time(1, true));
  share.worked(2, kMs);
  EXPECT_TRUE(share.has_time(2, false));
}

// A cluster whose leader has nothing left to apply.
struct ForetellTest : DriverTest {
  void SetUp() override {
    start_all();
    wait_for_leader();
    world_.run_for(kSecond);
    leader_ = leader_of(1);
  }
  uint32_t leader_ = 0;
};

// The state machine stands still, so whatever is known must have been foretold.
TEST_F(ForetellTest, AResultThatDependsOnNothingIsToldBeforeItIsApplied) {
  TestMachine& machine = *nodes_[leader_]->machines[1];
  machine.hold = true;
  std::vector<Outcome> plain(3);
  Outcome other;
  ReadOutcome read;
  nodes_[leader_]->propose(1, "plain 0", &plain[0]);
  nodes_[leader_]->propose(1, "not so", &other);
  nodes_[leader_]->propose(1, "plain 1", &plain[1]);
  world_.run_for(200 * kMs);
  EXPECT_TRUE(plain[0].done && plain[1].done);
  EXPECT_EQ(plain[1].outcome, grey::ProposalOutcome::committed);
  EXPECT_FALSE(other.done);
  nodes_[leader_]->groups[1]->read_index(10 * kSecond, &read);
  world_.run_for(200 * kMs);
  EXPECT_FALSE(read.done) << "it would miss what its client was told";
  machine.let_go();
  EXPECT_TRUE(world_.run_until([&] { return other.done && read.done; }, kSecond));
  EXPECT_TRUE(read.status.ok());
}

TEST_F(ForetellTest, ALargeEntryIsAcknowledgedOnceItIsApplied) {
  Outcome large;
  nodes_[leader_]->machines[1]->hold = true;
  nodes_[leader_]->propose(1, "plain " + std::string(1 << 20, 'x'), &large);
  world_.run_for(500 * kMs);
  EXPECT_FALSE(large.done);
  nodes_[leader_]->machines[1]->let_go();
  EXPECT_TRUE(world_.run_until([&] { return large.done; }, kSecond));
}

TEST_F(ForetellTest, AnOrderlyEndAppliesWhatWasForetold) {
  Outcome told;
  nodes_[leader_]->propose(1, "plain", &told);
  ASSERT_TRUE(world_.run_until([&] { return told.done; }, kSecond));
  EXPECT_TRUE(nodes_[leader_]->machines[1]->commands().empty()) << "it gathers";
  Done stopped;
  nodes_[leader_]->groups[1]->stop(&stopped);
  ASSERT_TRUE(world_.run_until([&] { return stopped.done; }, kSecond));
  EXPECT_EQ(nodes_[leader_]->machines[1]->commands(), std::vector<std::string>{"plain"});
}

TEST_F(ForetellTest, AnEngineThatFallsBehindSetsThePaceOfItsClients) {
  TestMachine& machine = *nodes_[leader_]->machines[1];
  machine.hold = true;
  std::vector<Outcome> outcomes(40);
  for (Outcome& outcome : outcomes) {
    nodes_[leader_]->propose(1, "plain " + std::string(16 << 10, 'x'), &outcome);
    world_.run_for(10 * kMs);
  }
  const auto told =
      std::count_if(outcomes.begin(), outcomes.end(), [](const Outcome& one) { return one.done; });
  EXPECT_GT(told, 10);
  EXPECT_LT(told, 25) << "256 KiB may wait";
  EXPECT_FALSE(outcomes.back().done);
  machine.let_go();
  EXPECT_TRUE(world_.run_until([&] { return outcomes.back().done; }, kSecond));
}

// The log moves what waits to be applied to its end, while it is read back from where it stood.
TEST_F(DriverTest, WhatIsCarriedForwardWhileItIsReadBackIsAppliedAllTheSame) {
  settings_["segment_size"] = 64 << 10;
  settings_["log_budget"] = 512 << 10;
  settings_["entry_cache"] = 4 << 10;
  settings_["quiesce_after"] = 0;
  states_[1].engines[2].keep_all = true;
  start(1);
  nodes_[1]->open(1, {1});
  nodes_[1]->open(2, {1});
  put("first", 1);
  put("first", 2);
  TestMachine& slow = *nodes_[1]->machines[1];
  slow.hold = true;
  std::vector<Outcome> waiting(14);
  for (Outcome& outcome : waiting) {
    nodes_[1]->propose(1, std::string(1000, 'x'), &outcome);
    world_.run_for(3 * kMs);
  }
  TestDisk& disk = states_[1].disk;
  bool carried = false;
  disk.on_operation = [&](DiskOp op, const std::string&, FileContent*, uint64_t, ByteView) {
    // The first read is that of what is to be carried.
    if (op != DiskOp::read || std::exchange(carried, true)) return ok_status();
    world_.after(0, [&] {
      disk.hang_reads = true;
      slow.let_go();
    });
    return ok_status();
  };
  for (int i = 0; i < 900; ++i) put(std::string(1000, 'y'), 2);
  ASSERT_TRUE(carried);
  EXPECT_FALSE(waiting.back().done);
  disk.hang_reads = false;
  world_.run_for(kSecond);
  EXPECT_STREQ(nodes_[1]->status(1).problem, "");
  for (const Outcome& outcome : waiting) {
    EXPECT_EQ(outcome.outcome, grey::ProposalOutcome::committed);
  }
}

// A state machine writes its results into the proposals of the entries that it works on, so nobody
// may be told of them before it has answered; of those behind them everybody may.
class GivenUpTest : public DriverTest {
 protected:
  // Leaves two proposals committed: the first with the state machine, the second behind it.
  void commit_and_hold() {
    start_all();
    wait_for_leader();
    world_.run_for(kSecond);
    leader_ = leader_of(1);
    nodes_[leader_]->machines[1]->hold = true;
    nodes_[leader_]->propose(1, "with the state machine", &with_it_);
    world_.run_for(200 * kMs);
    nodes_[leader_]->propose(1, "behind", &behind_);
    world_.run_for(200 * kMs);
    ASSERT_EQ(nodes_[leader_]->status(1).commit_index,
              nodes_[leader_]->status(1).applied_index + 2);
  }
  void expect_unknown(const Outcome& outcome) {
    EXPECT_TRUE(outcome.done);
    EXPECT_EQ(outcome.outcome, grey::ProposalOutcome::unknown);
  }

  uint32_t leader_ = 0;
  Outcome with_it_, behind_;
};

TEST_F(GivenUpTest, AStopWaitsForTheStateMachineBeforeItTellsOfWhatThatHolds) {
  commit_and_hold();
  Done stopped;
  nodes_[leader_]->groups[1]->stop(&stopped);
  world_.run_for(kSecond);
  expect_unknown(behind_);
  EXPECT_FALSE(with_it_.done);
  EXPECT_FALSE(stopped.done);
  nodes_[leader_]->machines[1]->let_go();
  EXPECT_TRUE(world_.run_until([&] { return stopped.done; }, kSecond));
  expect_unknown(with_it_);
}

TEST_F(GivenUpTest, AFailureWaitsForItToo) {
  commit_and_hold();
  states_[leader_].disk.fail_writes = true;
  Outcome third;
  nodes_[leader_]->propose(1, "third", &third);
  ASSERT_TRUE(world_.run_until([&] { return nodes_[leader_]->status(1).role == GroupRole::failed; },
                               kSecond));
  world_.run_for(kSecond);
  expect_unknown(behind_);
  EXPECT_FALSE(with_it_.done);
  nodes_[leader_]->machines[1]->let_go();
  world_.run_for(kSecond);
  expect_unknown(with_it_);
}

}  // namespace
}  // namespace grey::raft::testing
