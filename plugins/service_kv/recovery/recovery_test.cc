// Planning and applying, on surveys of a five-node cluster that has lost nodes 3, 4 and 5.
#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "layout/recovery_reports.h"
#include "layout/superseded_replicas.h"
#include "recovery/apply_step.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

using ::testing::HasSubstr;

struct RecoveryTest : ::testing::Test {
  RecoveryTest() {
    record.settings.shards = state.cluster.shards = 1;
    std::vector<ReplicaPlacement> voters;
    for (uint32_t node = 1; node <= 5; ++node) {
      state.members[node].number = node;
      state.members[node].node_id = "node-" + std::to_string(node);
      voters.push_back({node, node, ReplicaRole::voter});
    }
    state.groups.assign(2, {1, 6, voters, {}});
    survey.started_ms = 100'000;
    for (const uint32_t node : {1, 2}) {
      survey.nodes[node].level = kRecoveryLevel;
      for (const uint32_t group : {0, 1}) {
        SurveyedReplica& replica = survey.nodes[node].replicas.emplace_back();
        replica.group = group;
        replica.id = replica.node = node;
        replica.intact = replica.eligible = replica.configuration_committed = true;
        replica.term = 2;
        replica.last = {2, 10};
        replica.commit_index = 10;
        replica.configuration = voters;
      }
    }
  }

  SurveyedReplica& shard_on(uint32_t node) { return survey.nodes[node].replicas[1]; }
  std::shared_ptr<const Topology> topology() const {
    return make_topology(record, std::make_shared<ControlState>(state), 1, 0);
  }
  std::string make_plan() {
    plan = {};
    return make_recovery_plan(*topology(), survey, lost, &plan).message;
  }
  ApplyStep step() { return next_apply_step(*topology(), survey, plan, false); }
  void carry_out(const RecoveryOrders& orders) {
    for (const auto& [node, each] : orders) {
      const std::vector<ForceOrder>& list = each.forces;
      SurveyedReplica& replica = survey.nodes[node].replicas[list.at(0).group];
      replica.last = {list[0].term, replica.last.index + 1};
      replica.configuration = list[0].replicas;
      replica.leader = node;
    }
  }
  void recover_control_group() {
    ASSERT_EQ(make_plan(), "");
    carry_out(step().orders);
    ASSERT_TRUE(step().edit(&state));
    for (auto& [number, node] : survey.nodes) node.epoch = plan.epoch;
  }

  GenesisRecord record;
  ControlState state;
  Survey survey;
  std::vector<std::string> lost{"node-3", "node-4", "node-5"};
  RecoveryPlan plan;
};

