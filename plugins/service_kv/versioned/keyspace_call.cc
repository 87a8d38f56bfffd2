#include "versioned/keyspace_call.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "request/keyspace_read.h"
#include "shard/versioned/keyspace_keys.h"
#include "txn/level_wait.h"

namespace grey::kv {

namespace {

constexpr char kKeyspacesNeedLevel[] =
    "versioned keyspaces require feature level 4; upgrade all nodes, then run greyctl cluster "
    "finalize";

constexpr char kResultDropped[] =
    "the write was applied, but other clients hold the memory that its result needs";

const char* keyspace_message(KvCode code) {
  if (code == kRevisionCompacted) return "the revision has been compacted";
  if (code == kFutureRevision) return "the keyspace has not reached the revision";
  if (code == kNoKeyspace) return "no such keyspace; see greyctl etcd keyspace list";
  if (code == kNoKeyspaceLease) return "no such lease";
  if (code == kLeaseExists) return "the lease already exists";
  if (code == kKeyspaceInactive)
    return "the keyspace is being restored, imported or deleted; see greyctl doctor";
  if (code == KvCode::too_large) {
    return "the request covers too many keys or bytes; nothing was written. Use smaller "
           "ranges: a request that writes may cover 10000 keys and 32 MiB";
  }
  return usual_message(code);
}

// Deletes itself after its response.
class KeyspaceJob {
 public:
  KeyspaceJob(Router* router, KeyspaceCall call, KeyspaceDone done)
      : router_(router),
        call_(std::move(call)),
        done_(std::move(done)),
        head_(keyspace_command_head(call_.command.view())),
        kind_(kind_of(head_)),
        bytes_(call_.command.size()) {
    if (!is_poll_kind(kind_)) router_->begun(bytes_);
    if (kind_ == OperationKind::keyspace_read || call_.returns_values) {
      memory_.open(router->results(), call_.account.get());
    }
  }
  KeyspaceJob(const KeyspaceJob&) = delete;
  KeyspaceJob& operator=(const KeyspaceJob&) = delete;

  void start() {
    if (level() >= kKeyspaceLevel) {
      if (head_.writes) return write(expected_result_bytes());
      return send(kind_ == OperationKind::keyspace_read ? memory_.first_allowance(1) : UINT64_MAX);
    }
    const Refusal refusal = wait_for_level(router_, kKeyspaceLevel, call_.deadline_ns,
                                           kKeyspacesNeedLevel, [this] { start(); });
    if (refusal.code == KvCode::ok) return;
    router_->calls()->soon([this, refusal] { fail(refusal.code, refusal.message); });
  }

 private:
  ~KeyspaceJob() {
    if (!is_poll_kind(kind_)) router_->ended(bytes_);
  }

  uint32_t level() const { return router_->current_topology()->control->cluster.level; }

  uint64_t expected_result_bytes() const {
    if (!call_.returns_values) return 0;
    return std::min<uint64_t>(memory_.expected_bytes(), call_.limits.allowance_bytes);
  }

  // A write cannot be repeated with more memory, so it first reserves what it will probably need.
  void write(uint64_t result_bytes) {
    if (level() >= kKeyspaceLimitsLevel) {
      call_.command = with_limits(call_.command.view(), call_.limits);
      head_ = keyspace_command_head(call_.command.view());
    }
    if (!call_.returns_values) return send(UINT64_MAX);
    result_bytes = std::min(result_bytes, memory_.max_bytes());
    if (memory_.keep(result_bytes)) return send(UINT64_MAX);
    memory_.trim(0);
    memory_.reserve(result_bytes, &call_.deadline_ns, [this](bool granted) {
      granted ? send(UINT64_MAX) : fail(KvCode::busy, kNoResultMemory);
    });
  }

  void write_with_allowance(uint64_t bytes) {
    GREY_MARK("keyspace: a write is repeated with a larger allowance");
    call_.limits.allowance_bytes = static_cast<uint32_t>(bytes);
    if (call_.found_large) call_.found_large();
    write(bytes);
  }

  void send(uint64_t allowance_bytes) {
    const ByteView key = view_of(head_.root);
    const uint32_t group = key.size == 0 ? call_.group : router_->map().group_of(key);
    const bool is_idempotent = kind_ == OperationKind::keyspace_lease ||
                               head_.verb == KvVersionedVerb::inspect_lease ||
                               head_.verb == kCreateKeyspace || head_.verb == kImportItems;
    const KvConsistency consistency =
        kind_ == OperationKind::keyspace_read ? call_.consistency : KvConsistency::linearizable;
    router_->calls()->call({kind_, group, call_.command, call_.deadline_ns, is_idempotent,
                            allowance_bytes, consistency, key},
                           [this](const Operation& operation) { replied(operation); });
  }

