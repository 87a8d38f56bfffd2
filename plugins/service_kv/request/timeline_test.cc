#include "request/timeline.h"

#include <gtest/gtest.h>

namespace grey::kv {
namespace {

constexpr uint64_t kOneMs = 1'000'000;

Timeline replicated_in(uint64_t duration_ms) {
  Timeline timeline;
  timeline.enter(Phase::replication, 0);
  timeline.update(duration_ms * kOneMs);
  return timeline;
}

TEST(Timeline, AddsUpRepeatedPhasesAndListsTheLongestFirst) {
  Timeline timeline;
  timeline.start(100 * kOneMs);
  timeline.enter(Phase::leader, 102 * kOneMs);
  timeline.forward(2, 130 * kOneMs);
  timeline.enter(Phase::leader, 170 * kOneMs);
  timeline.forward(3, 200 * kOneMs);
  timeline.enter(Phase::storage, 205 * kOneMs);
  timeline.update(205 * kOneMs + 1);
  EXPECT_EQ(timeline.total_ns(), 105 * kOneMs + 1);
  EXPECT_EQ(timeline.last_node(), 3U);
  EXPECT_EQ(timeline.describe("c"), "leader wait 58 ms, forwarded to c 45 ms, queue 2 ms");
}

TEST(Timeline, CountsNothingTwiceWhenAnotherLoopsTimeIsBehind) {
  Timeline timeline;
  timeline.start(10 * kOneMs);
  timeline.enter(Phase::read_index, 7 * kOneMs);
  EXPECT_EQ(timeline.describe(""), "under 1 ms");
  timeline.update(12 * kOneMs);
  EXPECT_EQ(timeline.describe(""), "read index 2 ms");
}

TEST(Timeline, NamesEachWaitAndKeepsItPastTheDeadline) {
  const std::pair<WaitReason, std::string> names[] = {
      {WaitReason::leader, "leader wait"}, {WaitReason::earlier_write, "queue"},
      {WaitReason::locks, "lock wait"},    {WaitReason::backup, "backup wait"},
      {WaitReason::split, "split wait"},   {WaitReason::large_write, "large write wait"},
      {WaitReason::clock, "clock wait"},   {WaitReason::reply_backlog, "reply wait"},
      {WaitReason::metadata, "storage"},
  };
  for (const auto& [reason, name] : names) {
    Timeline timeline = replicated_in(1);
    timeline.wait(reason, kOneMs);
    timeline.wait(WaitReason::expired, 5 * kOneMs);
    timeline.update(8 * kOneMs);
    EXPECT_EQ(timeline.describe(""), name + " 7 ms, replication 1 ms");
  }
}

TEST(RequestSteps, KeepTheSlowest) {
  RequestSteps steps(0);
  steps.add(1, replicated_in(0));
  EXPECT_EQ(steps.slowest_group, 1U);
  steps.add(2, replicated_in(9));
  steps.add(3, replicated_in(4));
  EXPECT_EQ(steps.count, 3U);
  EXPECT_EQ(steps.slowest_group, 2U);
  EXPECT_EQ(steps.slowest.describe(""), "replication 9 ms");
}

TEST(RequestSteps, KnowTheTimeBeforeTheFirst) {
  RequestSteps steps(5);
  for (const uint64_t started_ns : {12U, 30U}) {
    Timeline timeline;
    timeline.start(started_ns);
    timeline.update(started_ns + 10);
    steps.add(1, timeline);
  }
  EXPECT_EQ(steps.setup_ns, 7U);
}

}  // namespace
}  // namespace grey::kv
