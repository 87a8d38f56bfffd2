#include "driver/slow_disk_detector.h"

#include <gtest/gtest.h>

#include <vector>

namespace grey::raft {
namespace {

constexpr uint64_t kMs = 1'000'000;
using Nodes = std::set<uint32_t>;

// Detectors that exchange reports as the driver does. An idle node syncs only when it probes.
class SlowDiskTest : public ::testing::Test {
 protected:
  struct Node {
    SlowDiskDetector detector{50 * kMs, 30'000 * kMs};
    bool idle = false;
    uint64_t lag_ms = 0;
  };

  // One node for each latency. Returns the nodes that were slow at any time.
  Nodes run(uint64_t seconds, const std::vector<uint64_t>& sync_ms) {
    Nodes ever;
    for (uint64_t tick = 0; tick < 4 * seconds; ++tick) {
      now_ns_ += SlowDiskDetector::kTickNs;
      for (uint32_t from = 0; from < sync_ms.size(); ++from) {
        SlowDiskDetector& detector = nodes_[from].detector;
        const bool syncs = !nodes_[from].idle || detector.needs_probe();
        detector.tick(now_ns_, syncs ? sync_ms[from] * kMs : 0, nodes_[from].lag_ms * kMs);
        for (uint32_t to = 0; to < sync_ms.size(); ++to) {
          if (to == from || !detector.owes_report_to(to)) continue;
          nodes_[to].detector.heard(now_ns_, from, detector.report());
          ++reports_;
        }
      }
      ever.merge(slow());
    }
    return ever;
  }
  Nodes slow() const {
    Nodes found;
    for (const auto& [number, node] : nodes_) {
      if (node.detector.report().condition == DiskCondition::slow) found.insert(number);
    }
    return found;
  }

  std::map<uint32_t, Node> nodes_;
  uint64_t now_ns_ = 1000 * kMs;
  uint64_t reports_ = 0;
};

TEST_F(SlowDiskTest, FastDisksExchangeNothingHoweverTheyDiffer) {
  EXPECT_EQ(run(60, {40, 1, 1}), Nodes{});
  EXPECT_EQ(reports_, 0U);
}

TEST_F(SlowDiskTest, LoopLagMakesNeitherThatNodeNorItsPeersSlow) {
  nodes_[0].lag_ms = nodes_[1].lag_ms = 40;
  EXPECT_EQ(run(10, {80, 80, 60}), Nodes{});
  EXPECT_EQ(run(10, {80, 2, 2}), Nodes{});
  EXPECT_EQ(run(10, {200, 2, 2}), Nodes{0});
}

TEST_F(SlowDiskTest, OneSlowDiskIsFoundAndItsPeersKnow) {
  run(10, {2, 2, 2});
  EXPECT_EQ(run(3, {200, 2, 2}), Nodes{0});
  EXPECT_EQ(nodes_[1].detector.slow_peers(), Nodes{0});
}

TEST_F(SlowDiskTest, ShortStallsAreIgnored) {
  for (int round = 0; round < 20; ++round) {
    EXPECT_EQ(run(1, {500, 2, 2}), Nodes{});
    EXPECT_EQ(run(1, {2, 2, 2}), Nodes{});
  }
}

TEST_F(SlowDiskTest, NoActionWhenAllDisksBecomeSlowEvenIfMostAreIdle) {
  run(10, {2, 2, 2, 2, 2});
  nodes_[2].idle = nodes_[3].idle = nodes_[4].idle = true;
  EXPECT_EQ(run(60, {200, 150, 250, 200, 200}), Nodes{});
}

TEST_F(SlowDiskTest, OnlyAMinorityCanBeSlow) {
  EXPECT_EQ(run(10, {200, 200, 2}), Nodes{});
  EXPECT_EQ(run(10, {200, 200, 2, 2, 2}), (Nodes{0, 1}));
}

TEST_F(SlowDiskTest, AnIdleNodeStaysSlowUntilItsDiskHasBeenFastForTheCooldown) {
  run(5, {200, 2, 2});
  for (auto& [number, node] : nodes_) node.idle = true;
  run(120, {200, 2, 2});
  run(28, {2, 2, 2});
  EXPECT_EQ(slow(), Nodes{0});
  run(10, {2, 2, 2});
  EXPECT_EQ(slow(), Nodes{});
  EXPECT_FALSE(nodes_[0].detector.needs_probe() || nodes_[1].detector.needs_probe());
}

TEST_F(SlowDiskTest, ARelapseDoublesTheCooldown) {
  run(5, {200, 2, 2});
  run(35, {2, 2, 2});
  ASSERT_EQ(slow(), Nodes{});
  run(5, {200, 2, 2});
  run(55, {2, 2, 2});
  EXPECT_EQ(slow(), Nodes{0});
  run(10, {2, 2, 2});
  EXPECT_EQ(slow(), Nodes{});
}

TEST_F(SlowDiskTest, ALoneNodeNeitherActsNorProbes) {
  EXPECT_EQ(run(10, {200}), Nodes{});
  EXPECT_FALSE(nodes_[0].detector.needs_probe());
}

}  // namespace
}  // namespace grey::raft