TEST_F(RecoveryTest, ChoosesTheLatestTermAndReportsWhatIsMissing) {
  shard_on(2).last = {3, 8};
  shard_on(2).age_ms = 4'000;
  shard_on(1).heard_commit_index = 12;
  ASSERT_EQ(make_plan(), "");
  EXPECT_EQ(plan.groups[1].source, "node-2");
  EXPECT_EQ(plan.groups[1].complete_until_ms, 96'000u);
  EXPECT_EQ(plan.groups[1].missing_entries, 4u);
  EXPECT_EQ(plan.groups[0].complete_until_ms, 0u);
}

TEST_F(RecoveryTest, ACorruptReplicaIsTheSourceOnlyIfItsLogIsLonger) {
  shard_on(1).corrupt = true;
  ASSERT_EQ(make_plan(), "");
  EXPECT_EQ(plan.groups[1].source, "node-2");
  ++shard_on(1).last.index;
  ASSERT_EQ(make_plan(), "");
  EXPECT_EQ(plan.groups[1].source, "node-1");
  shard_on(1).retired = 5;
  std::erase_if(shard_on(1).configuration, [](const auto& each) { return each.replica_id == 2; });
  ASSERT_EQ(make_plan(), "");
  EXPECT_EQ(plan.groups[1].source, "node-2") << "the only intact replica would be discarded";
}

TEST_F(RecoveryTest, ALeavingSurvivorStaysIfItsReplicasAreNeeded) {
  state.cluster.replication_factor = 3;
  state.members[1].state = MemberPhase::active;
  state.members[2].state = MemberPhase::draining;
  recover_control_group();
  EXPECT_EQ(state.members[2].state, MemberPhase::active);
}

TEST_F(RecoveryTest, AQuorumNeedsBothHalvesOfAJointConfiguration) {
  using enum ReplicaRole;
  const auto groups_planned_for = [this](const std::vector<ReplicaPlacement>& configuration) {
    shard_on(1).configuration = shard_on(2).configuration = configuration;
    make_plan();
    return plan.groups.size();
  };
  EXPECT_EQ(groups_planned_for({{1, 1, voter}, {2, 2, voter}, {3, 3, voter}}), 1u);
  EXPECT_EQ(groups_planned_for({{1, 1, voter}, {2, 2, learner}, {3, 3, voter}}), 2u);
  EXPECT_EQ(groups_planned_for({{1, 1, voter}, {2, 2, incoming}, {3, 3, outgoing}}), 2u);
}

TEST_F(RecoveryTest, RefusesWhileAnythingIsUncertain) {
  shard_on(2).leader = 3;
  EXPECT_THAT(make_plan(), HasSubstr("shard 0 still has a leader"));
  survey.nodes[2].level = 2;
  EXPECT_THAT(make_plan(), HasSubstr("--consistency stale"));
  survey.nodes[2].linked = {4};
  EXPECT_THAT(make_plan(), HasSubstr("node-4 is named as lost but is reachable"));
  survey.nodes.erase(2);
  EXPECT_THAT(make_plan(), HasSubstr("node-2 does not respond"));
}

TEST_F(RecoveryTest, AChangeInAnyLogStopsThePlanBeforeItsFirstStep) {
  ASSERT_EQ(make_plan(), "");
  ++shard_on(2).last.index;
  EXPECT_THAT(step().objection.message, HasSubstr("outdated"));
  EXPECT_TRUE(step().orders.empty());
}

TEST_F(RecoveryTest, ANodeWithAnOutdatedMemberListAppliesNothing) {
  ASSERT_EQ(make_plan(), "");
  shard_on(2).configuration.push_back({6, 6, ReplicaRole::learner});
  EXPECT_THAT(step().objection.message, HasSubstr("which this node does not know"));
  survey.nodes[2].linked = {6};
  EXPECT_THAT(step().objection.message, HasSubstr("run the command on node-2"));
  survey.nodes[1].linked = {6};
  EXPECT_THAT(step().objection.message, HasSubstr("run the command on member #6"));
}

TEST_F(RecoveryTest, AMemberThatNoSurvivorKnowsIsDeclaredLostByItsNumber) {
  state.cluster.next_number = 6;
  shard_on(2).configuration.push_back({6, 6, ReplicaRole::voter});
  EXPECT_THAT(make_plan(), HasSubstr("add #6 to --lost"));
  lost.emplace_back("#7");
  EXPECT_THAT(make_plan(), HasSubstr("no member named #7"));
  lost.back() = "#6";
  survey.nodes[2].linked = {6};
  EXPECT_THAT(make_plan(), HasSubstr("#6 is named as lost but is reachable"));
  survey.nodes[2].linked = {};
  recover_control_group();
  EXPECT_EQ(state.cluster.next_number, 7u);
  const RecoveryOrders orders = step().orders;
  ASSERT_EQ(orders.size(), 1u);
  EXPECT_EQ(orders.begin()->second.forces.at(0).retired, 6u);
}

TEST_F(RecoveryTest, ReportsTheKeptEntriesThatNoSurvivorKnowsToBeCommitted) {
  ASSERT_EQ(make_plan(), "");
  EXPECT_THAT(plan.warnings, ::testing::IsEmpty());
  shard_on(1).last.index = 15;
  shard_on(2).last.index = shard_on(2).commit_index = 12;
  // A later leader may have committed other entries at these indexes.
  shard_on(2).heard_commit_index = 15;
  ASSERT_EQ(make_plan(), "");
  EXPECT_EQ(plan_from_json(plan_to_json(plan))->groups[1].unconfirmed_entries, 3u);
  EXPECT_THAT(plan.warnings, ::testing::ElementsAre(HasSubstr("entries of shard 0 are not known")));
}

TEST_F(RecoveryTest, ASurvivorWhoseControlStateLacksItsOwnAdmissionRefuses) {
  survey.nodes.erase(2);
  lost.emplace_back("node-2");
  state.members.erase(1);
  EXPECT_THAT(make_plan(), HasSubstr("has not finished joining"));
}

TEST_F(RecoveryTest, ShardsAreForcedOnceAndOnlyAfterAllSurvivorsRejectTheLostNodes) {
  shard_on(2).retired = 9;
  recover_control_group();
  EXPECT_EQ(state.members[3].state, MemberPhase::lost);
  EXPECT_EQ(state.groups[1].next_replica_id, 10u);
  survey.nodes[2].epoch = 0;
  EXPECT_TRUE(step().orders.empty());
  survey.nodes[2].epoch = plan.epoch;
  EXPECT_EQ(step().orders.at(1).forces.at(0).replicas.size(), 2u);
  carry_out(step().orders);
  const ApplyStep last = step();
  EXPECT_TRUE(!last.objection && !last.edit && last.orders.empty() && last.blockers.empty());
}

TEST_F(RecoveryTest, OnlyGroupsInThePlanCountAsRecovered) {
  shard_on(1).configuration.resize(3);  // keeps its quorum
  shard_on(2).configuration.resize(3);
  recover_control_group();
  EXPECT_TRUE(recovered_since(state, 0, 0));
  EXPECT_FALSE(recovered_since(state, 0, plan.epoch));
  EXPECT_FALSE(recovered_since(state, 1, 0));
}

TEST_F(RecoveryTest, ADamagedReplicaNeitherLeadsNorFollows) {
  shard_on(1).intact = false;
  shard_on(1).last.index = 20;
  recover_control_group();
  EXPECT_EQ(step().orders.at(2).forces.at(0).replicas.size(), 1u);
}

TEST_F(RecoveryTest, AShardIsForcedOnlyAfterAFailedReplicasNodeHasStoredItsDiscarding) {
  for (auto& [number, node] : survey.nodes) node.level = kDurableDiscardLevel;
  shard_on(1).intact = false;
  shard_on(1).problem = "the log has failed";
  recover_control_group();
  ASSERT_TRUE(step().edit(&state));
  EXPECT_TRUE(step().orders.empty());
  EXPECT_THAT(step().blockers, ::testing::Contains(HasSubstr("node-1 has not yet stored")));

  shard_on(1).durable_lowest_id = lowest_valid_replica(state, 1, 1);
  SurveyReply reply;
  ASSERT_TRUE(decode_survey_reply(view_of(encode_survey_reply({1, survey.nodes[1]})), 1, &reply));
  survey.nodes[1] = reply.node;
  EXPECT_EQ(step().orders.count(2), 1U);
}

TEST_F(RecoveryTest, WarnsBeforeRecreatingAShardOverADiscardedReplica) {
  state.cluster.epoch = 1;
  state.others[superseded_key(1, 1)] = "6 1";
  shard_on(1).intact = shard_on(2).intact = false;
  ASSERT_EQ(make_plan(), "");
  EXPECT_THAT(plan.warnings, ::testing::ElementsAre(HasSubstr("node-1: an earlier recovery")));
}

TEST_F(RecoveryTest, WarnsIfNewRevisionsWouldDeriveFromAFutureTime) {
  state.cluster.level = kRevisionFloorLevel;
  shard_on(1).last_entry_ms = survey.started_ms + 1'000;
  ASSERT_EQ(make_plan(), "");
  EXPECT_THAT(plan.warnings, ::testing::IsEmpty());
  shard_on(1).last_entry_ms = survey.started_ms + 3'600'000;
  ASSERT_EQ(make_plan(), "");
  EXPECT_THAT(plan.warnings, ::testing::ElementsAre(HasSubstr("--min-revision")));
}

TEST_F(RecoveryTest, AReplicaThatMayHaveAppliedOtherEntriesIsRebuilt) {
  shard_on(1).last = {3, 10};
  shard_on(1).commit_index = 9;
  shard_on(2).term = 4;
  recover_control_group();
  EXPECT_EQ(step().orders.at(1).forces.at(0).replicas.size(), 1u);
}

TEST_F(RecoveryTest, ARecreatedShardOfARestoredClusterGetsHigherRevisions) {
  record.settings.restored.begin_index = 3 * kRevisionsPerEpoch + 7;
  shard_on(1).intact = shard_on(2).intact = false;
  ASSERT_EQ(make_plan(), "");
  EXPECT_GT(revision_at(first_term_of(plan.epoch), 1), record.settings.restored.begin_index);
}

TEST_F(RecoveryTest, AnEditedPlanIsRejected) {
  ASSERT_EQ(make_plan(), "");
  boost::json::value document = plan_to_json(plan);
  EXPECT_TRUE(plan_from_json(document));
  document.at("groups").at(1).at("source") = "node-2";
  EXPECT_FALSE(plan_from_json(document));
}

}  // namespace
}  // namespace grey::kv
