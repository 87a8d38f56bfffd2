#include "recovery/planner.h"

#include <algorithm>
#include <tuple>

#include "cluster/documents.h"
#include "layout/superseded_replicas.h"
#include "recovery/known_splits.h"
#include "recovery/split_remains.h"
#include "recovery/survivors.h"
#include "shard/revision.h"
#include "upkeep/shard_names.h"

namespace grey::kv {
namespace {

// The lost nodes are assumed to have held fewer elections than this without the survivors.
constexpr uint64_t kUnseenTerms = uint64_t{1} << 20;
constexpr uint64_t kClockToleranceMs = 60'000;

constexpr char kLastCopyWarning[] =
    ": an earlier recovery discarded this replica, but it may now be the last copy; stop the node "
    "and copy its data directory before you use --accept-empty";

constexpr char kRestoreInstead[] =
    "take a stale backup with greyctl snapshot create --consistency stale, and load it into a new "
    "cluster with greyctl snapshot restore";

// The name of a member whose admission this node has missed.
std::string name_by_number(uint32_t number) {
  return "#" + std::to_string(number);
}

// 0 unless the configuration of a surviving replica has this member.
uint32_t member_with_replica(const Survey& survey, const std::string& name) {
  for (const auto& [number, node] : survey.nodes) {
    for (const uint32_t member : configured_members(node)) {
      if (name_by_number(member) == name) return member;
    }
  }
  return 0;
}

// A name can also mean a member that is already expelled, even if a running node has reused it.
Objection resolve_lost(const ControlState& state, const Survey& survey,
                       const std::vector<std::string>& ids, LostMembers* out) {
  for (const std::string& id : ids) {
    uint32_t found = 0;
    for (const auto& [number, member] : state.members) {
      if (member.node_id == id && (found == 0 || !survey.nodes.contains(number))) found = number;
    }
    if (found == 0) found = member_with_replica(survey, id);
    if (found == 0) {
      return {"the cluster has no member named " + id + "; see greyctl cluster members"};
    }
    out->emplace(found, state.member(found) ? state.member(found)->node_id : id);
  }
  return {};
}

PlannedGroup plan_takeover(const Topology& topology, const Survivors& survivors,
                           uint64_t surveyed_ms) {
  const SurveyedReplica& source = *survivors.best();
  PlannedGroup plan{
      .group = source.group, .source = topology.node_id(source.node), .last = source.last};
  uint64_t age_ms = source.age_ms;
  uint64_t confirmed = source.commit_index;
  for (const auto* each : survivors.followers_of(source)) {
    age_ms = std::min(age_ms, each->age_ms);
    confirmed = std::max(confirmed, each->commit_index);
  }
  plan.unconfirmed_entries = source.last.index - std::min(confirmed, source.last.index);
  if (age_ms < surveyed_ms && !source.corrupt) {
    plan.complete_until_ms = surveyed_ms - age_ms;
  } else {
    plan.last_entry_ms = source.last_entry_ms;
  }
  uint64_t committed = source.last.index;
  for (const auto* each : survivors.replicas) {
    committed = std::max(committed, each->heard_commit_index);
  }
  plan.missing_entries = committed - source.last.index;
  return plan;
}

PlannedGroup plan_empty_shard(const Topology& topology, const Survey& survey, uint32_t group,
                              const Survivors& survivors) {
  const auto cost = [&](const auto& node) {
    const SurveyedReplica* replica = survivors.on(node.first);
    return std::tuple(replica && !replica->problem.empty(),
                      topology.control->member(node.first)->state != MemberPhase::active);
  };
  const auto home =
      std::min_element(survey.nodes.begin(), survey.nodes.end(),
                       [&cost](const auto& a, const auto& b) { return cost(a) < cost(b); });
  return {.group = group, .recreate = true, .source = topology.node_id(home->first), .last = {}};
}

// A log that is up to date proves nothing about writes that went to another group.
void account_for_split(const SplitRemains& remains, PlannedGroup* plan) {
  plan->data = remains.data_of(plan->group);
  if (plan->data == SplitData::own && !remains.has_lost_split(plan->group)) return;
  plan->complete_until_ms = plan->last_entry_ms = 0;
  if (plan->data == SplitData::unused) plan->missing_entries = 0;
}

std::vector<std::string> replica_warnings(const Topology& topology, const RecoveryPlan& plan,
                                          const std::vector<Survivors>& survivors) {
  std::map<std::string, std::vector<uint32_t>> groups_by_text;
  for (const PlannedGroup& planned : plan.groups) {
    for (const SurveyedReplica* replica : survivors[planned.group].replicas) {
      const std::string node = topology.node_id(replica->node);
      if (planned.recreate && replica->id != 0 &&
          replica->id < lowest_valid_replica(*topology.control, replica->node, planned.group)) {
        groups_by_text[node + kLastCopyWarning].push_back(planned.group);
      }
      if (replica->problem.empty()) continue;
      const bool kept = survivors[planned.group].keeps(*replica);
      const char* fate = kept ? ": " : ", unusable and discarded by recovery: ";
      groups_by_text[node + fate + replica->problem].push_back(planned.group);
    }
  }
  std::vector<std::string> warnings;
  warnings.reserve(groups_by_text.size());
  for (const auto& [text, groups] : groups_by_text) {
    warnings.push_back(name_shards(groups) + " on " + text);
  }
  return warnings;
}

// Entry timestamps never fall, so a leader whose clock was once ahead has advanced them
// permanently.
void warn_of_future_entries(const Survey& survey, const std::vector<Survivors>& survivors,
                            RecoveryPlan* plan) {
  std::vector<uint32_t> groups;
  for (const PlannedGroup& planned : plan->groups) {
    if (planned.group == kControlGroup || planned.recreate) continue;
    const uint64_t entry_ms = survivors[planned.group].best()->last_entry_ms;
    if (entry_ms > survey.started_ms + kClockToleranceMs) groups.push_back(planned.group);
  }
  if (groups.empty()) return;
  plan->warnings.push_back(
      "the log timestamps of " + name_shards(groups) +
      " are ahead of this node's clock, and new revisions derive from them; if you later restore "
      "a backup from before this recovery, use --min-revision");
}

// They may be acknowledged writes, which keep their revisions. They may also have been replaced by
// a later leader, whose writes had the same revisions. No survivor can tell which.
void warn_of_unconfirmed_entries(RecoveryPlan* plan) {
  std::vector<uint32_t> groups;
  for (const PlannedGroup& planned : plan->groups) {
    if (planned.group != kControlGroup && planned.unconfirmed_entries != 0)
      groups.push_back(planned.group);
  }
  if (groups.empty()) return;
  plan->warnings.push_back(
      "the last log entries of " + name_shards(groups) +
      " are not known to be committed; they are kept, and their revisions may equal those of lost "
      "writes, so clients should read a key again before a conditional write");
}

// Above every term and revision that the lost nodes can have used.
uint64_t next_epoch(const Topology& topology, const Survey& survey, const RecoveryPlan& plan) {
  uint64_t epoch = topology.control->cluster.epoch;
  for (const auto& [number, node] : survey.nodes) {
    epoch = std::max(epoch, node.epoch);
    for (const SurveyedReplica& replica : node.replicas) {
      epoch = std::max(epoch, epoch_of(replica.term + kUnseenTerms));
    }
  }
  // A recreated shard starts at index 0, but a restored one started above its backup's revisions.
  const bool recreates = std::any_of(plan.groups.begin(), plan.groups.end(),
                                     [](const PlannedGroup& each) { return each.recreate; });
  if (recreates && !uses_revision_floor(topology, survey)) {
    epoch += topology.record.settings.restored.begin_index / kRevisionsPerEpoch;
  }
  return epoch + 1;
}

}  // namespace

Objection check_recovery_level(const std::string& node_id, uint32_t level) {
  if (level >= kRecoveryLevel) return {};
  return {"recovery needs feature level " + std::to_string(kRecoveryLevel) + ", but " + node_id +
          " is at level " + std::to_string(level) +
          " and an upgrade cannot be finalized without a quorum; " + kRestoreInstead};
}

bool uses_revision_floor(const Topology& topology, const Survey& survey) {
  // After a crash, the control state can be older than the data directories.
  return topology.control->cluster.level >= kRevisionFloorLevel ||
         std::ranges::all_of(survey.nodes, [](const auto& node) {
           return node.second.level >= kRevisionFloorLevel;
         });
}

Objection check_attendance(const Topology& topology, const Survey& survey,
                           const LostMembers& lost) {
  for (const auto& [number, node] : survey.nodes) {
    for (const auto& [lost_number, id] : lost) {
      const bool linked = std::count(node.linked.begin(), node.linked.end(), lost_number) != 0;
      if (number != lost_number && !linked) continue;
      return {id + " is named as lost but is reachable; stop it permanently, or make a plan that "
                   "does not name it in --lost",
              number != lost_number};
    }
    for (const uint32_t peer : node.linked) {
      if (topology.control->member(peer)) continue;
      const auto own = survey.nodes.find(topology.own_number);
      const bool is_linked_here =
          own != survey.nodes.end() && std::ranges::count(own->second.linked, peer) != 0;
      return {"this node's member list is outdated; run the command on " +
                  (is_linked_here ? "member " + name_by_number(peer) + ", or stop that member"
                                  : topology.node_id(number)),
              true};
    }
    const Member* member = topology.control->member(number);
    if (!member) {
      return {std::string("this node has not finished joining; use another survivor, or ") +
                  kRestoreInstead,
              true};
    }
    // A node that is still joining has no data yet, and raises its level before it stores any.
    if (member->state == MemberPhase::joining) continue;
    if (Objection level = check_recovery_level(topology.node_id(number), node.level)) return level;
  }
  for (const Member* member : topology.members) {
    if (lost.contains(member->number) || survey.nodes.contains(member->number)) continue;
    return {member->node_id +
                " does not respond and may have newer data; start it or, if it is lost or its "
                "data directory is empty, stop it and make a plan that names it in --lost",
            true};
  }
  return {};
}

Objection check_members_known(const Topology& topology, const Survivors& survivors,
                              const LostMembers& lost) {
  for (const SurveyedReplica* replica : survivors.replicas) {
    for (const ReplicaPlacement& member : replica->configuration) {
      const uint32_t number = member.node_number;
      if (topology.control->member(number) || lost.contains(number)) continue;
      return {group_name(replica->group) + " has a replica on member " + name_by_number(number) +
                  ", which this node does not know; run the command on another survivor or, if "
                  "that member is permanently lost, add " +
                  name_by_number(number) + " to --lost",
              true};
    }
  }
  return {};
}

Objection make_recovery_plan(const Topology& own, const Survey& survey,
                             const std::vector<std::string>& lost_ids, RecoveryPlan* out) {
  for (const auto& [number, node] : survey.nodes) {
    for (const SurveyedReplica& replica : node.replicas) {
      if (replica.problem != kRecoveryUnsupported) continue;
      return {replica.problem + "; " + kRestoreInstead};
    }
  }
  if (Objection unknown = resolve_lost(*own.control, survey, lost_ids, &out->lost)) {
    return unknown;
  }
  if (Objection absent = check_attendance(own, survey, out->lost)) return absent;
  std::shared_ptr<const Topology> merged;
  if (Objection misfit = merge_topology(own, survey, *out, &merged)) return misfit;
  const Topology& topology = *merged;
  const std::vector<Survivors> all = survivors_by_group(survey, topology.groups());
  const SplitRemains remains(topology.map, all);
  for (uint32_t group = 0; group < all.size(); ++group) {
    const Survivors& survivors = all[group];
    if (topology.map.is_gone(group) || survivors.have_quorum() || remains.is_redundant(group))
      continue;
    if (Objection unknown = check_members_known(topology, survivors, out->lost)) return unknown;
    if (!survivors.settled()) {
      return {group_name(group) + " still has a leader or is starting; repeat the command", true};
    }
    if (survivors.best()) {
      out->groups.push_back(plan_takeover(topology, survivors, survey.started_ms));
    } else if (group != kControlGroup) {
      out->groups.push_back(plan_empty_shard(topology, survey, group, survivors));
    } else {
      return {std::string("no survivor has a recoverable replica of the control group; ") +
              kRestoreInstead};
    }
    account_for_split(remains, &out->groups.back());
  }
  if (out->groups.empty()) {
    return {
        "every shard has a quorum, so there is nothing to recover; remove a lost node with "
        "greyctl cluster remove-member --force"};
  }
  out->cluster_id = uuid_text(topology.record.cluster_id);
  out->splits = unsettled_splits(*topology.control, survey);
  out->epoch = next_epoch(topology, survey, *out);
  out->warnings = replica_warnings(topology, *out, all);
  if (uses_revision_floor(topology, survey)) warn_of_future_entries(survey, all, out);
  warn_of_unconfirmed_entries(out);
  if (out->epoch <= kMaxEpoch) return {};
  return {std::string("this cluster has reached the limit of recoveries; ") + kRestoreInstead};
}

}  // namespace grey::kv
