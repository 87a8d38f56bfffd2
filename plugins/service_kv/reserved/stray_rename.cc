#include "reserved/stray_rename.h"

#include <algorithm>
#include <utility>

#include "grey/common/reserved_keys.h"
#include "shard/command.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

// Each holds a value, which no client's account covers.
constexpr uint32_t kConcurrentRenames = 4;

// An interrupted attempt has left the same value, which does not expire sooner.
bool is_earlier_copy(const Operation& existing, const Operation& original) {
  constexpr uint64_t kReadDelayMs = 10'000;
  const uint64_t ttl_ms = original.expires_ms;
  const bool lasts =
      existing.expires_ms == 0 || (ttl_ms != 0 && existing.expires_ms + kReadDelayMs >= ttl_ms);
  return existing.code == KvCode::ok && existing.value.text() == original.value.text() && lasts;
}

struct StrayRenameJob {
  // From `pause_ns` on, it starts no further key.
  Async<> work(uint64_t pause_ns) {
    while (!waiting.empty() && result.code == KvCode::ok &&
           (!has_started || router->own_loop()->now_ns() < pause_ns)) {
      has_started = true;
      const auto next = waiting.extract(waiting.begin());
      co_await rename(next.key(), next.mapped());
    }
  }

  Async<> rename(std::string key, uint64_t revision) {
    const auto conflict = [&] { result.conflicts.push_back(key); };
    const ShardReply original = co_await get(key);
    if (!original || original->code == KvCode::not_found) co_return;
    if (original->revision != revision) co_return conflict();

    const std::string name = renamed_key(key);
    Command put;
    put.type = CommandType::put;
    put.condition = KvCondition::missing;
    put.key = view_of(name);
    put.value = original->value.view();
    put.ttl_ms = original->expires_ms;
    const ShardReply stored = co_await write(OperationKind::put, put);
    if (!stored) co_return;
    if (stored->code != KvCode::ok) {
      const ShardReply existing = co_await get(name);
      if (!existing) co_return;
      if (!is_earlier_copy(*existing, *original)) co_return conflict();
    }

    Command erase;
    erase.type = CommandType::erase;
    erase.condition = KvCondition::revision_is;
    erase.revision = revision;
    erase.key = view_of(key);
    const ShardReply erased = co_await write(OperationKind::erase, erase);
    if (!erased) co_return;
    if (erased->code == KvCode::condition_failed && erased->revision != 0) co_return conflict();
    ++result.count;
  }

  Async<ShardReply> get(const std::string& key) {
    const Buffer payload = Buffer::copy_of(data_record_key(key));
    return ask(OperationKind::get, payload, {payload.data() + 1, key.size()});
  }

  Async<ShardReply> write(OperationKind kind, const Command& command) {
    const Buffer payload = encode_command(command);
    const uint8_t* key = payload.data() + payload.size() - command.key.size - command.value.size;
    return ask(kind, payload, {key, command.key.size});
  }

  // Null: the shard gave no result, and the job has failed.
  Async<ShardReply> ask(OperationKind kind, Buffer payload, ByteView key) {
    InternalCall call{kind, router->map().group_of(key), std::move(payload), deadline_ns};
    call.key = key;
    ShardReply reply = co_await router->calls()->ask_shard(std::move(call));
    const KvCode code = reply->code;
    if (code == KvCode::ok || code == KvCode::not_found || code == KvCode::condition_failed) {
      co_return reply;
    }
    result.code = code;
    result.message = *reply->message != '\0' ? reply->message : usual_message(code);
    co_return nullptr;
  }

  Router* const router;
  const uint64_t deadline_ns;
  std::map<std::string, uint64_t> waiting;
  bool has_started = false;
  RenamedKeys result = {};
};

}  // namespace

Async<RenamedKeys> rename_stray_keys(Router* router, StrayKeys keys, uint64_t deadline_ns) {
  const uint64_t now_ns = router->own_loop()->now_ns();
  const uint64_t pause_ns = now_ns + (std::max(deadline_ns, now_ns) - now_ns) / 2;
  StrayRenameJob job{router, deadline_ns, std::move(keys.revisions)};
  std::vector<Async<>> workers(kConcurrentRenames);
  for (Async<>& worker : workers) worker = job.work(pause_ns);
  co_await when_all(std::move(workers));
  job.result.next = job.waiting.empty() ? keys.next : job.waiting.begin()->first;
  co_return std::move(job.result);
}

}  // namespace grey::kv
