#include "versioned/keyspace_admin.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <memory>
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

void list_keyspaces_of_cluster(const HistoryLimit* history, Router* router,
                               const VerbRequest& request, const Respond& respond) {
  struct Listing {
    size_t waiting = 0;
    std::map<std::string, boost::json::object> keyspaces;
    std::optional<Document> error;
  };
  const auto listing = std::make_shared<Listing>();
  const auto listed = [history, router, listing, respond](const KeyspaceReply& reply) {
    if (reply.code != KvCode::ok) listing->error = keyspace_error(reply);
    for (const KvVersionedItem& item : reply.items) {
      WireReader reader(item.value);
      listing->keyspaces[string_of(item.key)] =
          keyspace_json(*router, *history, text_of(item.key), read_keyspace_state(&reader));
    }
    if (--listing->waiting != 0) return;
    if (listing->error) return respond(*listing->error);
    boost::json::array list;
    for (auto& [name, keyspace] : listing->keyspaces) list.push_back(std::move(keyspace));
    respond({200, boost::json::serialize(boost::json::object{{"keyspaces", std::move(list)}})});
  };
  const Buffer command = keyspace_verb("", kListKeyspaces);
  for (const uint32_t group : router->map().live()) {
    ++listing->waiting;
    call_keyspace(router,
                  {command, request.deadline_ns, KvConsistency::linearizable, false, {}, group},
                  listed);
  }
}

// One action on one keyspace.
struct KeyspaceAction {
  Router* router;
  const HistoryLimit* history;
  std::string name;
  uint64_t deadline_ns;
  Respond respond;

  std::string root() const { return keyspace_root(name); }

  // `describe` adds the fields that depend on the result.
  template <typename Describe>
  void run(Buffer command, Describe describe) const {
    call_keyspace(router, {std::move(command), deadline_ns},
                  [action = *this, describe](const KeyspaceReply& reply) {
                    if (reply.code != KvCode::ok) return action.respond(keyspace_error(reply));
                    boost::json::object out =
                        keyspace_json(*action.router, *action.history, action.name, reply.state);
                    const std::optional<Document> error = describe(reply.results.front(), &out);
                    action.respond(error.value_or(Document{200, boost::json::serialize(out)}));
                  });
  }
  void run(Buffer command) const {
    run(std::move(command),
        [](const KvVersionedResult&, boost::json::object*) { return std::optional<Document>(); });
  }
};

void create_named_keyspace(const KeyspaceAction& action, const boost::json::object& /*fields*/) {
  action.run(keyspace_verb(action.root(), kCreateKeyspace),
             [](const KvVersionedResult& result, boost::json::object* out) {
               (*out)["created"] = result.more != 0;
               return std::optional<Document>();
             });
}

// Only the first step starts a deletion, so none can hit a keyspace that was created again.
void delete_in_steps(const KeyspaceAction& action, KvVersionedVerb verb, uint64_t until_ns) {
  call_keyspace(
      action.router, {keyspace_verb(action.root(), verb), action.deadline_ns},
      [action, verb, until_ns](const KeyspaceReply& reply) {
        const bool is_gone = verb == kTrimKeyspace && reply.code == kNoKeyspace;
        const bool has_failed = reply.code != KvCode::ok && !is_gone;
        if (has_failed && verb == kDeleteKeyspace) return action.respond(keyspace_error(reply));
        const bool is_deleting = has_failed || reply.state.phase == KeyspacePhase::deleting;
        if (is_deleting && !has_failed && action.router->own_loop()->now_ns() < until_ns) {
          return delete_in_steps(action, kTrimKeyspace, until_ns);
        }
        action.respond({200, is_deleting ? R"({"done":false})" : R"({"done":true})"});
      });
}

