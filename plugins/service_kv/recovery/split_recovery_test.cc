// Recovery during a split of group 1 into groups 2 and 3. Of five nodes, 1 and 2 survive.
#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "recovery/apply_step.h"
#include "recovery/known_splits.h"
#include "split/split_edits.h"

namespace grey::kv {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

struct SplitRecoveryTest : ::testing::Test {
  using enum SplitData;
  static constexpr uint64_t kSeal = 50;

  SplitRecoveryTest() {
    record.settings.shards = state.cluster.shards = 1;
    for (uint32_t node = 1; node <= 5; ++node) {
      state.members[node].number = node;
      state.members[node].node_id = "node-" + std::to_string(node);
      voters.push_back({node, node, ReplicaRole::voter});
    }
    state.groups.assign(2, {1, 6, voters, {}});
    unsplit = state;
    plan_split(&state, 1, 7, 0, 0, false);
    survey.started_ms = 100'000;
    survey.nodes[1].level = survey.nodes[2].level = kSplitLevel;
    for (const uint32_t group : {0, 1, 2, 3}) add_replica(group);
    replica(1).complete = true;
    replica(1).last_revision = kSeal - 1;
    publish();
  }

  // Only node 1 has replicas.
  void add_replica(uint32_t group) {
    SurveyedReplica& added = survey.nodes[1].replicas.emplace_back();
    added.group = group;
    added.id = added.node = 1;
    added.intact = added.eligible = added.configuration_committed = true;
    added.term = 2;
    added.last = {2, 10};
    added.age_ms = 1'000;
    added.configuration = voters;
  }
  SurveyedReplica& replica(uint32_t group) {
    return *std::ranges::find(survey.nodes[1].replicas, group, &SurveyedReplica::group);
  }
  void lose(uint32_t group) {
    std::erase_if(survey.nodes[1].replicas, [&](const auto& each) { return each.group == group; });
  }
  void complete(uint32_t child) {
    replica(child).complete = true;
    replica(child).parent_seal_revision = kSeal;
  }
  void commit() {
    commit_split(&state, {2, 0}, kSeal, 0);
    publish();
  }
  void publish() {
    for (auto& [number, node] : survey.nodes) {
      node.splits = surveyed_splits(state);
      node.epoch = state.cluster.epoch;
    }
  }
  std::shared_ptr<const Topology> topology() const {
    return make_topology(record, std::make_shared<ControlState>(state), 1, 0);
  }

  // Through the encodings. Returns the shards of the plan.
  std::map<uint32_t, SplitData> make_plan() {
    for (auto& [number, node] : survey.nodes) {
      SurveyReply reply;
      EXPECT_TRUE(decode_survey_reply(view_of(encode_survey_reply({1, node})), number, &reply));
      node = reply.node;
    }
    RecoveryPlan made;
    EXPECT_EQ(
        make_recovery_plan(*topology(), survey, {"node-3", "node-4", "node-5"}, &made).message, "");
    plan = plan_from_json(plan_to_json(made)).value_or(RecoveryPlan{});
    std::map<uint32_t, SplitData> shards;
    for (const PlannedGroup& each : plan.groups) shards[each.group] = each.data;
    shards.erase(kControlGroup);
    return shards;
  }

  ApplyStep advance(bool accept_empty = false) {
    ApplyStep step = next_apply_step(*topology(), survey, plan, accept_empty);
    for (const ForceOrder& order : step.orders[1].forces) {
      SurveyedReplica& source = replica(order.group);
      source.last = {order.term, source.last.index + 1};
      source.configuration = order.replicas;
      source.leader = 1;
      source.current = true;
      forced.push_back(order.group);
    }
    if (step.edit && step.edit(&state)) publish();
    for (uint32_t group = 1; group < state.groups.size(); ++group) {
      const auto& wanted = state.groups[group].replicas;
      if (wanted.size() != 1 || std::ranges::count(opened, group) != 0) continue;
      lose(group);
      add_replica(group);
      replica(group).id = wanted[0].replica_id;
      replica(group).configuration.clear();
      opened.push_back(group);
    }
    return step;
  }
  ApplyStep apply(bool accept_empty = false) {
    for (int round = 0; round < 10; ++round) {
      ApplyStep step = advance(accept_empty);
      if (step.blockers.empty()) return step;
    }
    ADD_FAILURE() << "the recovery has stalled";
    return {};
  }
  SplitPhase phase() const { return state.splits.at(2).phase; }

