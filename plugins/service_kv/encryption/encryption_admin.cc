#include "encryption/encryption_admin.h"

#include <algorithm>
#include <utility>

#include "cluster/previews.h"
#include "cluster/verb_fields.h"

namespace grey::kv {
namespace {

constexpr char kStatusAction[] = "encryption/status";
constexpr char kRotateAction[] = "encryption/rotate";
constexpr char kRewriteAction[] = "encryption/rewrite";
// A release whose highest feature level is lower has no encryption, and is not asked.
constexpr uint32_t kEncryptionReleaseLevel = 5;
// A key command may take longer than any request's timeout.
constexpr uint64_t kRotationWaitNs = 120'000'000'000;
constexpr uint64_t kLeastUsageWaitNs = 500'000'000;

bool is_rotation(const VerbRequest& request) {
  return action_name(request.name) == kRotateAction;
}

boost::json::object failed_entry(const VerbRequest& request, const std::string& error) {
  if (is_rotation(request)) return node_entry(NodeRotation{.error = error});
  return node_entry(NodeEncryptionState{.error = error});
}

boost::json::object older_release_entry(const VerbRequest& request) {
  if (is_rotation(request)) return failed_entry(request, "its release has no encryption at rest");
  return node_entry(NodeEncryptionState());
}

boost::json::object replied_entry(const VerbRequest& request,
                                  const std::optional<Document>& reply) {
  if (!reply || reply->http_status == 504) {
    return failed_entry(request, is_rotation(request) && !is_preview(request)
                                     ? "the node did not respond, but may have rotated its keys"
                                     : "the node did not respond in time");
  }
  boost::json::object entry = fields_of(reply->json);
  const bool is_entry = entry.contains("data_key") || !text_at(entry, "error").empty();
  if (reply->http_status == 200 && is_entry) return entry;
  return failed_entry(request, "the node is unreachable, or does not support the request");
}

}  // namespace

EncryptionAdmin::EncryptionAdmin(Loop* loop, PeerRpc* rpc, Gatherer* gatherer, NodeEncryption* own)
    : JobComponent(loop), rpc_(rpc), gatherer_(gatherer), own_(own) {}

void EncryptionAdmin::add_actions(AdminTable* actions, ClusterVerbs* verbs) {
  const auto run = [this](const VerbRequest& request, const AdminOperation::Respond& respond) {
    scope_.spawn(serve_client(request), respond);
  };
  actions->insert({kStatusAction, {KvPermission::cluster_read, AdminKind::report, run}});
  for (const char* name : {kRotateAction, kRewriteAction}) {
    actions->insert({name, {KvPermission::admin, AdminKind::recovery, run}});
    add_preview(actions, name);
  }
  for (const char* name : {kStatusAction, kRotateAction, kRewriteAction}) {
    verbs->serve_on_any_node(name, std::bind_front(&EncryptionAdmin::serve_peer, this));
  }
}

Async<Document> EncryptionAdmin::serve_client(VerbRequest request) {
  if (!fields_of(request.body).empty()) {
    co_return error_document(400, "bad_request", "this operation takes no arguments", false);
  }
  request.body = "{}";
  const Gatherer::View view = co_await gatherer_->gather();
  if (!view->topology || scope_.stopping()) {
    co_return error_document(503, "starting", "this node is not serving as a member", true);
  }
  const uint64_t least_ns = is_rotation(request) ? kRotationWaitNs : kLeastUsageWaitNs;
  request.deadline_ns = std::max(request.deadline_ns, scope_.now_ns() + least_ns);
  const std::vector<const Member*>& members = view->topology->members;
  NodeEntries nodes(members.size());
  std::vector<Async<>> calls;
  for (size_t i = 0; i < members.size(); ++i) {
    nodes[i]["id"] = members[i]->node_id;
    calls.push_back(ask(*view, members[i]->number, request, &nodes[i]));
  }
  co_await when_all(std::move(calls));
  if (request.name == kStatusAction) co_return encryption_status_document(nodes);
  if (is_rotation(request)) co_return rotation_document(nodes, is_preview(request));
  co_return rewrite_document(nodes, is_preview(request));
}

Async<> EncryptionAdmin::ask(const ClusterView& view, uint32_t node, const VerbRequest& request,
                             boost::json::object* out) {
  boost::json::object entry;
  const auto report = view.reports.find(node);
  if (report == view.reports.end()) {
    entry = failed_entry(request, "the node is unreachable");
  } else if (report->second.highest_level < kEncryptionReleaseLevel) {
    entry = older_release_entry(request);
  } else {
    const std::optional<Document> reply = co_await relay_verb(rpc_, &scope_, node, request);
    entry = replied_entry(request, reply);
  }
  for (const auto& field : entry) out->emplace(field.key(), field.value());
}

Async<Document> EncryptionAdmin::serve_peer(VerbRequest request) {
  Document reply;
  if (is_rotation(request)) {
    const NodeRotation rotation = co_await own_->rotate(is_preview(request));
    reply.json = boost::json::serialize(node_entry(rotation));
  } else {
    const NodeEncryptionState state = co_await own_->state(request.name == kRewriteAction);
    reply.json = boost::json::serialize(node_entry(state));
  }
  co_return reply;
}

}  // namespace grey::kv
