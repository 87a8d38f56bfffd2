#include "cluster/findings.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/backup_status.h"
#include "cluster/document_values.h"
#include "cluster/job_blockers.h"
#include "cluster/observe.h"
#include "cluster/rebuild_status.h"
#include "cluster/replica_problems.h"
#include "cluster/time_text.h"
#include "layout/placement.h"
#include "layout/recovery_reports.h"

namespace grey::kv {
namespace {

constexpr uint64_t kUsualJoinMs = 3000;

// The groups of a split that serve no clients start, catch up and end all the time. Their faults
// still show that the node's disk or data is bad.
bool matters(ProblemCode code, GroupPhase phase) {
  if (phase == GroupPhase::live) return true;
  return phase != GroupPhase::gone &&
         (code == ProblemCode::corrupt || code == ProblemCode::no_intact_replica ||
          code == ProblemCode::diverged || code == ProblemCode::failed);
}

// Such a problem concerns the stored data or its backups, and does not affect readiness.
bool concerns_data(ProblemCode code) {
  return code == ProblemCode::backup_overdue || code == ProblemCode::backup_failed ||
         code == ProblemCode::keyspace_port || code == ProblemCode::import_interrupted ||
         code == ProblemCode::quota_exceeded || code == ProblemCode::member_plaintext;
}

class ProblemFinder {
 public:
  explicit ProblemFinder(const ClusterView& view) : view_(view) {}

  std::vector<Problem> find() {
    if (!view_.waiting_for.empty()) {
      const uint32_t own = view_.topology ? view_.topology->own_number : 0;
      found_.push_back({view_.waiting_code, view_.waiting_for, {own}});
    }
    if (view_.topology) add_rollbacks();
    add_node_notices();
    if (view_.topology) {
      add_membership(*view_.topology->control);
      add_recoveries(*view_.topology->control);
      add_down_zones();
      add_down_nodes();
      add_rebuild_problems(view_, &found_);
      add_quorums();
      add_replicas();
      add_for_nodes({ProblemCode::member_plaintext,
                     "encryption at rest is off, although other members encrypt their data",
                     view_.plaintext_members});
      add_backup_problems(backup_reports_of(*view_.topology->control), view_.as_of_ms, &found_);
    }
    return std::move(found_);
  }

 private:
  // Both prefix the message with its subjects, and add nothing if there are none.
  void add_for_nodes(Problem problem) {
    if (problem.nodes.empty()) return;
    std::vector<std::string> names;
    names.reserve(problem.nodes.size());
    for (const uint32_t node : problem.nodes) names.push_back(node_label(view_, node));
    problem.message = first_names(names) + ": " + problem.message;
    found_.push_back(std::move(problem));
  }
  void add_for_groups(Problem problem, const std::string& prefix = "") {
    if (problem.groups.empty()) return;
    std::vector<std::string> names;
    names.reserve(problem.groups.size());
    for (const uint32_t group : problem.groups) names.push_back(group_name(group));
    problem.message = prefix + first_names(names) + ": " + problem.message;
    found_.push_back(std::move(problem));
  }

  // A node that has caught up is still reported, because the cause may be a disk that ignores
  // syncs.
  void add_rollbacks() {
    Problem catching_up{ProblemCode::rolled_back,
                        "started with a rolled-back data directory and is catching up"};
    Problem caught_up{ProblemCode::rolled_back,
                      "started with a rolled-back data directory and has caught up"};
    for (const auto& [number, node] : view_.reports) {
      const bool is_behind = std::ranges::any_of(node.groups, [](const GroupReport& group) {
        return group.older_copy && !group.installed;
      });
      Problem& problem = is_behind ? catching_up : caught_up;
      for (const GroupReport& group : node.groups) {
        if (!group.older_copy) continue;
        problem.nodes.insert(number);
        problem.groups.insert(group.group);
      }
    }
    add_for_nodes(std::move(catching_up));
    add_for_nodes(std::move(caught_up));
  }

  void add_node_notices() {
    std::map<std::pair<std::string, ProblemCode>, std::set<uint32_t>> alike;
    for (const auto& [number, node] : view_.reports) {
      for (const NodeNotice& notice : node.notices) {
        if (notice.kind != NoticeKind::problem) continue;
        alike[{notice.text, problem_with_topic(notice.topic)}].insert(number);
      }
    }
    for (const auto& [what, nodes] : alike) {
      // The shard's leader reports it, but is not at fault.
      if (what.second == ProblemCode::import_interrupted) {
        found_.push_back({what.second, what.first});
      } else {
        add_for_nodes({what.second, what.first, nodes});
      }
    }
  }

