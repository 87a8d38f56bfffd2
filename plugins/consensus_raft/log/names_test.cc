#include "log/names.h"

#include <gtest/gtest.h>

#include "testing/test_world.h"

namespace grey::raft::testing {
namespace {

class NamesTest : public ::testing::Test {
 protected:
  TestWorld world_;
  TestDisk disk_;
  TestHost host_{&world_, 1, &disk_};
};

TEST_F(NamesTest, GroupsAreNamedByShardNumber) {
  EXPECT_EQ(name_of_group(0), "the control group");
  EXPECT_EQ(name_of_group(1), "shard 0");
  EXPECT_EQ(name_of_group(4), "shard 3");
}

TEST_F(NamesTest, NodesAreNamedById) {
  host_.node_ids = {{1, "node-7"}, {4, "node-3"}};
  EXPECT_EQ(name_of_node(&host_, 1), "node-7");
  EXPECT_EQ(name_of_node(&host_, 4), "node-3");
}

TEST_F(NamesTest, FallsBackToTheMemberNumber) {
  host_.node_ids = {{2, ""}};
  EXPECT_EQ(name_of_node(&host_, 2), "member #2");
  EXPECT_EQ(name_of_node(&host_, 4), "member #4");
}

TEST_F(NamesTest, ZeroIsNotThisNodeBeforeItJoins) {
  host_.node_ids = {{1, "node-7"}};
  host_.joined = false;
  EXPECT_EQ(name_of_node(&host_, 0), "an unknown node");
}

}  // namespace
}  // namespace grey::raft::testing
