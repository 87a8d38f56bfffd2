#include "versioned/keyspace_admin.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "cluster/reserved_key_actions.h"
#include "cluster/verb_fields.h"
#include "grey/common/base64.h"
#include "grey/common/keyspace_names.h"
#include "layout/keyspace_levels.h"
#include "layout/placement.h"
#include "lease/lease_limit.h"
#include "shard/versioned/keyspace_upkeep.h"
#include "versioned/import_batch.h"
#include "versioned/keyspace_call.h"

namespace grey::kv {

namespace {

using Respond = AdminOperation::Respond;

// A deletion that takes longer is reported as unfinished.
constexpr uint64_t kDeletionStepsNs = 1'000'000'000;

Document keyspace_error(const KeyspaceReply& reply) {
  if (reply.code == kNoKeyspace) return error_document(404, "not_found", reply.message, false);
  if (reply.code == KvCode::condition_failed) {
    return unsafe(
        "the keyspace is in the wrong state for this step of an import: it has keys, the import "
        "has not begun or has lost data, or another import or a deletion has taken over");
  }
  if (reply.code == KvCode::not_implemented)
    return error_document(501, "not_implemented", reply.message, false);
  if (reply.code == KvCode::unknown_outcome)
    return error_document(504, "unknown_outcome", reply.message, false);
  if (reply.code == KvCode::no_space) return error_document(507, "no_space", reply.message, true);
  if (reply.code == KvCode::internal) return error_document(500, "internal", reply.message, false);
  return error_document(503, reply.code == KvCode::starting ? "starting" : "no_quorum",
                        reply.message, true);
}

Document bad_keyspace_request(std::string_view message) {
  return error_document(400, "bad_request", message, false);
}

boost::json::object keyspace_json(const Router& router, const HistoryLimit& history,
                                  std::string_view name, const KeyspaceState& state) {
  constexpr std::array kPhaseNames = {"deleted", "active", "importing", "deleting"};
  const KvKeyspaceStatus& status = state.status;
  const uint64_t limit = history.of(*router.current_topology()->control, keyspace_root(name));
  return {{"name", name},
          {"state", kPhaseNames.at(static_cast<size_t>(state.phase))},
          {"shard", shard_of_group(router.map().group_of(view_of(keyspace_root(name))))},
          {"revision", status.revision},
          {"compacted_revision", status.compacted},
          {"keys", status.keys},
          {"bytes", status.bytes},
          {"history_bytes", status.history_bytes},
          {"history_limit_bytes", limit == 0 ? boost::json::value() : boost::json::value(limit)}};
}

Document keyspace_document(const boost::json::object& fields) {
  return {200, boost::json::serialize(fields)};
}

Async<Document> list_keyspaces_of_cluster(const HistoryLimit* history, Router* router,
                                          uint64_t deadline_ns) {
  std::map<std::string, boost::json::object> keyspaces;
  std::optional<Document> error;
  const auto add = [&](const KeyspaceReply* reply) {
    if (reply->code != KvCode::ok) error = keyspace_error(*reply);
    for (const KvVersionedItem& item : reply->items) {
      WireReader reader(item.value);
      keyspaces[string_of(item.key)] =
          keyspace_json(*router, *history, text_of(item.key), read_keyspace_state(&reader));
    }
  };
  Scope shards(router->calls());
  KeyspaceCall call{keyspace_verb("", kListKeyspaces), deadline_ns};
  for (const uint32_t group : router->map().live()) {
    call.group = group;
    shards.spawn(ask_keyspace(router, call), add);
  }
  co_await shards.join();
  if (error) co_return *error;
  boost::json::object out;
  boost::json::array& list = out["keyspaces"].emplace_array();
  for (auto& [name, keyspace] : keyspaces) list.push_back(std::move(keyspace));
  co_return keyspace_document(out);
}

// One action on one keyspace.
struct KeyspaceAction {
  RouterShared* shared;
  Router* router;
  const HistoryLimit* history;
  uint64_t deadline_ns;
  boost::json::object fields;
  std::string name = text_at(fields, "name");

