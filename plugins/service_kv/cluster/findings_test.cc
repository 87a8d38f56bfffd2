#include "cluster/findings.h"

#include <gmock/gmock.h>

#include "cluster/problem_history.h"
#include "cluster/replica_problems.h"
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

TEST(FindingsTest, TheStateDependsOnIdsAndIsCautiousWithoutThem) {
  ClusterView view;
  view.topology = std::make_shared<Topology>();
  GroupReport leader;
  const GroupSummary group{.leader = &leader, .voters = 1, .good_voters = 1, .writable = true};
  leader.problem = "any text";
  EXPECT_EQ(state_of(view, {group}), ClusterState::degraded);
  leader.problem_ids = {"replicas.impaired"};
  EXPECT_EQ(state_of(view, {group}), ClusterState::healthy);
  leader.problem_ids.emplace_back("transactions.stuck_locks");
  EXPECT_EQ(state_of(view, {group}), ClusterState::degraded);
}

TEST(FindingsTest, NoticesAreClassifiedByTopic) {
  EXPECT_EQ(problem_with_topic("peers.relay.12"), ProblemCode::relayed);
  EXPECT_EQ(problem_with_topic("restart"), ProblemCode::restart_pending);
  EXPECT_EQ(problem_with_topic("restarter.failed"), ProblemCode::node_other);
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
