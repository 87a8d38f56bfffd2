#include "recovery/control_edits.h"

#include <algorithm>

#include "control/membership.h"
#include "layout/recovery_reports.h"
#include "layout/superseded_replicas.h"
#include "recovery/known_splits.h"
#include "recovery/survivors.h"
#include "split/split_edits.h"

namespace grey::kv {
namespace {

// Finishing a removal would drop replicas that no remaining member can take over.
void cancel_removals(ControlState* state, uint64_t now_ms) {
  for (auto& [number, member] : state->members) {
    if (member.state != MemberPhase::draining) continue;
    member.enter(MemberPhase::active, now_ms);
    for (auto& [id, job] : state->jobs) {
      const bool removes =
          job.replaces == number || (job.kind == JobKind::remove && job.member == number);
      if (job.state != JobState::running || !removes) continue;
      end_job(&job, JobState::cancelled, "recovery left too few other members", now_ms);
    }
  }
}

// Their admissions are lost, but replicas still refer to their numbers.
void retire_unknown_members(ControlState* state, const Survey& survey) {
  for (const auto& [number, node] : survey.nodes) {
    for (const uint32_t member : configured_members(node))
      state->cluster.next_number = std::max(state->cluster.next_number, member + 1);
  }
}

// No survivor had founded their children, so the plan does not recover them.
void abandon_unplanned_splits(ControlState* state, const RecoveryPlan& plan, uint64_t now_ms) {
  for (const auto& [children, split] : state->splits) {
    if (is_unplanned_split(plan, children, split))
      abandon_split(state, {children, split.epoch}, "a recovery interrupted it", false, now_ms);
  }
}

}  // namespace

bool record_recovery(ControlState* state, const RecoveryPlan& plan, const Survey& survey) {
  if (state->cluster.epoch >= plan.epoch || merge_splits(state, survey, plan)) return false;
  const uint64_t now_ms = survey.started_ms;
  abandon_unplanned_splits(state, plan, now_ms);
  state->cluster.epoch = plan.epoch;
  const std::string digest = plan_digest(plan);
  const std::string report = loss_report(plan);
  for (auto& [number, member] : state->members) {
    if (!plan.lost.contains(number) || !member.belongs()) continue;
    member.enter(MemberPhase::lost, now_ms);
    Job& job = begin_job(state, JobKind::give_up, member.node_id, now_ms);
    job.member = number;
    end_job(&job, JobState::done, "removed by recovery plan " + digest, now_ms);
  }
  retire_unknown_members(state, survey);
  if (state->active_members() < state->cluster.replication_factor) cancel_removals(state, now_ms);
  const auto survivors = survivors_by_group(survey, static_cast<uint32_t>(state->groups.size()));
  for (size_t group = 0; group < state->groups.size(); ++group) {
    uint64_t& next_id = state->groups[group].next_replica_id;
    next_id = std::max(next_id, survivors[group].highest_id() + 1);
  }
  const std::string epoch = std::to_string(plan.epoch);
  std::string& groups = state->others[kRecoveredGroupsPrefix + epoch] = " ";
  for (const PlannedGroup& planned : plan.groups) groups += std::to_string(planned.group) + " ";
  state->others[kRecoveryAuditPrefix + epoch] = digest + " " + report;
  state->others[kRecoveryReportPrefix + epoch] =
      "recovery from a lost quorum (plan " + digest + ") may have lost data. " + report +
      " Check the data, then run greyctl recover acknowledge";
  return true;
}

bool is_latest_recovery(const ControlState& state, const RecoveryPlan& plan) {
  const auto audit = state.others.find(kRecoveryAuditPrefix + std::to_string(state.cluster.epoch));
  return audit != state.others.end() && audit->second.starts_with(plan_digest(plan));
}

void place_empty_replica(GroupTarget* target, uint32_t node) {
  ++target->generation;
  target->replicas.assign(1, {target->next_replica_id++, node, ReplicaRole::voter});
  target->former.clear();
}

// The node replaces the replica's log by opening the recorded id, so that must be unused.
void supersede(ControlState* state, const DiscardedReplica& replica) {
  GroupTarget& target = state->groups[replica.group];
  const ReplicaPlacement* wanted = target.on(replica.node);
  const bool has_successor = wanted && wanted->replica_id > replica.highest_id;
  const uint64_t id = has_successor ? wanted->replica_id : target.next_replica_id++;
  state->others[superseded_key(replica.node, replica.group)] =
      std::to_string(id) + " " + std::to_string(state->cluster.epoch);
}

bool is_superseded(const ControlState& state, const DiscardedReplica& replica) {
  const auto record = state.others.find(superseded_key(replica.node, replica.group));
  return record != state.others.end() &&
         record->second.ends_with(" " + std::to_string(state.cluster.epoch));
}

bool acknowledge_recoveries(ControlState* state) {
  const auto is_report = [](const auto& record) {
    return record.first.starts_with(kRecoveryReportPrefix);
  };
  return std::erase_if(state->others, is_report) != 0;
}

}  // namespace grey::kv