  void add_membership(const ControlState& state) {
    const uint32_t factor = state.cluster.replication_factor;
    if (const uint32_t members = state.active_members(); members != 0 && members < factor) {
      const std::string count = std::to_string(members);
      found_.push_back(
          {ProblemCode::too_few_members,
           "shards should have " + std::to_string(factor) + " replicas, but the member count is " +
               count + ": add a member, or run greyctl cluster set replication_factor=" + count});
    }
    for (const Member* member : view_.topology->members) {
      if (member->state != MemberPhase::joining) continue;
      if (view_.as_of_ms < member->since_ms + kUsualJoinMs) continue;
      found_.push_back({ProblemCode::join_stalled,
                        joining_blocker(*member, state, observe(view_, 0)),
                        {member->number}});
    }
  }

  void add_recoveries(const ControlState& state) {
    for (const auto& [key, text] : state.others) {
      if (!key.starts_with(kRecoveryReportPrefix)) continue;
      Problem problem{ProblemCode::recovery, text};
      const std::string epoch = key.substr(std::string_view(kRecoveryReportPrefix).size());
      for (uint32_t group = 0; group < state.groups.size(); ++group) {
        if (recovered_in(state, group, epoch)) problem.groups.insert(group);
      }
      found_.push_back(std::move(problem));
    }
  }

  void add_down_zones() {
    std::map<std::string, std::set<uint32_t>> zones;
    for (const Member* member : view_.topology->members) {
      if (member->zone.empty() || member->state == MemberPhase::joining) continue;
      zones[member->zone].insert(member->number);
    }
    const auto responds = [this](uint32_t node) { return view_.reports.contains(node); };
    for (const auto& [zone, nodes] : zones) {
      if (std::ranges::any_of(nodes, responds)) continue;
      found_.push_back(
          {ProblemCode::zone_down, "zone " + zone + " is down: none of its nodes responds", nodes});
    }
  }

  void add_down_nodes() {
    Problem problem{ProblemCode::no_response, ""};
    std::vector<std::string> entries;
    for (const auto& [number, member] : view_.members) {
      if (view_.reports.contains(number)) continue;
      if (const auto blocked = view_.blocked.find(number); blocked != view_.blocked.end()) {
        add_for_nodes({problem_with_topic(blocked->second.topic), blocked->second.text, {number}});
        continue;
      }
      const std::string since = "since " + rfc3339_text(member.down_since_ms) + ")";
      problem.nodes.insert(number);
      problem.message = node_label(view_, number) + " is down (no response " + since;
      entries.push_back(node_label(view_, number) + " (" + since);
    }
    if (entries.size() > 1) {
      problem.message = std::to_string(entries.size()) + " nodes are down: " + first_names(entries);
    }
    if (!entries.empty()) found_.push_back(std::move(problem));
  }

  // Adds the group, and the nodes whose replicas it lacks.
  void include(const GroupSummary& group, Problem* problem) const {
    problem->groups.insert(group.group);
    for (const ReplicaPlacement& replica : view_.topology->placement(group.group)) {
      if (replica.role == ReplicaRole::learner) continue;
      const GroupReport* report = report_of(view_, replica.node_number, group.group);
      if (!report || !report->installed || report->role == GroupRole::failed) {
        problem->nodes.insert(replica.node_number);
      }
    }
    if (group.group == kControlGroup) {
      for (const uint32_t node : members_without_control(view_)) problem->nodes.insert(node);
    }
    if (!group.leader) return;
    for (const ReplicaReport& replica : group.leader->replicas) {
      if (replica.node != group.leader_number && !is_whole(*group.leader, replica)) {
        problem->nodes.insert(replica.node);
      }
    }
  }

