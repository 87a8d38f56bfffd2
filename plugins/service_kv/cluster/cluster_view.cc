#include "cluster/cluster_view.h"

#include <algorithm>
#include <numeric>

#include "cluster/observe.h"
#include "cluster/replica_problems.h"
#include "cluster/split_guard.h"
#include "layout/outages.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

void look_at(const NodeReport& node, const GroupReport& report, GroupSummary* out) {
  out->term = std::max(out->term, report.term);
  out->commit_index = std::max(out->commit_index, report.commit_index);
  if (report.role == GroupRole::failed || !report.installed) out->rebuilding = true;
  // A corrupt replica that has to lead serves its readable keys.
  const bool serves = report.installed || report.role == GroupRole::leader;
  if (report.role != GroupRole::failed && serves) ++out->readable;
  if (report.no_space) out->low_on_space = true;
  if (report.role != GroupRole::leader || !report.quorum_reachable) return;
  if (out->leader && out->leader->term >= report.term) return;
  out->leader = &report;
  out->leader_number = node.number;
}

// Those that decide together. While the voters change there are two such sets, and each must agree.
struct Voters {
  uint32_t count = 0;
  uint32_t answering = 0;
  uint32_t good = 0;

  void add(bool answers, bool is_good) {
    ++count;
    if (answers) ++answering;
    if (is_good) ++good;
  }
  uint32_t quorum(uint32_t write_quorum) const {
    return std::max(count / 2 + 1, std::min(write_quorum, count));
  }
  uint32_t tolerance(uint32_t write_quorum) const {
    return good > quorum(write_quorum) ? good - quorum(write_quorum) : 0;
  }
};

void look_at_leader(const ClusterView& view, GroupSummary* out) {
  const GroupReport& leader = *out->leader;
  out->term = leader.term;
  out->commit_index = leader.commit_index;
  Voters all, before, after;
  for (const ReplicaReport& replica : leader.replicas) {
    if (replica.progress == ReplicaProgress::snapshot) out->rebuilding = true;
    if (replica.role == ReplicaRole::learner) continue;
    const bool self = replica.node == out->leader_number;
    const bool answers = self || replica.recently_active;
    // A leader needs a snapshot only if its own replica is corrupt.
    const bool good =
        self ? replica.progress != ReplicaProgress::snapshot : is_whole(leader, replica);
    all.add(answers, good);
    if (replica.role != ReplicaRole::incoming) before.add(answers, good);
    if (replica.role != ReplicaRole::outgoing) after.add(answers, good);
  }
  out->voters = all.count;
  out->good_voters = all.good;
  out->has_quorum = true;
  const uint32_t wanted = view.topology->quorums_of(out->group).first;
  out->writable =
      before.answering >= before.quorum(wanted) && after.answering >= after.quorum(wanted);
  out->fault_tolerance = std::min(before.tolerance(wanted), after.tolerance(wanted));
  out->stalled = std::ranges::count(problem_codes(leader), ProblemCode::split_stalled) != 0;
  // A child without its data serves no stale reads either.
  const ShardMap& map = view.topology->map;
  if (out->stalled && map.parent_of(out->group) != 0 && map.children_of(out->group) == 0) {
    out->readable = 0;
  }
}

// Without the leader's report, the group has a quorum if all replicas that report still follow it.
void look_at_followers(const ClusterView& view, GroupSummary* out) {
  uint32_t leader = 0;
  Voters voters;
  for (const ReplicaPlacement& replica : view.topology->placement(out->group)) {
    if (replica.role == ReplicaRole::learner) continue;
    const GroupReport* report = report_of(view, replica.node_number, out->group);
    voters.add(report != nullptr, report != nullptr);
    if (!report) continue;
    if (!report->quorum_reachable || (leader != 0 && report->leader != leader)) return;
    leader = report->leader;
  }
  const auto member = view.members.find(leader);
  if (member == view.members.end() || !member->second.may_still_lead) return;
  const uint32_t running = voters.answering + 1;
  out->has_quorum = running >= voters.quorum(0);
  out->writable = running >= voters.quorum(view.topology->quorums_of(out->group).first);
}

bool any_node_reports(const ClusterView& view, std::string_view topic) {
  for (const auto& [number, node] : view.reports) {
    for (const NodeNotice& notice : node.notices) {
      if (notice.topic == topic) return true;
    }
  }
  return false;
}

// The caller is unverified, so it counts only against a cluster that one node bootstrapped alone.
bool may_be_split_off(const ClusterView& view) {
  return view.topology->record.settings.nodes() == 1 && any_node_reports(view, kForeignCallerTopic);
}

