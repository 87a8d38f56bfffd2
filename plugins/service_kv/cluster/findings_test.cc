#include "cluster/findings.h"

#include <gmock/gmock.h>

#include "cluster/problem_history.h"
#include "cluster/replica_problems.h"
#include "cluster/stop_safety.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

TEST_F(ServiceTest, AnotherNodesProblemArrivesWithItsIdAndAllShards) {
  make(3);
  servers[1]->consensus->problem = "any text";
  const auto findings = document(1, "cluster/status").document.at("findings").as_array();
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings[0].at("id"), "replicas.impaired");
  EXPECT_EQ(findings[0].at("run_on"), "node-2");
  EXPECT_EQ(boost::json::serialize(findings[0].at("shards")), "[0,1,2,3,4,5,6,7]");
  EXPECT_EQ(findings[0].at("control_group"), true);
}

TEST(FindingsTest, ProblemIdsFitIntoAReportThatIsFullOfNotices) {
  NodeReport sent;
  sent.notices.resize(65);
  sent.groups.resize(2);
  sent.groups[1].problem = "any text";
  sent.groups[1].problem_ids = {"transactions.stuck_locks", "something.new"};
  std::vector<uint8_t> bytes;
  encode_report(sent, &bytes);
  NodeReport received;
  ASSERT_TRUE(decode_report({bytes.data(), bytes.size()}, &received));
  EXPECT_TRUE(received.groups[0].problem_ids.empty());
  EXPECT_THAT(problem_codes(received.groups[1]),
              ::testing::ElementsAre(ProblemCode::stuck_locks, ProblemCode::unclassified));
}

// One node, on which shard 0 (group 1) is split into groups 2 and 3.
ClusterView view_of_split(SplitPhase phase, uint32_t troubled_group, const char* problem_id) {
  auto control = std::make_shared<ControlState>();
  control->cluster.shards = control->cluster.replication_factor = 1;
  control->groups.resize(4);
  control->splits[2] = {.parent = 1, .boundary = 8192, .phase = phase};
  ClusterView view;
  view.topology = make_topology({}, control, 1, 1);
  view.reports[1].number = 1;
  for (uint32_t group = 0; group < 4; ++group) {
    GroupReport& report = view.reports[1].groups.emplace_back();
    report.group = group;
    report.role = GroupRole::leader;
    report.quorum_reachable = report.installed = true;
    report.replicas = {{1, 1, ReplicaRole::voter, ReplicaProgress::replicate, true, 0}};
  }
  view.reports[1].groups[troubled_group].problem = "any text";
  view.reports[1].groups[troubled_group].problem_ids = {problem_id};
  return view;
}

TEST(FindingsTest, AShardThatWaitsForItsSplitIsNotHealthy) {
  const ClusterView sealed = view_of_split(SplitPhase::copying, 1, "splits.stalled");
  EXPECT_EQ(state_of(sealed, {summarize(sealed, 1)}), ClusterState::read_only);
  EXPECT_FALSE(all_shards_have_quorum({summarize(sealed, 1)}));
  EXPECT_EQ(find_problems(sealed).at(0).code, ProblemCode::split_stalled);
  const ClusterView incomplete = view_of_split(SplitPhase::committed, 3, "splits.stalled");
  EXPECT_EQ(state_of(incomplete, {summarize(incomplete, 3)}), ClusterState::unavailable);
}

TEST(FindingsTest, OnlyFaultsCountInGroupsThatDoNotServe) {
  const auto count = [](SplitPhase phase, uint32_t group, const char* problem_id) {
    return find_problems(view_of_split(phase, group, problem_id)).size();
  };
  EXPECT_EQ(count(SplitPhase::copying, 2, "replicas.rebuilding"), 0U);
  EXPECT_EQ(count(SplitPhase::copying, 2, "replicas.corrupt"), 1U);
  EXPECT_EQ(count(SplitPhase::committed, 1, "splits.stalled"), 0U);
  EXPECT_EQ(count(SplitPhase::committed, 1, "replicas.corrupt"), 1U);
  EXPECT_EQ(count(SplitPhase::finished, 1, "replicas.corrupt"), 0U);
}

TEST(FindingsTest, TheStateDependsOnIdsAndIsCautiousWithoutThem) {
  ClusterView view;
  auto topology = std::make_shared<Topology>();
  topology->control = std::make_shared<ControlState>();
  view.topology = topology;
  GroupReport leader;
  const GroupSummary group{.leader = &leader, .voters = 1, .good_voters = 1, .writable = true};
  leader.problem = "any text";
  EXPECT_EQ(state_of(view, {group}), ClusterState::degraded);
  leader.problem_ids = {"replicas.impaired"};
  EXPECT_EQ(state_of(view, {group}), ClusterState::healthy);
  leader.problem_ids.emplace_back("transactions.stuck_locks");
  EXPECT_EQ(state_of(view, {group}), ClusterState::degraded);
}

