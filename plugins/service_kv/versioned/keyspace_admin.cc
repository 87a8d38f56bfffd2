#include "versioned/keyspace_admin.h"

#include <array>
#include <boost/json.hpp>
#include <utility>

#include "grey/common/keyspace_names.h"
#include "layout/placement.h"
#include "shard/versioned/keyspace_upkeep.h"

namespace grey::kv {
namespace {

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

}  // namespace

std::optional<Document> KeyspaceAction::refusal() const {
  if (!router->serving()) return not_serving();
  if (!is_keyspace_name(name)) return bad_request(kKeyspaceNameRule);
  return std::nullopt;
}

std::string KeyspaceAction::root() const {
  return keyspace_root(name);
}

Async<const KeyspaceReply*> KeyspaceAction::ask(Buffer command) const {
  return ask_keyspace(router, {std::move(command), deadline_ns});
}

boost::json::object KeyspaceAction::describe(const KeyspaceState& state) const {
  return keyspace_json(*router, *history, name, state);
}

Document keyspace_error(const KeyspaceReply& reply) {
  // Released versions of greyctl try another endpoint after 503, but end an import after 429.
  if (reply.code == KvCode::busy) return error_document(KvCode::no_quorum, reply.message);
  if (reply.code != KvCode::condition_failed) return error_document(reply.code, reply.message);
  return unsafe(
      "the keyspace is in the wrong state for this step of an import: it has keys, the import "
      "has not begun or has lost data, or another import or a deletion has taken over");
}

Async<std::optional<Document>> list_keyspaces_of_cluster(
    Router* router, const HistoryLimit* history, uint64_t deadline_ns,
    std::map<std::string, boost::json::object>* out) {
  if (!router->serving()) co_return not_serving();
  std::optional<Document> error;
  const auto add = [&](const KeyspaceReply* reply) {
    if (reply->code != KvCode::ok) error = keyspace_error(*reply);
    for (const KvVersionedItem& item : reply->items) {
      WireReader reader(item.value);
      (*out)[string_of(item.key)] =
          keyspace_json(*router, *history, text_of(item.key), read_keyspace_state(&reader));
    }
  };
  Scope shards(router->calls());
  KeyspaceCall call{keyspace_op::encode<keyspace_op::ListKeyspaces>(""), deadline_ns};
  for (const uint32_t group : router->map().live()) {
    call.group = group;
    shards.spawn(ask_keyspace(router, call), add);
  }
  co_await shards.join();
  co_return error;
}

Async<std::optional<Document>> create_named_keyspace(const KeyspaceAction& keyspace,
                                                     boost::json::object* out) {
  const KeyspaceReply* reply =
      co_await keyspace.ask(keyspace_op::encode<keyspace_op::Create>(keyspace.root()));
  if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
  *out = keyspace.describe(reply->state);
  (*out)["created"] = reply->results.front().more != 0;
  co_return std::nullopt;
}

// Only the first step starts a deletion, so none can hit a keyspace that was created again.
Async<std::optional<Document>> delete_named_keyspace(const KeyspaceAction& keyspace,
                                                     boost::json::object* out) {
  const uint64_t until_ns = keyspace.now_ns() + kDeletionStepsNs;
  const KeyspaceReply* reply =
      co_await keyspace.ask(keyspace_op::encode<keyspace_op::Delete>(keyspace.root()));
  if (reply->code != KvCode::ok) co_return keyspace_error(*reply);
  bool is_deleting = reply->state.phase == KeyspacePhase::deleting;
  while (is_deleting && keyspace.now_ns() < until_ns) {
    reply = co_await keyspace.ask(keyspace_op::encode<keyspace_op::Trim>(keyspace.root()));
    if (reply->code != KvCode::ok && reply->code != kNoKeyspace) break;
    is_deleting = reply->state.phase == KeyspacePhase::deleting;
  }
  (*out)["done"] = !is_deleting;
  co_return std::nullopt;
}

}  // namespace grey::kv
