#include "cluster/stop_safety.h"

#include <algorithm>
#include <set>

#include "cluster/document_values.h"
#include "cluster/observe.h"

namespace grey::kv {
namespace {

// In order of precedence.
enum class StopRisk { cannot_start, quorum, rollback, relay, no_redundancy };

const char* stop_risk_text(StopRisk risk) {
  switch (risk) {
    case StopRisk::cannot_start:
      return "it could not start again. First correct its configuration, certificates or keys";
    case StopRisk::quorum:
      return "a quorum depends on it. First bring the other nodes and replicas back, or, if that "
             "is impossible, plan for downtime";
    case StopRisk::rollback:
      return "acknowledged writes could be lost. First let the rolled-back node catch up";
    case StopRisk::relay:
      return "it may be relaying between other members. First restore their direct link";
    case StopRisk::no_redundancy:
      break;
  }
  return "the cluster has no fault tolerance. First add replicas, or plan for downtime";
}

class StopRiskFinder {
 public:
  explicit StopRiskFinder(const ClusterView& view) : view_(view) {}

  std::map<uint32_t, StopRisk> find() {
    // Such a node sees no leaders until it is restarted, and no quorum can include it.
    const bool is_outdated =
        std::ranges::count(view_.problems, ProblemCode::members_outdated, &Problem::code) != 0;
    for (const uint32_t number : serving_groups(view_)) {
      const GroupSummary group = summarize(view_, number);
      if (!group.leader) {
        if (!is_outdated) add_survivors(number);
        continue;
      }
      // While the voters change, the old and the new ones each need a quorum.
      add_needed_voters(group, ReplicaRole::incoming);
      add_needed_voters(group, ReplicaRole::outgoing);
    }
    for (const Problem& problem : view_.problems) {
      if (problem.code == ProblemCode::rolled_back && is_catching_up(problem)) {
        add_others(problem, StopRisk::rollback);
      }
      if (problem.code == ProblemCode::relayed) add_others(problem, StopRisk::relay);
    }
    for (const auto& [number, node] : view_.reports) {
      if (std::ranges::any_of(node.notices, prevents_start)) add(number, StopRisk::cannot_start);
    }
    return risks_;
  }

 private:
  static bool prevents_start(const NodeNotice& notice) {
    return notice.kind == NoticeKind::problem &&
           (notice.topic == "config.reload" || notice.topic == "tls.reload" ||
            notice.topic == "encryption.keys");
  }

  // A rollback is still reported for a while after the node has caught up.
  bool is_catching_up(const Problem& problem) const {
    return std::ranges::any_of(serving_groups(view_), [&](uint32_t number) {
      const GroupSummary group = summarize(view_, number);
      return problem.groups.contains(number) &&
             (group.rebuilding || group.good_voters < group.voters);
    });
  }

  void add(uint32_t node, StopRisk risk) {
    StopRisk& worst = risks_.try_emplace(node, risk).first->second;
    worst = std::min(worst, risk);
  }

  void add_others(const Problem& problem, StopRisk risk) {
    for (const auto& [number, node] : view_.reports) {
      if (!problem.nodes.contains(number)) add(number, risk);
    }
  }

  // The group may have a quorum that this node cannot see, or be electing a leader.
  void add_survivors(uint32_t group) {
    for (const ReplicaPlacement& replica : view_.topology->placement(group)) {
      const GroupReport* report = report_of(view_, replica.node_number, group);
      if (replica.role != ReplicaRole::learner && report && report->role != GroupRole::failed) {
        add(replica.node_number, StopRisk::quorum);
      }
    }
  }

  void add_needed_voters(const GroupSummary& group, ReplicaRole excluded) {
    size_t voters = 0;
    std::set<uint32_t> active;
    std::set<uint32_t> dependable;
    for (const ReplicaReport& replica : group.leader->replicas) {
      if (replica.role == ReplicaRole::learner || replica.role == excluded) continue;
      ++voters;
      const GroupReport* report = report_of(view_, replica.node, group.group);
      if (report && report->role == GroupRole::failed) continue;
      const bool leads = replica.node == group.leader_number;
      if (leads || replica.recently_active) active.insert(replica.node);
      // A leader notices a dead follower only after a timeout, so that must have responded too.
      if (report && report->installed && !report->no_space &&
          (leads || is_whole(*group.leader, replica))) {
        dependable.insert(replica.node);
      }
    }
    const size_t write_quorum = view_.topology->quorums_of(group.group).first;
    const size_t quorum = std::max(voters / 2 + 1, std::min(write_quorum, voters));
    for (const uint32_t node : active) {
      const size_t others = dependable.size() - dependable.count(node);
      if (others >= quorum) continue;
      add(node, others + 1 == voters ? StopRisk::no_redundancy : StopRisk::quorum);
    }
  }

  const ClusterView& view_;
  std::map<uint32_t, StopRisk> risks_;
};

}  // namespace

void add_stop_warnings(ClusterView* view) {
  if (!view->topology) return;
  const std::map<uint32_t, StopRisk> risks = StopRiskFinder(*view).find();
  for (const auto& [node, risk] : risks) {
    view->stop_warnings[node] =
        "Keep " + node_label(*view, node) + " running for now: " + stop_risk_text(risk) + ".";
  }
  for (Problem& problem : view->problems) {
    const auto needed =
        std::ranges::find_if(problem.nodes, [&](uint32_t node) { return risks.contains(node); });
    if (!problem_kind(problem.code).stops_node || needed == problem.nodes.end()) continue;
    problem.stop_warning = view->stop_warnings.at(*needed);
    // Messages give advice too, and greyctl cluster status shows nothing else.
    if (view->topology->members.size() > 1) problem.message += ". " + problem.stop_warning;
  }
}

boost::json::array describe_stop_warnings(const ClusterView& view) {
  boost::json::array out;
  for (const auto& [node, warning] : view.stop_warnings) {
    out.push_back(boost::json::object{{"node", node_label(view, node)}, {"warning", warning}});
  }
  return out;
}

}  // namespace grey::kv