void delete_named_keyspace(const KeyspaceAction& action, const boost::json::object& /*fields*/) {
  delete_in_steps(action, kDeleteKeyspace, action.router->own_loop()->now_ns() + kDeletionStepsNs);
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

void clear_in_steps(const KeyspaceAction& action, int64_t fence, std::string_view first,
                    uint64_t until_ns) {
  call_keyspace(
      action.router, {import_verb(action, kClearKeyspace, fence, 0, first), action.deadline_ns},
      [action, until_ns](const KeyspaceReply& reply) {
        if (reply.code != KvCode::ok) return action.respond(keyspace_error(reply));
        const bool has_more = reply.results.front().more != 0;
        const std::string_view next = text_of(reply.items.front().key);
        if (has_more && action.router->own_loop()->now_ns() < until_ns) {
          return clear_in_steps(action, import_fence(reply.state.status.compacted), next, until_ns);
        }
        boost::json::object out =
            keyspace_json(*action.router, *action.history, action.name, reply.state);
        if (has_more) out["next"] = to_base64(next);
        action.respond({200, boost::json::serialize(out)});
      });
}

void clear_for_import(const KeyspaceAction& action, int64_t fence,
                      const boost::json::object& fields) {
  const std::optional<std::string> first = from_base64(text_at(fields, "cursor"));
  if (fence == 0 || !first || first->size() > action.router->max_key_bytes()) {
    return action.respond(bad_keyspace_request(
        R"("clear" needs a "compacted_revision", and its "cursor" must be the last "next")"));
  }
  clear_in_steps(action, fence, *first, action.router->own_loop()->now_ns() + kDeletionStepsNs);
}

void check_import(RouterShared* shared, const KeyspaceAction& action,
                  const boost::json::object& fields) {
  constexpr uint64_t kDefaultBatchBytes = 16 << 20;
  const uint64_t limit = shared->host->config()->size_bytes("limits.batch", kDefaultBatchBytes);
  const std::string problem =
      import_size_problem(*shared, *action.router, action.root(), limit, fields);
  if (!problem.empty()) return action.respond(unsafe(problem));
  action.respond({200, boost::json::serialize(boost::json::object{{"max_batch_bytes", limit}})});
}

void run_import_step(RouterShared* shared, const KeyspaceAction& action,
                     const boost::json::object& fields) {
  const std::string step = text_at(fields, "step");
  const std::optional<int64_t> fence = import_fence_at(fields);
  if (!fence) return action.respond(bad_keyspace_request(kBadImportFence));
  if (step == "begin") return action.run(keyspace_verb(action.root(), kBeginImport));
  if (step == "check" || step == "clear") {
    const ControlState& control = *action.router->current_topology()->control;
    if (control.cluster.level < kKeyspaceLimitsLevel)
      return action.respond(level_unavailable(control, kKeyspaceLimitsLevel, "keyspace restores"));
    return step == "check" ? check_import(shared, action, fields)
                           : clear_for_import(action, *fence, fields);
  }
  const std::optional<int64_t> revision = integer_at(fields, "revision");
  if (step != "end" || !revision || *revision < 1 || *revision > kMaxImportedRevision) {
    return action.respond(bad_keyspace_request(
        R"("step" must be "check", "begin", "clear", or "end" with a "revision" from 1 to 2^60)"));
  }
  action.run(import_verb(action, kEndImport, *fence, *revision));
}

void import_into_keyspace(RouterShared* shared, const KeyspaceAction& action,
                          const boost::json::object& fields) {
  Buffer command;
  const std::string problem =
      encode_import_batch(*shared, *action.router, action.root(), fields, &command);
  if (!problem.empty()) return action.respond(bad_keyspace_request(problem));
  action.run(std::move(command), [](const KvVersionedResult& result, boost::json::object* out) {
    (*out)["skipped"] = result.count;
    if (result.more == 0) return std::optional<Document>();
    return std::optional(unsafe(kTooManyLeases));
  });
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
  const auto named = [&when_serving, history](auto act) {
    return when_serving(
        [act, history](Router* router, const VerbRequest& request, const Respond& respond) {
          const boost::json::object fields = fields_of(request.body);
          const KeyspaceAction action{router, history, text_at(fields, "name"), request.deadline_ns,
                                      respond};
          if (!is_keyspace_name(action.name))
            return respond(bad_keyspace_request(kKeyspaceNameRule));
          act(action, fields);
        });
  };
  const auto import_step = std::bind_front(run_import_step, shared);
  const auto import_items = std::bind_front(import_into_keyspace, shared);
  actions->insert({
      {"keyspaces/list",
       {KvPermission::cluster_read, AdminKind::report,
        when_serving(std::bind_front(list_keyspaces_of_cluster, history))}},
      {"reserved-keys/count",
       {KvPermission::cluster_read, AdminKind::report, when_serving(count_hidden_keys)}},
      {"keyspaces/create", {KvPermission::admin, AdminKind::change, named(create_named_keyspace)}},
      {"keyspaces/delete", {KvPermission::admin, AdminKind::change, named(delete_named_keyspace)}},
      {"keyspaces/import", {KvPermission::admin, AdminKind::change, named(import_step)}},
      {"keyspaces/items", {KvPermission::admin, AdminKind::data, named(import_items)}},
  });
}

}  // namespace grey::kv
