#include "versioned/watch_groups.h"

#include <gtest/gtest.h>

#include <deque>

namespace grey::kv {
namespace {

struct LaggingGroupsTest : ::testing::Test {
  Follower* add(int64_t after, bool is_held = false, bool wants_previous = false) {
    followers.push_back({followers.size(), wants_previous, after});
    groups.add(&followers.back(), is_held);
    return &followers.back();
  }
  void read_page(int64_t revisions) {
    const int64_t from = groups.next()->position;
    groups.put_back(groups.take(from, from + revisions), from + revisions);
  }

  std::deque<Follower> followers;
  LaggingGroups groups;
};

TEST_F(LaggingGroupsTest, APageJoinsTheGroupsWithinIt) {
  Follower* rear = add(0, false, true);
  Follower* held = add(5, true);
  Follower* at_end = add(10);
  Follower* beyond = add(11);
  read_page(10);
  EXPECT_EQ(groups.size(), 2U);
  EXPECT_EQ(rear->group, held->group);
  EXPECT_EQ(rear->group, at_end->group);
  EXPECT_EQ(held->position(), 10);
  EXPECT_EQ(beyond->position(), 11);
  EXPECT_EQ(held->group->previous_wanted, 1U);
  groups.remove(rear);
  EXPECT_EQ(rear->position(), 10);
  EXPECT_EQ(held->group->previous_wanted, 0U);
  groups.remove(beyond);
  EXPECT_EQ(groups.size(), 1U);
}

TEST_F(LaggingGroupsTest, AHeldGroupCausesNoRead) {
  add(3, true);
  EXPECT_EQ(groups.next(), nullptr);
  add(7);
  add(7, true);
  EXPECT_EQ(groups.next()->position, 7);
  groups.release();
  EXPECT_EQ(groups.next()->position, 3);
}

TEST_F(LaggingGroupsTest, ScatteredWatchesNeedLittleMoreThanOnePass) {
  for (int64_t after = 0; after < 10'000; after += 7) add(after * 7919 % 10'000);
  int reads = 0;
  for (; groups.size() > 1; ++reads) read_page(100);
  EXPECT_LE(reads, 140);
}

TEST_F(LaggingGroupsTest, ARearThatKeepsFillingStarvesNoGroup) {
  const Follower* front = add(1000);
  for (int i = 0; i < 8; ++i) {
    Follower* rear = add(0);
    read_page(10);
    groups.remove(rear);
  }
  EXPECT_EQ(front->position(), 1020);
}

}  // namespace
}  // namespace grey::kv