  void replied(const Operation& operation) {
    if (operation.code == kResultWithheld) {
      return operation.is_write() ? write_with_allowance(operation.wanted_allowance)
                                  : send_with_memory(operation.read().withheld_bytes);
    }
    if (operation.code == kMoved) return fail(KvCode::no_quorum, "the shard has been split; retry");
    if (operation.code != KvCode::ok) return fail(operation.code, operation.message);
    if (kind_ == OperationKind::keyspace_read) {
      if (!memory_.keep(operation.value.size())) return send_with_memory(operation.value.size());
      memory_.note(operation.value.size());
    } else if (call_.returns_values) {
      if (!memory_.keep_or_buffer(operation.value.size())) {
        return fail(KvCode::unknown_outcome, kResultDropped);
      }
      memory_.note(operation.value.size());
    }
    KeyspaceReply reply;
    if (!reply.decode(operation.value)) return fail(KvCode::internal, "");
    if (reply.code == kNoKeyspace && std::exchange(call_.creates_keyspace, false)) return create();
    // The client may know the revision from a replica that is ahead of this one.
    if (reply.code == kFutureRevision &&
        std::exchange(call_.consistency, KvConsistency::linearizable) == KvConsistency::stale) {
      return start();
    }
    if (reply.code == kRevisionCompacted && was_overtaken(reply.state.status)) return start();
    reply.message = keyspace_message(reply.code);
    if (kind_ == OperationKind::keyspace_read)
      reply.leader = operation.read_as<KeyspaceReadProgress>().leader;
    if (reply.code == kKeyspaceInactive) reply.code = KvCode::starting;
    finish(reply);
  }

  // Whether a compaction has passed the revision that a read has chosen itself.
  bool was_overtaken(const KvKeyspaceStatus& status) const {
    KeyspaceCommand command;
    return kind_ == OperationKind::keyspace_read &&
           decode_keyspace_command(call_.command.view(), &command) &&
           std::ranges::none_of(command.operations, [&status](const KvVersionedOperation& each) {
             return each.verb == KvVersionedVerb::range && each.number > 0 &&
                    each.number < status.compacted;
           });
  }

  void send_with_memory(uint64_t bytes) {
    if (call_.found_large) call_.found_large();
    memory_.trim(0);
    memory_.reserve(bytes, &call_.deadline_ns, [this, bytes](bool granted) {
      granted ? send(bytes) : fail(KvCode::busy, kNoResultMemory);
    });
  }

  void create() {
    call_.consistency = KvConsistency::linearizable;
    call_keyspace(router_, {keyspace_verb(head_.root, kCreateKeyspace), call_.deadline_ns},
                  [this](const KeyspaceReply& reply) {
                    // The client's own request has had no effect.
                    if (reply.code == KvCode::unknown_outcome) return fail(KvCode::no_quorum, "");
                    reply.code == KvCode::ok ? start() : fail(reply.code, reply.message);
                  });
  }

  void fail(KvCode code, const char* message) {
    finish({code, *message != '\0' ? message : usual_message(code)});
  }

  void finish(const KeyspaceReply& reply) {
    done_(reply);
    delete this;
  }

  Router* const router_;
  KeyspaceCall call_;
  const KeyspaceDone done_;
  KeyspaceCommandHead head_;
  const OperationKind kind_;
  const uint64_t bytes_;
  ResultMemory memory_;
};

}  // namespace

void call_keyspace(Router* router, KeyspaceCall call, KeyspaceDone done) {
  const KvCode code = router->refusal();
  const KvVersionedVerb verb = keyspace_command_head(call.command.view()).verb;
  // The feeds and the janitor bound their own calls.
  const bool has_priority = verb == kReadChanges || verb == kTrimKeyspace ||
                            verb == kListKeyspaces ||
                            (verb == KvVersionedVerb::keep_alive && router->has_reserve());
  if (code == KvCode::ok || (code == KvCode::busy && has_priority)) {
    return (new KeyspaceJob(router, std::move(call), std::move(done)))->start();
  }
  router->calls()->soon([code, done = std::move(done)] { done({code, usual_message(code)}); });
}

Async<const KeyspaceReply*> ask_keyspace(Router* router, KeyspaceCall call) {
  Awaited<const KeyspaceReply*> replied;
  call_keyspace(router, std::move(call), [&](const KeyspaceReply& reply) { replied.set(&reply); });
  co_return co_await replied;
}

Buffer keyspace_verb(std::string_view root, KvVersionedVerb verb, int64_t number) {
  KvVersionedOperation operation{};
  operation.verb = verb;
  operation.number = number;
  return encode_keyspace_command(root, {&operation, 1});
}

// The records of the history are larger than the key and the value.
const char* keyspace_size_problem(const Router& router, std::string_view root,
                                  const KvVersionedOperation& operation) {
  constexpr uint64_t kKeyMarginBytes = 32;
  constexpr uint64_t kValueMarginBytes = 64;
  const auto fits = [&](ByteView key) {
    const auto zeros = static_cast<uint64_t>(std::ranges::count(text_of(key), '\0'));
    return 2 * root.size() + key.size + zeros + kKeyMarginBytes <= router.max_key_bytes();
  };
  // A list continues at its last key followed by a zero byte.
  ByteView key = operation.key;
  if (operation.verb == KvVersionedVerb::range && text_of(key).ends_with('\0')) --key.size;
  if (!fits(key) || !fits(operation.end)) return "a key exceeds limits.key";
  const bool value_fits = operation.value.size <= kMaxVersionedValueBytes &&
                          operation.value.size + kValueMarginBytes <= router.max_value_bytes();
  return value_fits ? nullptr : "a value exceeds 4 MiB or limits.value";
}

}  // namespace grey::kv
