#include "recovery/local_survey.h"

#include <algorithm>
#include <map>

#include "cluster/documents.h"
#include "grey/group_recovery.h"

namespace grey::kv {
namespace {

Status force_replica(Router* router, const ForceOrder& order) {
  const auto recovery = query_interface<GroupRecovery>(router->replica(order.group)->group());
  if (!recovery) return make_status(StatusCode::failed_precondition, "the replica is not open");
  const ForceOptions options{.struct_size = sizeof(ForceOptions),
                             .replica_count = static_cast<uint32_t>(order.replicas.size()),
                             .replicas = order.replicas.data(),
                             .retired = order.retired,
                             .term = order.term,
                             .last_term = order.last.term,
                             .last_index = order.last.index};
  const Status status = recovery->force(&options);
  if (status.ok()) {
    log_line(router->host(), LogLevel::warning, "recovering ", group_name(order.group),
             " from this node's replica, whose log ends at index ", order.last.index);
  }
  return status;
}

void inspect_split_state(const KvMachine& machine, AppliedState applied, SurveyedReplica* out) {
  if (!machine.txns().known()) return;
  out->sealed = machine.is_sealed();
  out->complete = machine.is_complete();
  out->current = out->leader == out->node && applied.term == out->term;
  if (!out->complete) return;
  out->parent_seal_revision = machine.split().intake.seal_revision;
  out->last_revision = machine.revision_of({out->last.index, out->last.term}).value_or(0);
}

void inspect_open_replica(Router* router, const ShardReplica& local, SurveyedReplica* out) {
  const auto recovery = query_interface<GroupRecovery>(local.group());
  if (!recovery) {
    out->problem = kRecoveryUnsupported;
    return;
  }
  GroupStatus status{};
  status.struct_size = sizeof(status);
  local.group()->status(&status);
  RecoveryStatus log{};
  log.struct_size = sizeof(log);
  recovery->inspect(&log);
  out->id = local.replica_id();
  out->intact = log.intact != 0;
  out->eligible = log.eligible != 0;
  out->settling = log.settling != 0 || local.closing();
  out->configuration_committed = status.configuration_committed != 0;
  out->leader = status.leader;
  out->term = status.term;
  out->last = {log.last_term, status.last_index};
  out->last_entry_ms = log.last_timestamp_ms;
  out->commit_index = status.commit_index;
  out->heard_commit_index = log.heard_commit_index;
  out->age_ms = age_ms(status.current_at_ns, router->exact_now_ns());
  out->retired = status.retired;
  if (out->problem.empty()) out->problem = status.problem;
  std::vector<ReplicaStatus> members(status.replica_count);
  local.group()->replicas(members.data(), status.replica_count);
  for (const ReplicaStatus& member : members) {
    out->configuration.push_back({member.replica_id, member.node_number, member.role});
  }
  if (KvMachine* machine = local.machine()) inspect_split_state(*machine, machine->applied(), out);
}

bool has_unlinked_member(Router* router) {
  const Topology* topology = router->current_topology().get();
  return topology && std::ranges::any_of(topology->members, [&](const Member* member) {
           return member->number != topology->own_number && !router->linked_to(member->number);
         });
}

}  // namespace

std::vector<SurveyedReplica> survey_loop(Router* router, RouterShared* shared,
                                         const std::vector<ForceOrder>& orders) {
  std::map<uint32_t, const ForceOrder*> by_group;
  for (const ForceOrder& order : orders) by_group[order.group] = &order;
  std::vector<SurveyedReplica> replicas;
  bool may_need_recovery = has_unlinked_member(router);
  for (ShardReplica* local : router->replicas()) {
    SurveyedReplica replica;
    replica.group = local->group_number();
    replica.node = router->current_topology()->own_number;
    // A replica that is not open is reported too, because its id must not be allocated again.
    replica.id = shared->consensus->replica_of(replica.group, nullptr);
    replica.problem = local->problem();
    replica.durable_lowest_id = local->durable_lowest_id;
    replica.corrupt = local->health().state() != RebuildState::intact || local->health().outvoted();
    if (const auto order = by_group.find(replica.group); order != by_group.end()) {
      const Status status = force_replica(router, *order->second);
      if (!status.ok()) replica.problem = describe(status);
    }
    if (local->group()) inspect_open_replica(router, *local, &replica);
    if (local->group() && replica.leader == 0 && router->map().is_live(replica.group)) {
      may_need_recovery = true;
    }
    // It may be about to found a new child.
    if (!local->was_examined) replica.settling = true;
    if (replica.id != 0 || !replica.problem.empty() || replica.settling)
      replicas.push_back(std::move(replica));
  }
  // A recovery cannot be planned while children wait for their fork.
  if (may_need_recovery) shared->forks.interrupt_all();
  return replicas;
}

}  // namespace grey::kv