// A member whose replicas were rebuilt no longer counts in any group's quorum.
bool has_dead_member(const ClusterView& view) {
  return std::ranges::any_of(outages_of(*view.topology->control), [&view](const auto& outage) {
    return outage.second.job != 0 && !view.reports.contains(outage.first);
  });
}

// Release 0.2 reports stuck locks without an id.
bool may_have_stuck_locks(const GroupReport& leader) {
  return std::ranges::any_of(problem_codes(leader), [](ProblemCode code) {
    return code == ProblemCode::stuck_locks || code == ProblemCode::unclassified;
  });
}

}  // namespace

bool is_whole(const GroupReport& leader, const ReplicaReport& replica) {
  const uint64_t lag =
      leader.last_index > replica.match_index ? leader.last_index - replica.match_index : 0;
  return replica.recently_active && replica.progress != ReplicaProgress::snapshot &&
         lag <= kMaxHealthyLag;
}

const char* state_name(ClusterState state) {
  switch (state) {
    case ClusterState::healthy:
      return "healthy";
    case ClusterState::degraded:
      return "degraded";
    case ClusterState::read_only:
      return "read_only";
    case ClusterState::unavailable:
      return "unavailable";
  }
  return "unavailable";
}

std::vector<uint32_t> members_without_control(const ClusterView& view) {
  std::vector<uint32_t> numbers;
  for (const auto& [number, node] : view.reports) {
    const Member* member = view.topology->control->member(number);
    const bool has_replica = !node.groups.empty() && node.groups.front().group == kControlGroup;
    if (member && member->state == MemberPhase::active && !has_replica) numbers.push_back(number);
  }
  return numbers;
}

std::vector<uint32_t> live_shard_groups(const ClusterView& view) {
  std::vector<uint32_t> groups;
  if (view.topology) {
    groups = view.topology->map.live();
    std::ranges::sort(groups);
  } else {
    groups.resize(view.shards);
    std::iota(groups.begin(), groups.end(), group_of_shard(0));
  }
  return groups;
}

std::vector<uint32_t> serving_groups(const ClusterView& view) {
  if (!view.topology) return {};
  std::vector<uint32_t> groups = live_shard_groups(view);
  groups.insert(groups.begin(), kControlGroup);
  return groups;
}

GroupSummary summarize(const ClusterView& view, uint32_t group) {
  GroupSummary out;
  out.group = group;
  out.voters = static_cast<uint32_t>(view.topology->placement(group).size());
  for (const auto& [number, node] : view.reports) {
    const auto found = std::lower_bound(
        node.groups.begin(), node.groups.end(), group,
        [](const GroupReport& report, uint32_t wanted) { return report.group < wanted; });
    if (found != node.groups.end() && found->group == group) look_at(node, *found, &out);
  }
  if (out.leader) {
    look_at_leader(view, &out);
  } else {
    out.good_voters = std::min(out.readable, out.voters);
    look_at_followers(view, &out);
  }
  if (group == kControlGroup && !members_without_control(view).empty()) out.rebuilding = true;
  // Those that are still to be made count as missing, also where there is no node for them.
  const uint32_t wanted = view.topology->control->cluster.replication_factor;
  if (group != kControlGroup) out.voters = std::max(out.voters, wanted);
  return out;
}

ClusterState state_of(const ClusterView& view, const std::vector<GroupSummary>& groups) {
  if (!view.topology || groups.empty()) return ClusterState::unavailable;
  ClusterState state = may_be_split_off(view) ? ClusterState::degraded : ClusterState::healthy;
  if (any_node_reports(view, kRulesUnconfirmedTopic)) state = ClusterState::degraded;
  if (has_dead_member(view) || !view.blocked.empty()) state = ClusterState::degraded;
  if (view.rules_unconfirmed) state = ClusterState::read_only;
  for (const GroupSummary& group : groups) {
    ClusterState own = ClusterState::healthy;
    const bool is_full = group.leader && group.leader->no_space;
    if (!group.writable || group.stalled || is_full || group.good_voters == 0) {
      // Without the control group all shards may still be written; a shard without a readable
      // replica serves not even stale reads.
      own = group.group == kControlGroup ? ClusterState::degraded
            : group.readable != 0        ? ClusterState::read_only
                                         : ClusterState::unavailable;
    } else if (group.good_voters < group.voters || group.low_on_space || group.rebuilding ||
               !group.leader || may_have_stuck_locks(*group.leader)) {
      own = ClusterState::degraded;
    }
    state = std::max(state, own);
  }
  return state;
}

bool all_shards_have_quorum(const std::vector<GroupSummary>& groups) {
  return !groups.empty() && std::all_of(groups.begin(), groups.end(), [](const auto& group) {
    return (group.writable && !group.stalled) || group.group == kControlGroup;
  });
}

}  // namespace grey::kv
