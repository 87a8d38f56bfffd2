#include "access/keyspace_probe.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "access/admission.h"
#include "quota/quota_limits.h"
#include "shard/versioned/keyspace_keys.h"
#include "versioned/keyspace_call.h"

namespace grey::kv {

namespace {

// Deletes itself after its report.
class KeyspaceProbe {
 public:
  KeyspaceProbe(ClientContext* client, const KvProbeRequest& request, KvProbeDone* done)
      : client_(client),
        alive_(Ref<Object>::share(client->owner)),
        request_(request),
        root_(keyspace_root(text_of(request.keyspace))),
        all_keys_(root_ + kKeyMark),
        done_(done) {
    report_.struct_size = sizeof(report_);
  }

  void start() {
    Router* router = client_->router();
    if (!router->serving()) return refuse({KvCode::starting, usual_message(KvCode::starting)});
    if ((request_.flags & kKvProbeAsRequest) != 0) {
      const KeyUse use{all_keys_, 0, KeyExtent::any};
      admission_.emplace(client_, RequestKind::keyspace_read);
      if (std::optional<Denial> denial =
              admission_->admit(client_, {.uses = {&use, 1}, .is_stale_read = true})) {
        return refuse(std::move(*denial));
      }
    }
    note_access();
    const uint32_t group = router->map().group_of(view_of(root_));
    Router* home = client_->service->shared->routers[router_index_of(group)].get();
    post(home->own_loop(), [this, home, group] {
      note_replica(home->replica(group));
      post(client_->loop, [this] { read(may_confirm()); });
    });
  }

  void refuse(Denial denial) {
    post(client_->loop, [this, denial = std::move(denial)] {
      report_.code = denial.code;
      finish(denial.message.c_str());
    });
  }

 private:
  bool has(KvKeyspaceFact fact) const { return (report_.facts & fact) != 0; }
  void note(KvKeyspaceFact fact, bool holds) { report_.facts |= holds ? uint32_t{fact} : 0; }

  uint32_t router_index_of(uint32_t group) const {
    return client_->service->shared->consensus->loop_of(group);
  }

  void note_access() {
    // Read before the policy, which is published first.
    if (!client_->access->active.loaded) return;
    Authorizer& authorizer = client_->authorizer;
    authorizer.update();
    report_.access_mode = authorizer.mode();
    report_.access_generation = client_->access->active.get()->rules().generation;
    note(kKvRulesLoaded, true);
    note(kKvHasTotals, authorizer.mode() != KvAccessMode::enforced ||
                           authorizer.principal().may(KvPermission::connect, ""));
  }

  // On the replica's loop.
  void note_replica(ShardReplica* replica) {
    if (!replica || !replica->group() || replica->closing()) return;
    replica->refresh();
    const GroupStatus& status = replica->status();
    note(kKvHasReplica, true);
    note(kKvUnsettled, status.current_at_ns == 0);
    note(kKvReplicaCorrupt, *replica->health().problem() != '\0');
    note(kKvOutOfSpace, replica->leads() && status.no_space != 0);
    report_.leader_changes = replica->leader_changes();
  }

  // A node that cannot confirm its rules refuses its clients' linearizable requests.
  bool may_confirm() const {
    return request_.confirm_until_ns != 0 && has(kKvRulesLoaded) &&
           (report_.access_mode != KvAccessMode::enforced || !client_->rules_are_in_doubt(false));
  }

  void read(bool confirms) {
    if (!client_->router()->serving()) {
      return refuse({KvCode::starting, usual_message(KvCode::starting)});
    }
    KeyspaceCall call{keyspace_verb(root_, KvVersionedVerb::status),
                      confirms ? request_.confirm_until_ns : request_.deadline_ns,
                      confirms ? KvConsistency::linearizable : KvConsistency::stale,
                      confirms && has(kKvHasTotals) && (request_.flags & kKvProbeCreates) != 0,
                      client_->account};
    call_keyspace(client_->router(), std::move(call), [this, confirms](const KeyspaceReply& reply) {
      const bool has_reached_shard = reply.code == KvCode::ok || reply.code == kNoKeyspace ||
                                     reply.state.phase != KeyspacePhase::missing;
      if (confirms && !has_reached_shard) return read(false);
      if (confirms) report_.facts = (report_.facts | kKvConfirmed) & ~uint32_t{kKvUnsettled};
      complete(reply);
    });
  }

  void complete(const KeyspaceReply& reply) {
    const std::shared_ptr<const Topology> topology = client_->router()->current_topology();
    std::vector<KvClusterMember> members;
    for (const Member* each : topology->members) {
      members.push_back({each->number, 0, each->node_id.c_str(), each->raft_address.c_str()});
    }
    report_.members = members.data();
    report_.member_count = members.size();
    report_.read_code = reply.code;
    report_.leader = reply.leader;
    if (reply.code == KvCode::ok) {
      report_.status.term = reply.state.status.term;
      if (has(kKvHasTotals)) report_.status = reply.state.status;
    }
    note_quota(*topology->control);
    finish(reply.message);
  }

  void note_quota(const ControlState& control) {
    const uint64_t quota = smallest_quota_of(control, all_keys_);
    if (quota == UINT64_MAX) return;
    report_.quota_bytes = quota;
    report_.quota_used_bytes =
        report_.status.bytes + report_.status.keys * (all_keys_.size() + kItemHeaderBytes);
    note(kKvOutOfSpace, client_->service->quotas->refusal_of_key(all_keys_).has_value());
  }

  void finish(const char* message) {
    const std::unique_ptr<KeyspaceProbe> self(this);
    report_.message = message;
    KvCode counted = report_.code == KvCode::ok ? report_.read_code : report_.code;
    if (admission_) admission_->finish(&counted, &message);
    done_->done(&report_);
  }

  ClientContext* const client_;
  const Ref<Object> alive_;
  const KvProbeRequest request_;  // its name is no longer valid
  const std::string root_;
  const std::string all_keys_;
  KvProbeDone* const done_;
  std::optional<RequestAdmission> admission_;
  KvKeyspaceReport report_{};
};

}  // namespace

void probe_keyspace(ClientContext* client, const KvProbeRequest& request, KvProbeDone* done) {
  auto* probe = new KeyspaceProbe(client, request, done);
  if (!is_keyspace_name(text_of(request.keyspace))) {
    return probe->refuse({KvCode::bad_request, kKeyspaceNameRule});
  }
  if ((request.flags & kKvProbeAsRequest) == 0 || !client->must_wait(true)) return probe->start();
  client->hold(request.deadline_ns, [probe] { probe->start(); });
}

}  // namespace grey::kv
