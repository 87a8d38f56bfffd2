#include "cluster/cluster_operations.h"

#include "cluster/node_readiness.h"
#include "cluster/previews.h"

namespace grey::kv {
namespace {

using Respond = AdminOperation::Respond;

}  // namespace

void add_cluster_documents(Scope* scope, Gatherer* gatherer, ReplicaChecks* checks,
                           AdminTable* documents) {
  const auto gathered = [scope, gatherer](const VerbRequest& request, const Respond& respond) {
    scope->spawn(gatherer->gather(), [respond, name = request.name](const auto& view) {
      respond(make_document(name, *view));
    });
  };
  const auto with_usage = [scope, gatherer](const VerbRequest& request, const Respond& respond) {
    scope->spawn(gatherer->gather_with_usage(), [respond, name = request.name](const auto& view) {
      respond(make_document(name, *view));
    });
  };
  const auto node_ready = [scope, gatherer](const VerbRequest&, const Respond& respond) {
    scope->spawn(gatherer->gather_locally(),
                 [respond](const auto& view) { respond(node_ready_document(*view)); });
  };
  const auto verified = [checks](const VerbRequest&, const Respond& respond) {
    respond({200, checks->json()});
  };
  documents->insert({
      {"readyz", {KvPermission::none, AdminKind::report, gathered}},
      {"readyz/node", {KvPermission::none, AdminKind::report, node_ready}},
      {"cluster/status", {KvPermission::cluster_read, AdminKind::report, with_usage}},
      {"cluster/members", {KvPermission::cluster_read, AdminKind::report, with_usage}},
      {"cluster/leader", {KvPermission::cluster_read, AdminKind::report, gathered}},
      {"cluster/replication", {KvPermission::cluster_read, AdminKind::report, gathered}},
      {"cluster/verify", {KvPermission::cluster_read, AdminKind::report, verified}},
  });
}

void add_cluster_actions(ClusterVerbs* verbs, Transfers* transfers, ReplicaChecks* checks,
                         AdminTable* actions) {
  const auto on_leader = [verbs](const VerbRequest& request, const Respond& respond) {
    verbs->request(request, respond);
  };
  const auto transfer = [transfers](const VerbRequest& request, const Respond& respond) {
    transfers->request(view_of(request.body), request.deadline_ns, respond);
  };
  const auto verify = [checks](const VerbRequest&, const Respond& respond) {
    respond(checks->begin()
                ? Document{200, checks->json()}
                : error_document(503, "starting", "this node has not joined a cluster yet", true));
  };
  const auto settings = [verbs](const VerbRequest& request, const Respond& respond) {
    verbs->get_settings(request.deadline_ns, respond);
  };
  actions->insert({
      {"settings/get", {KvPermission::cluster_read, AdminKind::report, settings}},
      {"jobs/list", {KvPermission::cluster_read, AdminKind::report, on_leader}},
      {"jobs/get", {KvPermission::cluster_read, AdminKind::report, on_leader}},
      {"jobs/cancel", {KvPermission::cluster_write, AdminKind::change, on_leader}},
      {"members/add", {KvPermission::cluster_write, AdminKind::change, on_leader}},
      {"members/remove", {KvPermission::cluster_write, AdminKind::change, on_leader}},
      {"settings", {KvPermission::cluster_write, AdminKind::change, on_leader}},
      {"finalize", {KvPermission::cluster_write, AdminKind::change, on_leader}},
      {"rotate-gossip-key", {KvPermission::cluster_write, AdminKind::change, on_leader}},
      {"split", {KvPermission::cluster_write, AdminKind::change, on_leader}},
      {"reserved-keys/rename", {KvPermission::admin, AdminKind::change, on_leader}},
      {"transfer", {KvPermission::cluster_write, AdminKind::change, transfer}},
      {"verify", {KvPermission::cluster_write, AdminKind::change, verify}},
  });
  for (const char* name : {"jobs/cancel", "members/add", "members/remove", "settings", "finalize",
                           "rotate-gossip-key"}) {
    add_preview(actions, name);
  }
  add_preview(actions, "transfer", [transfers](const VerbRequest& request, const Respond& respond) {
    transfers->preview(view_of(request.body), respond);
  });
  add_preview(actions, "verify",
              [](const VerbRequest&, const Respond& respond) { respond(preview_document(true)); });
}

}  // namespace grey::kv