  void add_quorums() {
    Problem leaderless{ProblemCode::quorum_lost, "no leader with a quorum is visible to this node"};
    Problem unwritable{ProblemCode::write_quorum,
                       "fewer replicas respond than write_quorum requires"};
    Problem lagging{ProblemCode::lagging, "not every replica is connected and up to date"};
    for (const uint32_t number : serving_groups(view_)) {
      const GroupSummary group = summarize(view_, number);
      if (!group.has_quorum) {
        include(group, &leaderless);
      } else if (!group.writable) {
        include(group, &unwritable);
      } else if (group.good_voters < group.voters || group.rebuilding) {
        include(group, &lagging);
      }
    }
    add_for_groups(std::move(leaderless));
    add_for_groups(std::move(unwritable));
    add_for_groups(std::move(lagging));
  }

  // A disk fault affects many replicas of a node, and is reported once.
  void add_replicas() {
    for (const auto& [number, node] : view_.reports) {
      std::map<std::pair<std::string, ProblemCode>, std::set<uint32_t>> alike;
      for (const GroupReport& group : node.groups) {
        for (const ProblemCode code : problem_codes(group)) {
          if (matters(code, view_.topology->map.phase(group.group))) {
            alike[{group.problem, code}].insert(group.group);
          }
        }
      }
      for (const auto& [what, groups] : alike) {
        add_for_groups({what.second, what.first, {number}, groups},
                       node_label(view_, number) + ", ");
      }
    }
  }

  const ClusterView& view_;
  std::vector<Problem> found_;
};

int problem_rank(const Problem& problem) {
  if (problem_kind(problem.code).severity == ProblemKind::Severity::critical) return 0;
  const bool affects_service = problem.code <= ProblemCode::stopping ||
                               problem.code == ProblemCode::split_brain || !problem.groups.empty();
  return affects_service ? 1 : 2;
}

// Any command on the node, except reading its log, may stop it or need it stopped. An only member
// keeps its command, because there is nothing to wait for.
void postpone_remedy(const ClusterView& view, const Problem& problem,
                     boost::json::object* finding) {
  const ProblemKind& kind = problem_kind(problem.code);
  if (view.topology->members.size() == 1 || kind.run_on == ProblemKind::RunOn::client ||
      std::string_view(kind.command).starts_with("journalctl ")) {
    (*finding)["remedy"] = problem.stop_warning + " " + kind.remedy;
    return;
  }
  (*finding)["remedy"] = problem.stop_warning + " Only then: " + kind.remedy;
  (*finding)["command"] = "greyctl cluster replication";
  (*finding)["run_on"] = nullptr;
}

boost::json::object problem_finding(const ClusterView& view, const Problem& problem) {
  const ProblemKind& kind = problem_kind(problem.code);
  boost::json::array nodes;
  for (const uint32_t node : problem.nodes) {
    nodes.emplace_back(view.topology ? view.topology->node_id(node) : view.node_id.c_str());
  }
  boost::json::array shards;
  for (const uint32_t group : problem.groups) {
    if (group != kControlGroup) shards.emplace_back(group - group_of_shard(0));
  }
  boost::json::object out;
  out["id"] = kind.id;
  out["severity"] = kind.severity == ProblemKind::Severity::critical ? "critical" : "warning";
  out["nodes"] = nodes;
  out["shards"] = std::move(shards);
  out["control_group"] = problem.groups.contains(kControlGroup);
  out["since"] = problem.since_ms;
  out["cause"] = problem.message;
  out["remedy"] = kind.remedy;
  out["command"] = kind.command;
  out["run_on"] = nullptr;
  if (kind.run_on == ProblemKind::RunOn::node && !nodes.empty()) out["run_on"] = nodes.front();
  if (!problem.stop_warning.empty()) postpone_remedy(view, problem, &out);
  return out;
}

}  // namespace

std::vector<Problem> find_problems(const ClusterView& view) {
  return ProblemFinder(view).find();
}

void sort_worst_first(std::vector<Problem>* problems) {
  std::ranges::stable_sort(*problems, {}, problem_rank);
}

boost::json::array problem_messages(const ClusterView& view, bool with_data) {
  std::set<std::string_view> seen;
  boost::json::array out;
  for (const Problem& problem : view.problems) {
    if (concerns_data(problem.code) && !with_data) continue;
    // A replica with two problems describes both in one message.
    if (seen.insert(problem.message).second) out.emplace_back(problem.message);
  }
  return out;
}

boost::json::array problem_findings(const ClusterView& view) {
  boost::json::array out;
  for (const Problem& problem : view.problems) out.emplace_back(problem_finding(view, problem));
  return out;
}

}  // namespace grey::kv