  std::string root() const { return keyspace_root(name); }
  uint64_t now_ns() const { return router->own_loop()->now_ns(); }
  Async<const KeyspaceReply*> ask(Buffer command) const {
    return ask_keyspace(router, {std::move(command), deadline_ns});
  }
  boost::json::object describe(const KeyspaceState& state) const {
    return keyspace_json(*router, *history, name, state);
  }
};

Async<Document> create_named_keyspace(KeyspaceAction action) {
  const KeyspaceReply* reply = co_await action.ask(keyspace_verb(action.root(), kCreateKeyspace));
  if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
  boost::json::object out = action.describe(reply->state);
  out["created"] = reply->results.front().more != 0;
  co_return keyspace_document(out);
}

// Only the first step starts a deletion, so none can hit a keyspace that was created again.
Async<Document> delete_named_keyspace(KeyspaceAction action) {
  const uint64_t until_ns = action.now_ns() + kDeletionStepsNs;
  const KeyspaceReply* reply = co_await action.ask(keyspace_verb(action.root(), kDeleteKeyspace));
  if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
  bool is_deleting = reply->state.phase == KeyspacePhase::deleting;
  while (is_deleting && action.now_ns() < until_ns) {
    reply = co_await action.ask(keyspace_verb(action.root(), kTrimKeyspace));
    if (reply->code != KvCode::ok && reply->code != kNoKeyspace) break;
    is_deleting = reply->state.phase == KeyspacePhase::deleting;
  }
  co_return Document{200, is_deleting ? R"({"done":false})" : R"({"done":true})"};
}

Buffer import_verb(const KeyspaceAction& action, KvVersionedVerb verb, int64_t fence,
                   int64_t number, std::string_view key = "") {
  KvVersionedOperation operation{};
  operation.verb = verb;
  operation.lease = fence;
  operation.number = number;
  operation.key = view_of(key);
  return encode_keyspace_command(action.root(), {&operation, 1});
}

Async<Document> clear_for_import(const KeyspaceAction& action, int64_t fence) {
  std::optional<std::string> cursor = from_base64(text_at(action.fields, "cursor"));
  if (fence == 0 || !cursor || cursor->size() > action.router->max_key_bytes()) {
    co_return bad_keyspace_request(
        R"("clear" needs a "compacted_revision", and its "cursor" must be the last "next")");
  }
  const uint64_t until_ns = action.now_ns() + kDeletionStepsNs;
  const KeyspaceReply* reply = nullptr;
  do {
    reply = co_await action.ask(import_verb(action, kClearKeyspace, fence, 0, *cursor));
    if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
    cursor = string_of(reply->items.front().key);
    fence = import_fence(reply->state.status.compacted);
  } while (reply->results.front().more != 0 && action.now_ns() < until_ns);
  boost::json::object out = action.describe(reply->state);
  if (reply->results.front().more != 0) out["next"] = to_base64(*cursor);
  co_return keyspace_document(out);
}

Document check_import(const KeyspaceAction& action) {
  constexpr uint64_t kDefaultBatchBytes = 16 << 20;
  const uint64_t limit =
      action.shared->host->config()->size_bytes("limits.batch", kDefaultBatchBytes);
  const std::string problem =
      import_size_problem(*action.shared, *action.router, action.root(), limit, action.fields);
  if (!problem.empty()) return unsafe(problem);
  return keyspace_document(boost::json::object{{"max_batch_bytes", limit}});
}

Async<Document> run_import_step(KeyspaceAction action) {
  const std::string step = text_at(action.fields, "step");
  const std::optional<int64_t> fence = import_fence_at(action.fields);
  if (!fence) co_return bad_keyspace_request(kBadImportFence);
  if (step == "check" || step == "clear") {
    const ControlState& control = *action.router->current_topology()->control;
    if (control.cluster.level < kKeyspaceLimitsLevel)
      co_return level_unavailable(control, kKeyspaceLimitsLevel, "keyspace restores");
    if (step == "check") co_return check_import(action);
    co_return co_await clear_for_import(action, *fence);
  }
  const int64_t revision = integer_at(action.fields, "revision").value_or(0);
  if (step != "begin" && (step != "end" || revision < 1 || revision > kMaxImportedRevision)) {
    co_return bad_keyspace_request(
        R"("step" must be "check", "begin", "clear", or "end" with a "revision" from 1 to 2^60)");
  }
  const Buffer command = step == "begin" ? keyspace_verb(action.root(), kBeginImport)
                                         : import_verb(action, kEndImport, *fence, revision);
  const KeyspaceReply* reply = co_await action.ask(command);
  if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
  co_return keyspace_document(action.describe(reply->state));
}

Async<Document> import_into_keyspace(KeyspaceAction action) {
  Buffer command;
  const std::string problem =
      encode_import_batch(*action.shared, *action.router, action.root(), action.fields, &command);
  if (!problem.empty()) co_return bad_keyspace_request(problem);
  action.fields.clear();  // frees a large batch before the wait
  const KeyspaceReply* reply = co_await action.ask(std::move(command));
  if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
  if (reply->results.front().more != 0) co_return unsafe(kTooManyLeases);
  boost::json::object out = action.describe(reply->state);
  out["skipped"] = reply->results.front().count;
  co_return keyspace_document(out);
}

}  // namespace

void add_keyspace_actions(RouterShared* shared, const HistoryLimit* history, AdminTable* actions) {
  const auto when_serving = [shared](auto serve) {
    return [shared, serve](const VerbRequest& request, const Respond& respond) {
      Router* router = shared->routers.front().get();
      if (router->serving()) return serve(router, request, respond);
      respond(error_document(503, "starting", "this node is not serving as a member", true));
    };
  };
  const auto named = [&](auto act) {
    return when_serving([=](Router* router, const VerbRequest& request, const Respond& respond) {
      KeyspaceAction action{shared, router, history, request.deadline_ns, fields_of(request.body)};
      if (!is_keyspace_name(action.name)) return respond(bad_keyspace_request(kKeyspaceNameRule));
      router->calls()->spawn(act(std::move(action)), respond);
    });
  };
  const auto list = [history](Router* router, const VerbRequest& request, const Respond& respond) {
    router->calls()->spawn(list_keyspaces_of_cluster(history, router, request.deadline_ns),
                           respond);
  };
  actions->insert({
      {"keyspaces/list", {KvPermission::cluster_read, AdminKind::report, when_serving(list)}},
      {"reserved-keys/count",
       {KvPermission::cluster_read, AdminKind::report, when_serving(count_hidden_keys)}},
      {"keyspaces/create", {KvPermission::admin, AdminKind::change, named(create_named_keyspace)}},
      {"keyspaces/delete", {KvPermission::admin, AdminKind::change, named(delete_named_keyspace)}},
      {"keyspaces/import", {KvPermission::admin, AdminKind::change, named(run_import_step)}},
      {"keyspaces/items", {KvPermission::admin, AdminKind::data, named(import_into_keyspace)}},
  });
}

}  // namespace grey::kv
