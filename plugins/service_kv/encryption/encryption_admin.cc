#include "encryption/encryption_admin.h"

#include <algorithm>
#include <utility>

#include "admin/json_fields.h"

namespace grey::kv {
namespace {

// A release whose highest feature level is lower has no encryption, and is not asked.
constexpr uint32_t kEncryptionReleaseLevel = 5;
// A key command may take longer than any request's timeout.
constexpr uint64_t kRotationWaitNs = 120'000'000'000;
constexpr uint64_t kLeastUsageWaitNs = 500'000'000;

bool is_rotation(const ActionCall& call) {
  return call.is<action::RotateKeys>();
}

boost::json::object failed_entry(const ActionCall& call, const std::string& error) {
  if (is_rotation(call)) return node_entry(NodeRotation{.error = error});
  return node_entry(NodeEncryptionState{.error = error});
}

boost::json::object older_release_entry(const ActionCall& call) {
  if (is_rotation(call)) return failed_entry(call, "its release has no encryption at rest");
  return node_entry(NodeEncryptionState());
}

boost::json::object replied_entry(const ActionCall& call, const std::optional<Document>& reply) {
  if (!reply || reply->http_status == 504) {
    return failed_entry(call, is_rotation(call) && !call.is_dry_run
                                  ? "the node did not respond, but may have rotated its keys"
                                  : "the node did not respond in time");
  }
  boost::json::object entry = fields_of(reply->json);
  const bool is_entry = entry.contains("data_key") || !text_at(entry, "error").empty();
  if (reply->http_status == 200 && is_entry) return entry;
  return failed_entry(call, "the node is unreachable, or does not support the request");
}

template <typename Result>
Async<Document> entry_response(Async<Result> job) {
  const Result result = co_await job;
  co_return json_document(node_entry(result));
}

}  // namespace

EncryptionAdmin::EncryptionAdmin(Loop* loop, PeerRpc* rpc, Gatherer* gatherer, NodeEncryption* own)
    : JobComponent(loop), rpc_(rpc), gatherer_(gatherer), own_(own) {}

void EncryptionAdmin::add_actions(ActionDispatcher* actions) {
  actions->serve<action::GetEncryptionStatus>(
      &scope_, [this](const auto&, const auto&) { return entry_response(own_->state(false)); });
  actions->serve<action::RotateKeys>(&scope_, std::bind_front(&EncryptionAdmin::rotate, this));
  actions->serve<action::RewriteFiles>(&scope_, std::bind_front(&EncryptionAdmin::rewrite, this));
  const auto ask_all = std::bind_front(&EncryptionAdmin::ask_members, this);
  actions->coordinate<action::GetEncryptionStatus>(ask_all);
  actions->coordinate<action::RotateKeys>(ask_all);
  actions->coordinate<action::RewriteFiles>(ask_all);
}

Async<Document> EncryptionAdmin::ask_members(const ActionCall& call) {
  const Gatherer::View view = co_await gatherer_->gather();
  if (!view->topology || scope_.stopping()) co_return not_serving();
  const std::vector<const Member*>& members = view->topology->members;
  NodeEntries nodes(members.size());
  std::vector<Async<>> calls;
  for (size_t i = 0; i < members.size(); ++i) {
    nodes[i]["id"] = members[i]->node_id;
    calls.push_back(ask(*view, members[i]->number, call, &nodes[i]));
  }
  co_await when_all(std::move(calls));
  if (call.is<action::GetEncryptionStatus>()) co_return encryption_status_document(nodes);
  if (is_rotation(call)) co_return rotation_document(nodes, call.is_dry_run);
  co_return rewrite_document(nodes, call.is_dry_run);
}

Async<> EncryptionAdmin::ask(const ClusterView& view, uint32_t node, const ActionCall& call,
                             boost::json::object* out) {
  boost::json::object entry;
  const auto report = view.reports.find(node);
  if (report == view.reports.end()) {
    entry = failed_entry(call, "the node is unreachable");
  } else if (report->second.highest_level < kEncryptionReleaseLevel) {
    entry = older_release_entry(call);
  } else {
    VerbRequest request = call.request;
    const uint64_t least_ns = is_rotation(call) ? kRotationWaitNs : kLeastUsageWaitNs;
    request.deadline_ns = std::max(request.deadline_ns, scope_.now_ns() + least_ns);
    const std::optional<Document> reply = co_await relay_verb(rpc_, &scope_, node, request);
    entry = replied_entry(call, reply);
  }
  for (const auto& field : entry) out->emplace(field.key(), field.value());
}

Async<HandlerResult> EncryptionAdmin::rotate(const action::RotateKeys& /*arguments*/,
                                             const ActionCall& call) {
  if (call.is_dry_run) co_return co_await entry_response(own_->rotate(true));
  PlannedChange change;
  change.finish = [this](bool) { return entry_response(own_->rotate(false)); };
  co_return change;
}

Async<HandlerResult> EncryptionAdmin::rewrite(const action::RewriteFiles& /*arguments*/,
                                              const ActionCall& call) {
  if (call.is_dry_run) co_return co_await entry_response(own_->state(false));
  PlannedChange change;
  change.finish = [this](bool) { return entry_response(own_->state(true)); };
  co_return change;
}

}  // namespace grey::kv
