#include "control/control_group.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "control/what_if.h"
#include "testing/placed_cluster.h"

namespace grey::kv {
namespace {

// "1 2 3 +4" for voters 1 to 3 and learner 4.
std::string seats(const PlacedCluster& cluster) {
  std::string text;
  for (const Seat& seat : control_group_seats(cluster.state, cluster.seen)) {
    text += (text.empty() ? "" : " ") + std::string(seat.role == ReplicaRole::learner ? "+" : "") +
            std::to_string(seat.node);
  }
  return text;
}

TEST(ControlGroupTest, AnOddNumberVotesButOfTwoBoth) {
  const uint32_t expected[] = {0, 1, 2, 3, 3, 5, 5, 7, 7, 7};
  for (uint32_t members = 0; members < 10; ++members) {
    EXPECT_EQ(control_voters(members), expected[members]) << members;
  }
}

TEST(ControlGroupTest, GrowsWithItsMembers) {
  PlacedCluster cluster(1, 1, 1);
  EXPECT_EQ(seats(cluster), "1");
  cluster.add();
  EXPECT_EQ(seats(cluster), "1 2");
  cluster.add();
  cluster.look();
  cluster.add();
  EXPECT_EQ(seats(cluster), "1 2 3 +4");
  cluster.add();
  EXPECT_EQ(seats(cluster), "1 2 3 4 5");
  cluster.member(5).state = MemberPhase::joining;
  EXPECT_EQ(seats(cluster), "1 2 3 +4 +5") << "it does not know the cluster yet";
}

TEST(ControlGroupTest, WhoLeavesLosesItsVoteFirst) {
  PlacedCluster cluster(3, 1, 3);
  cluster.add();
  cluster.look();
  cluster.member(2).state = MemberPhase::draining;
  EXPECT_EQ(seats(cluster), "1 3 4 +2") << "it reads of its removal as a learner";
  cluster.member(2).state = MemberPhase::removed;
  EXPECT_EQ(seats(cluster), "1 3 4");
}

TEST(ControlGroupTest, WhoLeavesVotesOnWhileItHoldsShardsAndNobodyElseCan) {
  PlacedCluster cluster(3, 1, 3);
  cluster.look();
  cluster.member(2).state = MemberPhase::draining;
  EXPECT_EQ(seats(cluster), "1 3 2");
  cluster.add();
  EXPECT_EQ(seats(cluster), "1 3 4 +2");
}

// Of two votes none may fail: where a third member is merely away, its return is waited for.
TEST(ControlGroupTest, WhoLeavesIsTheThirdVoteUntilAnotherOneIsBack) {
  PlacedCluster cluster(4, 1, 2);
  cluster.state.groups[kControlGroup].replicas[3].role = ReplicaRole::learner;
  cluster.look();
  cluster.member(3).state = MemberPhase::draining;
  cluster.seen.nodes[4].reachable = false;
  EXPECT_EQ(seats(cluster), "1 2 3 +4");
  cluster.seen.nodes[4].reachable = true;
  EXPECT_EQ(seats(cluster), "1 2 4 +3");
  cluster.seen.nodes[4].reachable = false;
  cluster.member(4).state = MemberPhase::lost;
  EXPECT_EQ(seats(cluster), "1 2 +3");
}

TEST(ControlGroupTest, WhoIsMerelyAwayKeepsItsVote) {
  PlacedCluster cluster(3, 1, 3);
  cluster.add();
  cluster.seen.nodes[2].reachable = false;
  EXPECT_EQ(seats(cluster), "1 2 3 +4");
  cluster.add();
  cluster.seen.nodes[5].reachable = false;
  EXPECT_EQ(seats(cluster), "1 2 3 +4 +5") << "a fifth that is away would have to be waited for";
  cluster.member(3).state = MemberPhase::lost;
  EXPECT_EQ(seats(cluster), "1 2 4 +5");
}

TEST(ControlGroupTest, VotersStandInDifferentZones) {
  PlacedCluster cluster(6, 1, 3);
  cluster.state.groups[kControlGroup].replicas.resize(3);
  for (const uint32_t west : {1, 2, 3, 4}) cluster.member(west).zone = "west";
  cluster.member(5).zone = "east";
  cluster.member(6).zone = "north";
  for (const uint32_t number : {4u, 6u}) cluster.member(number).state = MemberPhase::joining;
  EXPECT_EQ(seats(cluster), "1 2 5 +4 +3 +6");
  cluster.member(6).state = MemberPhase::active;
  cluster.member(2).state = MemberPhase::draining;
  EXPECT_EQ(seats(cluster), "1 6 5 +2 +4 +3");
}

// One node for each letter, which names its zone.
PlacedCluster placed_in_zones(const std::string& zones, uint32_t factor = 3) {
  PlacedCluster cluster(static_cast<uint32_t>(zones.size()), 6, factor);
  for (auto& [number, member] : cluster.state.members) member.zone = zones.substr(number - 1, 1);
  for (auto& [number, node] : cluster.seen.nodes) node.highest_level = 4;
  return cluster;
}

PlacedCluster settled_in_zones(const std::string& zones, uint32_t factor = 3) {
  PlacedCluster cluster = placed_in_zones(zones, factor);
  cluster.settle();
  return cluster;
}

// The zones whose loss would stop a group.
std::string critical_zones(const PlacedCluster& cluster) {
  std::string zones;
  for (const ZoneOutlook& zone : zone_outlooks(cluster.state, cluster.seen)) {
    if (zone.loss.stopped != 0) zones += zone.zone;
  }
  return zones;
}

TEST(ControlGroupTest, SurvivesAnyOfThreeOrMoreZonesOfAnySize) {
  for (size_t sizes = 0; sizes < 8 * 4 * 3 * 2; ++sizes) {
    const std::string zones = std::string(1 + sizes % 8, 'a') +
                              std::string(1 + sizes / 8 % 4, 'b') +
                              std::string(1 + sizes / 32 % 3, 'c') + std::string(sizes / 96, 'd');
    EXPECT_EQ(critical_zones(settled_in_zones(zones)), "") << zones;
  }
}

TEST(ControlGroupTest, HasAsManyVotersAsTheZonesAllow) {
  for (const auto& [zones, learners] : std::map<std::string, int>{
           {"aaabc", 2}, {"aabbc", 0}, {"aaaabbc", 2}, {"aaabbbc", 0}, {"aaaab", 0}}) {
    EXPECT_EQ(std::ranges::count(seats(settled_in_zones(zones)), '+'), learners) << zones;
  }
}

TEST(ControlGroupTest, ToleratesAsManyFailuresAsAShard) {
  EXPECT_EQ(seats(settled_in_zones("aaabc", 5)), "1 2 3 4 5");
}

TEST(ControlGroupTest, KeepsItsVotersUntilNoOlderReleaseCanLead) {
  PlacedCluster cluster = placed_in_zones("aaabc");
  cluster.seen.nodes[1].highest_level = 3;
  EXPECT_EQ(seats(cluster), "1 2 3 4 5");
  cluster.seen.nodes[1].highest_level = 4;
  EXPECT_EQ(std::ranges::count(seats(cluster), '+'), 2);
}

TEST(ControlGroupTest, ShardsThatCannotReachTheThirdZoneAreBlocked) {
  PlacedCluster cluster = placed_in_zones("aaabc");
  const uint64_t free = std::exchange(cluster.seen.nodes[5].disk_free, 1);
  cluster.settle();
  EXPECT_FALSE(cluster.look().blockers.empty());
  cluster.seen.nodes[5].disk_free = free;
  cluster.settle();
  EXPECT_TRUE(cluster.look().blockers.empty());
}

TEST(ControlGroupTest, AZoneOutageChangesNoVote) {
  PlacedCluster cluster = settled_in_zones("aaaaabc");
  const std::string before = seats(cluster);
  cluster.seen.nodes[6].reachable = false;
  EXPECT_EQ(seats(cluster), before);
}

TEST(ControlGroupTest, SurvivesAZoneWhileAMemberDrains) {
  for (const char* zones : {"aabbc", "aaabc"}) {
    for (uint32_t leaving = 1; leaving <= 5; ++leaving) {
      PlacedCluster cluster = settled_in_zones(zones);
      cluster.member(leaving).state = MemberPhase::draining;
      cluster.look();
      cluster.arrive(0);
      EXPECT_EQ(critical_zones(cluster), "") << zones << leaving;
      cluster.arrive();
      cluster.settle();
      EXPECT_TRUE(holds_nothing(cluster.state, cluster.seen, leaving)) << zones << leaving;
    }
  }
}

TEST(ControlGroupTest, FiveReplicasSurviveAZoneToo) {
  for (const char* zones : {"aaabbc", "aaaaabbcc", "aaabbbccc"}) {
    EXPECT_EQ(critical_zones(settled_in_zones(zones, 5)), "") << zones;
  }
}

}  // namespace
}  // namespace grey::kv
