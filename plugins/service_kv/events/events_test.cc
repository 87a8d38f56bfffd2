#include <gmock/gmock.h>

#include "events/control_events.h"
#include "events/node_events.h"
#include "events/replica_events.h"

namespace grey::kv {
namespace {

class ClusterEventsTest : public ::testing::Test {
 protected:
  ClusterEventsTest() {
    for (const uint32_t number : {1, 2, 3}) {
      state_->members[number].number = number;
      state_->members[number].node_id = "n" + std::to_string(number);
    }
    topology_.control = state_;
    topology_.own_number = 1;
  }

  // Oldest first.
  std::vector<std::string> messages() const {
    std::vector<std::string> out;
    for (const ClusterEvent& event : log_.events()) out.insert(out.begin(), event.message);
    return out;
  }

  std::shared_ptr<ControlState> state_ = std::make_shared<ControlState>();
  Topology topology_;
  EventLog log_;
};

TEST_F(ClusterEventsTest, AFloodOfOneTypeKeepsRareEvents) {
  log_.add({1, "recovery", EventSeverity::critical, "rare"});
  for (uint64_t time = 2; time <= 1000; ++time) {
    log_.add({time, "leader_changed", EventSeverity::info, std::to_string(time)});
  }
  EXPECT_EQ(log_.dropped(), 1000 - kMaxClusterEvents);
  ASSERT_EQ(messages().size(), kMaxClusterEvents);
  EXPECT_EQ(messages()[0], "rare");
  EXPECT_EQ(messages()[1], std::to_string(1002 - kMaxClusterEvents));
}

TEST_F(ClusterEventsTest, ARedialledLinkIsNoEventAndNodesThatFailTogetherAreOne) {
  NodeEvents nodes(&log_);
  PeerInfo second{};
  second.number = 2;
  nodes.link_down(2, PeerDown::closed, 10);
  nodes.tick(*state_);
  nodes.link_up(second, 20);
  nodes.tick(*state_);
  EXPECT_TRUE(messages().empty());
  nodes.link_down(2, PeerDown::closed, 30);
  nodes.link_down(3, PeerDown::refused, 40);
  for (int i = 0; i < 4; ++i) nodes.tick(*state_);
  ASSERT_THAT(messages(), ::testing::ElementsAre("n2, n3 are down"));
  EXPECT_EQ(log_.events()[0].time_ms, 30U);
}

TEST_F(ClusterEventsTest, LeaderChangesOfManyShardsAreOneEvent) {
  ReplicaEvents replicas(&log_);
  ReplicaSample sample;
  for (uint32_t group = 0; group <= 1024; ++group) sample.leaders[group] = 3;
  replicas.add_sample(sample, topology_, 1);
  for (const uint32_t half : {0, 1}) {
    for (uint32_t group = half; group <= 1024; group += 2) sample.leaders[group] = 1 + half;
    replicas.add_sample(sample, topology_, 2);
  }
  replicas.add_sample(sample, topology_, 3);
  replicas.add_sample(sample, topology_, 4);
  ASSERT_THAT(messages(), ::testing::ElementsAre("n1, n2 took over the leadership of the control "
                                                 "group and 1024 shards"));
  EXPECT_EQ(log_.events()[0].groups.size(), kMaxEventGroups);
}

TEST_F(ClusterEventsTest, CorruptionIsReportedOnceAndWhenItEnds) {
  ReplicaEvents replicas(&log_);
  replicas.add_sample({{}, {4}}, topology_, 1);
  replicas.add_sample({{}, {4}}, topology_, 2);
  replicas.add_sample({}, topology_, 3);
  EXPECT_THAT(messages(), ::testing::ElementsAre("n1 has corrupt data in shard 3",
                                                 "n1 no longer has corrupt data in shard 3"));
}

TEST_F(ClusterEventsTest, ARecoveryAndItsRemovalsAreReportedWithTheirOwnTimes) {
  ControlState after = *state_;
  after.cluster.epoch = 1;
  after.cluster.level = 4;
  after.members[3].enter(MemberPhase::lost, 5);
  add_control_events(*state_, after, 10, &log_);
  add_control_events(after, after, 20, &log_);
  EXPECT_THAT(messages(), ::testing::ElementsAre("n3 was force-removed from the cluster",
                                                 ::testing::HasSubstr("recovered"),
                                                 "the feature level changed from 0 to 4"));
}

}  // namespace
}  // namespace grey::kv