  GenesisRecord record;
  std::vector<ReplicaPlacement> voters;
  ControlState unsplit;
  ControlState state;
  Survey survey;
  RecoveryPlan plan;
  std::vector<uint32_t> forced;
  std::vector<uint32_t> opened;  // empty
};

TEST_F(SplitRecoveryTest, ACopyLosesNoMoreThanItsParentAndNeedsNoConsent) {
  lose(3);
  EXPECT_THAT(make_plan(), ElementsAre(Pair(1, own), Pair(2, unused), Pair(3, unused)));
  EXPECT_EQ(plan.groups[1].complete_until_ms, 99'000U);
  EXPECT_THAT(apply().skipped, ::testing::IsEmpty());
  EXPECT_THAT(forced, ::testing::UnorderedElementsAre(0, 1, 2, 3));
  EXPECT_EQ(phase(), SplitPhase::copying) << "the parent's leader abandons it";
}

TEST_F(SplitRecoveryTest, AChildWhoseLogTurnsOutCompleteIsCommittedBeforeItsParentIsForced) {
  make_plan();
  while (forced.size() < 3) ASSERT_FALSE(advance().blockers.empty());
  EXPECT_THAT(forced, ElementsAre(0, 2, 3));
  complete(2);
  advance();
  EXPECT_EQ(phase(), SplitPhase::committed);
  EXPECT_EQ(state.splits.at(2).seal_revision, kSeal);
  EXPECT_THAT(forced, ElementsAre(0, 2, 3));
  apply();
  EXPECT_THAT(forced, ElementsAre(0, 2, 3, 1)) << "it must reload group 3";
}

TEST_F(SplitRecoveryTest, AParentWhoseLogGoesBeyondTheSealDecidesByItself) {
  complete(2);
  complete(3);
  replica(1).last_revision = kSeal + 5;
  make_plan();
  apply();
  EXPECT_EQ(phase(), SplitPhase::copying);
  EXPECT_THAT(forced, ::testing::Contains(1));
}

TEST_F(SplitRecoveryTest, ALostChildOfASealedParentIsReloaded) {
  replica(1).sealed = true;
  complete(2);
  lose(3);
  EXPECT_THAT(make_plan(), ElementsAre(Pair(1, own), Pair(2, own), Pair(3, reloaded)));
  EXPECT_THAT(loss_report(plan), HasSubstr("later writes may be missing from shard 2"));
  EXPECT_THAT(apply().skipped, ::testing::IsEmpty());
  EXPECT_THAT(opened, ElementsAre(3));
}

TEST_F(SplitRecoveryTest, ReloadingOverADamagedReplicaNeedsConsent) {
  commit();
  complete(2);
  complete(3);
  replica(3).intact = false;
  EXPECT_EQ(make_plan().at(3), damaged);
  EXPECT_THAT(apply().skipped, ElementsAre(3));
  EXPECT_THAT(opened, ::testing::IsEmpty());
  EXPECT_EQ(phase(), SplitPhase::committed);
}

TEST_F(SplitRecoveryTest, ASealForAnUnknownSplitVoidsTheProofOfCompleteness) {
  state = unsplit;
  publish();
  replica(1).sealed = true;
  EXPECT_THAT(make_plan(), ElementsAre(Pair(1, own)));
  EXPECT_EQ(plan.groups[1].complete_until_ms, 0U);
}

TEST_F(SplitRecoveryTest, CompleteChildrenReplaceALostParent) {
  lose(1);
  complete(2);
  complete(3);
  EXPECT_EQ(make_plan().at(1), replaced);
  EXPECT_THAT(apply().skipped, ::testing::IsEmpty());
  EXPECT_EQ(phase(), SplitPhase::finished);
  EXPECT_THAT(opened, ::testing::IsEmpty());
}

TEST_F(SplitRecoveryTest, IncompleteChildrenReplaceALostParentOnlyWithConsent) {
  lose(1);
  complete(2);
  EXPECT_THAT(make_plan(), ElementsAre(Pair(1, incomplete), Pair(2, own), Pair(3, incomplete)));
  EXPECT_EQ(plan.groups[3].complete_until_ms, 0U);
  EXPECT_THAT(apply().skipped, ElementsAre(1));
  EXPECT_EQ(phase(), SplitPhase::committed);
  EXPECT_THAT(apply(true).skipped, ::testing::IsEmpty());
  EXPECT_EQ(phase(), SplitPhase::finished);
  EXPECT_THAT(opened, ::testing::IsEmpty());
}

TEST_F(SplitRecoveryTest, ARetiredParentIsDeletedUnlessAChildIsCorrupt) {
  commit();
  complete(2);
  complete(3);
  replica(3).corrupt = true;
  EXPECT_TRUE(make_plan().contains(1));
  replica(3).corrupt = false;
  EXPECT_THAT(make_plan(), ElementsAre(Pair(2, own), Pair(3, own)));
  apply();
  EXPECT_EQ(phase(), SplitPhase::finished);
  EXPECT_THAT(forced, ElementsAre(0, 2, 3));
}

TEST_F(SplitRecoveryTest, AnOlderControlGroupGetsTheSplitsOfAnotherSurvivor) {
  commit();
  finish_split(&state, 2, 0);
  complete(2);
  complete(3);
  survey.nodes[2].splits = surveyed_splits(state);
  survey.nodes[1].splits.clear();
  state = unsplit;
  EXPECT_THAT(make_plan(), ElementsAre(Pair(2, own), Pair(3, own)));
  apply();
  EXPECT_THAT(state.shard_map().live(), ElementsAre(2, 3));
  EXPECT_EQ(state.groups.size(), 4U);
  EXPECT_TRUE(state.groups[1].replicas.empty());
  EXPECT_GT(state.cluster.next_job, 7U);
}

TEST_F(SplitRecoveryTest, ThePlanRemembersACommitThatItsOnlyWitnessForgets) {
  const ControlState copying = state;
  commit();
  state = copying;
  survey.nodes[1].splits = surveyed_splits(state);
  make_plan();
  publish();
  apply();
  EXPECT_EQ(phase(), SplitPhase::committed);
}

TEST_F(SplitRecoveryTest, ASplitThatOnlyTheControlLogHadIsAbandoned) {
  const ControlState copying = state;
  state = unsplit;
  publish();
  lose(2);
  lose(3);
  make_plan();
  advance();
  state = copying;
  publish();
  EXPECT_EQ(apply().objection.message, "");
  EXPECT_EQ(phase(), SplitPhase::abandoned);
  EXPECT_THAT(forced, ElementsAre(0, 1));
}

TEST_F(SplitRecoveryTest, ACommitInTheControlLogKeepsThePlanButAFinishDoesNot) {
  make_plan();
  advance();
  commit();
  EXPECT_EQ(advance().objection.message, "");
  finish_split(&state, 2, 0);
  publish();
  EXPECT_THAT(advance().objection.message, HasSubstr("the split of shard 0 has finished"));
}

TEST_F(SplitRecoveryTest, ContradictingSplitsAreRefused) {
  survey.nodes[2].splits[0].split.epoch = 9;
  EXPECT_THAT(
      make_recovery_plan(*topology(), survey, {"node-3", "node-4", "node-5"}, &plan).message,
      HasSubstr("node-2 knows a split that does not fit"));
}

}  // namespace
}  // namespace grey::kv
