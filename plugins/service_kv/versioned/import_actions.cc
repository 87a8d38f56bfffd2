#include "versioned/import_actions.h"

#include <boost/json.hpp>
#include <utility>

#include "grey/common/base64.h"
#include "layout/keyspace_levels.h"
#include "lease/lease_limit.h"
#include "shard/versioned/keyspace_upkeep.h"
#include "versioned/import_batch.h"
#include "versioned/keyspace_admin.h"
#include "versioned/keyspace_call.h"

namespace grey::kv {
namespace {

Async<Document> clear_for_import(const KeyspaceAction& keyspace, int64_t fence,
                                 std::string cursor) {
  const uint64_t until_ns = keyspace.now_ns() + kDeletionStepsNs;
  const KeyspaceReply* reply = nullptr;
  do {
    const keyspace_op::Clear clear{fence, view_of(cursor)};
    reply = co_await keyspace.ask(keyspace_op::encode(keyspace.root(), clear));
    if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
    cursor = string_of(reply->items.front().key);
    fence = import_fence(reply->state.status.compacted);
  } while (reply->results.front().more != 0 && keyspace.now_ns() < until_ns);
  boost::json::object out = keyspace.describe(reply->state);
  if (reply->results.front().more != 0) out["next"] = to_base64(cursor);
  co_return json_document(out);
}

Async<Document> change_import_phase(const KeyspaceAction& keyspace, Buffer command) {
  const KeyspaceReply* reply = co_await keyspace.ask(std::move(command));
  if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
  co_return json_document(keyspace.describe(reply->state));
}

Async<Document> write_import_batch(const KeyspaceAction& keyspace, Buffer command) {
  const KeyspaceReply* reply = co_await keyspace.ask(std::move(command));
  if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
  if (reply->results.front().more != 0) co_return unsafe(kTooManyLeases);
  boost::json::object out = keyspace.describe(reply->state);
  out["skipped"] = reply->results.front().count;
  co_return json_document(out);
}

Document check_import(const RouterShared& shared, const KeyspaceAction& keyspace,
                      const action::ImportStep& sizes) {
  constexpr uint64_t kDefaultBatchBytes = 16 << 20;
  const uint64_t limit = shared.host->config()->size_bytes("limits.batch", kDefaultBatchBytes);
  const std::string problem =
      import_size_problem(shared, *keyspace.router, keyspace.root(), limit, sizes);
  if (!problem.empty()) return unsafe(problem);
  const uint64_t max_ttl_ms =
      has_keyspace_extensions(*keyspace.router) ? kMaxKeyspaceLeaseTtlMs : kMaxVersionedLeaseTtlMs;
  return json_document(
      boost::json::object{{"max_batch_bytes", limit}, {"max_lease_ttl_s", max_ttl_ms / 1000}});
}

HandlerResult decide_clearing(const KeyspaceAction& keyspace, int64_t fence,
                              const action::ImportStep& arguments) {
  const std::optional<std::string> cursor = from_base64(arguments.cursor.value_or(""));
  if (fence == 0 || !cursor || cursor->size() > keyspace.router->max_key_bytes()) {
    return bad_request(
        R"("clear" needs a "compacted_revision", and its "cursor" must be the last "next")");
  }
  return PlannedChange{.finish = [=](bool) { return clear_for_import(keyspace, fence, *cursor); }};
}

HandlerResult decide_import(const RouterShared& shared, const KeyspaceAction& keyspace,
                            const action::ImportStep& arguments) {
  const std::string& step = arguments.step;
  const std::optional<int64_t> fence = import_fence_of(arguments.compacted_revision);
  if (!fence) return bad_request(kBadImportFence);
  if (step == "check" || step == "clear") {
    const ControlState& control = *keyspace.router->current_topology()->control;
    if (control.cluster.level < kKeyspaceLimitsLevel) {
      return level_unavailable(control, kKeyspaceLimitsLevel, "keyspace restores require");
    }
    if (step == "check") return check_import(shared, keyspace, arguments);
    return decide_clearing(keyspace, *fence, arguments);
  }
  const int64_t revision = number_or_zero(arguments.revision);
  if (step != "begin" && (step != "end" || revision < 1 || revision > kMaxImportedRevision)) {
    return bad_request(
        R"("step" must be "check", "begin", "clear", or "end" with a "revision" from 1 to 2^60)");
  }
  const Buffer command =
      step == "begin"
          ? keyspace_op::encode<keyspace_op::BeginImport>(keyspace.root())
          : keyspace_op::encode(keyspace.root(), keyspace_op::EndImport{*fence, revision});
  return PlannedChange{.finish = [=](bool) { return change_import_phase(keyspace, command); }};
}

HandlerResult decide_import(const RouterShared& shared, const KeyspaceAction& keyspace,
                            const action::ImportItems& batch) {
  Buffer command;
  const std::string problem =
      encode_import_batch(shared, *keyspace.router, keyspace.root(), batch, &command);
  if (!problem.empty()) return bad_request(problem);
  return PlannedChange{.finish = [=](bool) { return write_import_batch(keyspace, command); }};
}

}  // namespace

void add_import_actions(RouterShared* shared, const HistoryLimit* history,
                        ActionDispatcher* actions) {
  Router* router = shared->routers.front().get();
  const auto decide = [=](const auto& arguments, const ActionCall& call) -> HandlerResult {
    const KeyspaceAction keyspace{router, history, call.deadline_ns(), arguments.name};
    if (const auto refusal = keyspace.refusal()) return *refusal;
    return decide_import(*shared, keyspace, arguments);
  };
  actions->serve<action::ImportStep>(router->calls(), decide);
  actions->serve<action::ImportItems>(router->calls(), decide);
}

}  // namespace grey::kv
