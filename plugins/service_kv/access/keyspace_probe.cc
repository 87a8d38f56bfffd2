#include "access/keyspace_probe.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "access/admission.h"
#include "layout/quota_limits.h"
#include "runtime/loops.h"
#include "shard/versioned/keyspace_keys.h"
#include "versioned/keyspace_call.h"

namespace grey::kv {

namespace {

struct ProbeReport : KvKeyspaceReport {
  ProbeReport() : KvKeyspaceReport{} { struct_size = sizeof(KvKeyspaceReport); }

  bool has(KvKeyspaceFact fact) const { return (facts & fact) != 0; }
  void note(KvKeyspaceFact fact, bool holds) { facts |= holds ? uint32_t{fact} : 0; }

  void note_access(ClientContext* client) {
    // Read before the policy, which is published first.
    if (!client->access->active.loaded) return;
    Authorizer& authorizer = client->authorizer;
    authorizer.update();
    access_mode = authorizer.mode();
    access_generation = client->access->active.get()->rules().generation;
    note(kKvRulesLoaded, true);
    note(kKvHasTotals, authorizer.mode() != KvAccessMode::enforced ||
                           authorizer.principal().may(KvPermission::connect, ""));
  }

  // On the replica's loop.
  void note_replica(ShardReplica* replica) {
    if (!replica || !replica->group() || replica->closing()) return;
    replica->refresh();
    note(kKvHasReplica, true);
    note(kKvUnsettled, replica->status().current_at_ns == 0);
    note(kKvReplicaCorrupt, *replica->health().problem() != '\0');
    note(kKvOutOfSpace, replica->leads() && replica->status().no_space != 0);
    leader_changes = replica->leader_changes();
  }

  void note_reply(const KeyspaceReply& reply) {
    read_code = reply.code;
    message = reply.message;
    leader = reply.leader;
    if (reply.code != KvCode::ok) return;
    status.term = reply.state.status.term;
    if (has(kKvHasTotals)) status = reply.state.status;
  }

  void note_quota(const ControlState& control, const QuotaGate& gate, const std::string& all_keys) {
    const uint64_t quota = smallest_quota_of(control, all_keys);
    if (quota == UINT64_MAX) return;
    quota_bytes = quota;
    quota_used_bytes = status.bytes + status.keys * (all_keys.size() + kItemHeaderBytes);
    note(kKvOutOfSpace, gate.refusal_of_key(all_keys).has_value());
  }
};

// False if the node has stopped serving.
Async<bool> gather_probe_facts(ClientContext* client, const KvProbeRequest& request,
                               const std::string& root, ProbeReport* report) {
  report->note_access(client);
  Router* router = client->router();
  const RouterShared* shared = client->service->shared;
  const uint32_t group = router->map().group_of(view_of(root));
  Router* home = shared->routers[shared->consensus->loop_of(group)].get();
  const auto note_replica = [&] { report->note_replica(home->replica(group)); };
  co_await on_loop(client->loop, home->own_loop(), note_replica);

  // A node that cannot confirm its rules refuses its clients' linearizable requests.
  bool confirms =
      request.confirm_until_ns != 0 && report->has(kKvRulesLoaded) &&
      (report->access_mode != KvAccessMode::enforced || !client->rules_are_in_doubt(false));
  while (router->serving()) {
    KeyspaceCall call{
        keyspace_op::encode<keyspace_op::ReadStatus>(root),
        confirms ? request.confirm_until_ns : request.deadline_ns,
        confirms ? KvConsistency::linearizable : KvConsistency::stale,
        confirms && report->has(kKvHasTotals) && (request.flags & kKvProbeCreates) != 0,
        client->account};
    const KeyspaceReply* reply = co_await ask_keyspace(router, std::move(call));
    const bool has_reached_shard = reply->code == KvCode::ok || reply->code == kNoKeyspace ||
                                   reply->state.phase != KeyspacePhase::missing;
    if (!confirms || has_reached_shard) {
      if (confirms) report->facts = (report->facts | kKvConfirmed) & ~uint32_t{kKvUnsettled};
      report->note_reply(*reply);
      co_return true;
    }
    confirms = false;
  }
  co_return false;
}

// The request's name is valid only until the job suspends.
Async<> run_keyspace_probe(ClientContext* client, KvProbeRequest request, KvProbeDone* done) {
  const Ref<Object> alive = Ref<Object>::share(client->owner);
  Router* router = client->router();
  const std::string root = keyspace_root(text_of(request.keyspace));
  const std::string all_keys = root + kKeyMark;
  const bool is_request = (request.flags & kKvProbeAsRequest) != 0;
  std::optional<Denial> denial;
  if (!is_keyspace_name(text_of(request.keyspace))) {
    denial = Denial{KvCode::bad_request, kKeyspaceNameRule};
  } else if (is_request && client->must_wait(true)) {
    Resumer released;
    client->hold(request.deadline_ns, [&released] { released.resume(); });
    co_await released;
  }
  std::optional<RequestAdmission> admission;
  if (!denial && is_request && router->serving()) {
    const KeyUse use{all_keys, 0, KeyExtent::any};
    admission.emplace(client, RequestKind::keyspace_read);
    denial = admission->admit(client, {.uses = {&use, 1}, .is_stale_read = true});
  }
  ProbeReport report;
  bool has_facts = false;
  if (!denial && router->serving()) {
    has_facts = co_await gather_probe_facts(client, request, root, &report);
  }

  const std::shared_ptr<const Topology> topology = router->current_topology();
  std::vector<KvClusterMember> members;
  if (has_facts) {
    for (const Member* each : topology->members) {
      members.push_back({each->number, 0, each->node_id.c_str(), each->raft_address.c_str()});
    }
    report.members = members.data();
    report.member_count = members.size();
    report.note_quota(*topology->control, *client->service->quotas, all_keys);
  } else {
    co_await router->calls()->yield();  // no report inside probe_keyspace()
    report.code = denial ? denial->code : KvCode::starting;
    report.message = denial ? denial->message.c_str() : usual_message(KvCode::starting);
  }
  KvCode counted = has_facts ? report.read_code : report.code;
  const char* message = report.message;
  if (admission) admission->finish(&counted, &message);
  done->done(&report);
}

}  // namespace

void probe_keyspace(ClientContext* client, const KvProbeRequest& request, KvProbeDone* done) {
  client->router()->calls()->spawn(run_keyspace_probe(client, request, done));
}

}  // namespace grey::kv