// Node 1 leads the control group and one shard, and every node votes in both.
ClusterView view_of_voters(uint32_t count) {
  auto control = std::make_shared<ControlState>();
  control->cluster.shards = 1;
  control->cluster.replication_factor = count;
  control->groups.resize(2);
  ClusterView view;
  view.topology = make_topology({}, control, 1, 1);
  for (uint32_t node = 1; node <= count; ++node) {
    view.reports[node].number = node;
    for (uint32_t group = 0; group < 2; ++group) {
      GroupReport& report = view.reports[node].groups.emplace_back();
      report.group = group;
      report.role = node == 1 ? GroupRole::leader : GroupRole::follower;
      report.quorum_reachable = report.installed = true;
      view.reports[1].groups[group].replicas.push_back(
          {node, node, ReplicaRole::voter, ReplicaProgress::replicate, true, 0});
    }
  }
  return view;
}

std::string needed_nodes(ClusterView view) {
  add_stop_warnings(&view);
  std::string numbers;
  for (const auto& [node, warning] : view.stop_warnings) numbers += std::to_string(node);
  return numbers;
}

TEST(FindingsTest, ANodeMustKeepRunningIfTheOthersAreNoQuorum) {
  EXPECT_EQ(needed_nodes(view_of_voters(2)), "12");
  ClusterView view = view_of_voters(5);
  view.reports.erase(5);
  EXPECT_EQ(needed_nodes(view), "");
  view.reports[4].groups[1].no_space = true;
  EXPECT_EQ(needed_nodes(view), "123");
  view = view_of_voters(3);
  view.reports[3].groups[1].role = GroupRole::failed;
  EXPECT_EQ(needed_nodes(view), "12") << "the failed node may be stopped for its repair";
  view = view_of_voters(3);
  view.reports[1].groups[1].replicas[1].role = ReplicaRole::outgoing;
  EXPECT_EQ(needed_nodes(view), "13");
}

TEST(FindingsTest, ARelayOrTheSourceOfARolledBackNodeMustKeepRunning) {
  for (const ProblemCode code : {ProblemCode::relayed, ProblemCode::rolled_back}) {
    ClusterView view = view_of_voters(5);
    view.reports[2].groups[1].installed = false;
    view.problems = {{code, "any text", {2}, {1}}};
    EXPECT_EQ(needed_nodes(view), "1345");
  }
}

TEST(FindingsTest, NoKindOfProblemHasACommandThatStopsANeededNode) {
  ClusterView view = view_of_voters(2);
  for (int code = 0; code < static_cast<int>(ProblemCode::count); ++code) {
    view.problems.push_back({static_cast<ProblemCode>(code), "any text", {1}});
  }
  add_stop_warnings(&view);
  for (const boost::json::value& finding : problem_findings(view)) {
    EXPECT_THAT(finding.at("command").as_string().c_str(),
                ::testing::Not(::testing::ContainsRegex("restart|stop|repair|remove|replace")));
  }
}

TEST(FindingsTest, NoticesAreClassifiedByTopic) {
  EXPECT_EQ(problem_with_topic("peers.relay.12"), ProblemCode::relayed);
  EXPECT_EQ(problem_with_topic("restart"), ProblemCode::restart_pending);
  EXPECT_EQ(problem_with_topic("restarter.failed"), ProblemCode::node_other);
  EXPECT_EQ(problem_with_topic("encryption.keys"), ProblemCode::keys_unavailable);
}

TEST(FindingsTest, SinceLastsAsLongAsTheProblemIsObserved) {
  ProblemHistory history;
  const auto since = [&](const std::set<uint32_t>& nodes, uint64_t now_ms) {
    std::vector<Problem> problems{{ProblemCode::no_response, std::to_string(now_ms), nodes}};
    history.stamp(&problems, now_ms);
    return problems[0].since_ms;
  };
  history.link_lost(1, 5);
  EXPECT_EQ(since({1}, 10), 5U);
  EXPECT_EQ(since({1, 2}, 20), 5U);
  history.link_restored(1);
  EXPECT_EQ(since({1, 2}, 30), 20U);
  EXPECT_EQ(since({1}, 40), 30U);
  EXPECT_EQ(since({2}, 50), 50U);
  EXPECT_EQ(since({2}, 51 + kMaxProblemGapMs), 51 + kMaxProblemGapMs);
}

}  // namespace
}  // namespace grey::kv
