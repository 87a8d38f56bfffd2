#include "cluster/cluster_operations.h"

#include "admin/cluster_arguments.h"
#include "cluster/documents.h"
#include "cluster/node_readiness.h"

namespace grey::kv {
namespace {

using Respond = DocumentSource::Respond;

}  // namespace

void add_cluster_documents(Scope* scope, Gatherer* gatherer, ReplicaChecks* checks,
                           DocumentTable* documents) {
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
      {"readyz", {KvPermission::none, gathered}},
      {"readyz/node", {KvPermission::none, node_ready}},
      {"cluster/status", {KvPermission::cluster_read, with_usage}},
      {"cluster/members", {KvPermission::cluster_read, with_usage}},
      {"cluster/leader", {KvPermission::cluster_read, gathered}},
      {"cluster/replication", {KvPermission::cluster_read, gathered}},
      {"cluster/verify", {KvPermission::cluster_read, verified}},
  });
}

void serve_verification(Scope* scope, ReplicaChecks* checks, ActionDispatcher* actions) {
  const auto begin = [checks](bool /*has_edited*/) {
    return respond_with(checks->begin() ? Document{200, checks->json()}
                                        : error_document(KvCode::starting,
                                                         "this node has not joined a cluster yet"));
  };
  actions->serve<action::Verify>(
      scope, [begin](const auto&, const auto&) { return PlannedChange{.finish = begin}; });
}

}  // namespace grey::kv
