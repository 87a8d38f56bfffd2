// A log that was cut, beside an engine that has nothing of what the log let go of: its folder was
// removed, or its disk was not mounted at this start.
#include <gmock/gmock.h>

#include "testing/snapshot_fixture.h"

namespace grey::raft::testing {
namespace {

using ::testing::HasSubstr;

class LostEngineTest : public SnapshotTest {
 protected:
  void take_engine(uint32_t number) {
    crash(number);
    engines_[number] = std::exchange(states_[number].engines[1], TestEngine{});
    states_[number].engines[1].keep_all = true;
  }
  void start_one(uint32_t number) {
    start(number);
    open_groups(number, 1);
  }
  std::map<uint32_t, TestEngine> engines_;
};

TEST_F(LostEngineTest, NothingIsGivenUpWhileNobodyCanFillIt) {
  start_all();
  put_many(400);
  ASSERT_TRUE(world_.run_until([&] { return all_equal(); }, 10 * kSecond));
  ASSERT_GT(nodes_[1]->status(1).first_index, 100u) << "nothing was compacted";
  for (uint32_t number = 1; number <= 3; ++number) take_engine(number);
  for (uint32_t number = 1; number <= 3; ++number) start_one(number);
  world_.run_for(10 * kSecond);
  EXPECT_EQ(leader_of(1), 0u);
  for (uint32_t number = 1; number <= 3; ++number) {
    EXPECT_THAT(nodes_[number]->status(1).problem, HasSubstr("its disk is missing"));
    crash(number);
    states_[number].engines[1] = engines_[number];
  }
  for (uint32_t number = 1; number <= 3; ++number) start_one(number);
  put_many(3);
  expect_filled();
}

// The leader outlives a quick restart of its only follower, but cannot commit without it.
TEST_F(LostEngineTest, TheLogIsKeptIfTheLeaderHasNoMajorityWithoutIt) {
  start_all();
  crash(2);
  put_many(400);
  ASSERT_TRUE(world_.run_until([&] { return all_equal(); }, 10 * kSecond));
  const uint64_t first_index = nodes_[behind_]->status(1).first_index;
  ASSERT_GT(first_index, 100u) << "nothing was compacted";
  put_many(1);
  take_engine(behind_);
  come_back();
  ASSERT_EQ(leader_of(1), 1u);
  world_.run_for(10 * kSecond);
  EXPECT_EQ(installs(), 0u);

  crash(behind_);
  world_.run_for(5 * kSecond);
  ASSERT_EQ(leader_of(1), 0u);
  states_[behind_].engines[1] = engines_[behind_];
  come_back();
  put_many(3);
  EXPECT_TRUE(world_.run_until([&] { return all_equal(); }, 10 * kSecond));
}

TEST_F(LostEngineTest, OneOfThreeIsFilledAgain) {
  start_all();
  put_many(400);
  ASSERT_TRUE(world_.run_until([&] { return all_equal(); }, 10 * kSecond));
  take_engine(behind_);
  put_many(3);
  come_back();
  // The engine has the snapshot a moment before the log does.
  ASSERT_TRUE(world_.run_until([&] { return nodes_[behind_]->status(1).installed; }, 10 * kSecond));
  expect_filled();
  EXPECT_EQ(installs(), 1u);
  crash(behind_);
  come_back();
  world_.run_for(100 * kMs);
  EXPECT_EQ(std::string(nodes_[behind_]->status(1).problem), "");
  put_many(3);
  expect_filled();
}

// Its leader's log still has everything: no snapshot is needed.
TEST_F(LostEngineTest, ItsLogBeginsAnewWithTheFirstEntryThatComes) {
  settings_["log_budget"] = 64 << 20;
  start_all();
  crash(behind_);
  settings_["log_budget"] = 1 << 20;
  come_back();
  put_many(400);
  ASSERT_TRUE(world_.run_until([&] { return all_equal(); }, 10 * kSecond));
  ASSERT_GT(nodes_[behind_]->status(1).first_index, 100u) << "nothing was compacted";
  ASSERT_EQ(nodes_[leader_of(1)]->status(1).first_index, 1u);
  take_engine(behind_);
  come_back();
  expect_filled();
  EXPECT_EQ(installs(), 0u);
  crash(behind_);
  come_back();
  put_many(3);
  expect_filled();
}

}  // namespace
}  // namespace grey::raft::testing
