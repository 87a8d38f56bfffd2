#include "cluster/cluster_operations.h"

#include "cluster/node_readiness.h"

namespace grey::kv {
namespace {

using Respond = AdminOperation::Respond;

}  // namespace

void add_cluster_documents(Gatherer* gatherer, ReplicaChecks* checks, AdminTable* documents) {
  const auto gathered = [gatherer](const VerbRequest& request, const Respond& respond) {
    gatherer->gather([respond, name = request.name](const ClusterView& view) {
      respond(make_document(name, view));
    });
  };
  const auto node_ready = [gatherer](const VerbRequest&, const Respond& respond) {
    gatherer->gather_locally(
        [respond](const ClusterView& view) { respond(node_ready_document(view)); });
  };
  const auto verified = [checks](const VerbRequest&, const Respond& respond) {
    respond({200, checks->json()});
  };
  documents->insert({
      {"readyz", {gathered}},
      {"readyz/node", {node_ready}},
      {"cluster/status", {gathered}},
      {"cluster/members", {gathered}},
      {"cluster/leader", {gathered}},
      {"cluster/replication", {gathered}},
      {"cluster/verify", {verified}},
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
  actions->insert({
      {"jobs/list", {on_leader}},
      {"jobs/get", {on_leader}},
      {"jobs/cancel", {on_leader}},
      {"members/add", {on_leader}},
      {"members/remove", {on_leader}},
      {"settings", {on_leader}},
      {"finalize", {on_leader}},
      {"rotate-gossip-key", {on_leader}},
      {"transfer", {transfer}},
      {"verify", {verify}},
  });
}

}  // namespace grey::kv
