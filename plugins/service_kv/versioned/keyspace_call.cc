#include "versioned/keyspace_call.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "grey/glue/mark.h"
#include "layout/short_revisions.h"
#include "request/keyspace_read.h"
#include "request/large_write_gate.h"
#include "shard/versioned/keyspace_keys.h"
#include "txn/level_wait.h"

namespace grey::kv {

namespace {

constexpr char kKeyspacesNeedLevel[] =
    "versioned keyspaces require feature level 4; upgrade all nodes, then run greyctl cluster "
    "finalize";

constexpr char kResultDropped[] =
    "the write was applied, but other clients hold the memory that its result needs";

const char* keyspace_message(KvCode code, bool is_read) {
  if (code == kRevisionCompacted) return "the revision has been compacted";
  if (code == kFutureRevision) return "the keyspace has not reached the revision";
  if (code == kNoKeyspace) return "no such keyspace; see greyctl etcd keyspace list";
  if (code == kNoKeyspaceLease) return "no such lease";
  if (code == kLeaseExists) return "the lease already exists";
  if (code == kKeyspaceInactive)
    return "the keyspace is being restored, imported or deleted; see greyctl doctor";
  if (code == KvCode::too_large && is_read) {
    return "the result is too large; read a smaller range, or set a limit. Only a read in "
           "ascending key order, outside a transaction, may exceed 48 MiB";
  }
  if (code == KvCode::too_large) {
    return "the request covers too many keys or bytes; nothing was written. Use smaller "
           "ranges: a request that writes may cover 10000 keys and 32 MiB";
  }
  return usual_message(code);
}

// Prepares the attempts of one call. While it lives, the call counts against the router's limits
// and holds the memory for its result.
class KeyspaceAttempts {
 public:
  KeyspaceAttempts(Router* router, KeyspaceCall* call)
      : router_(router),
        call_(*call),
        head_(keyspace_command_head(call_.command.view())),
        kind_(kind_of(head_)),
        bytes_(call_.command.size()) {
    if (!is_poll_kind(kind_)) router_->begun(bytes_);
    if (is_read() || call_.returns_values) {
      memory_.open(router->results(), call_.account.get());
    }
  }
  ~KeyspaceAttempts() {
    if (!is_poll_kind(kind_)) router_->ended(bytes_);
  }

  uint32_t level() const { return router_->current_topology()->control->cluster.level; }
  std::string_view root() const { return head_.root; }
  bool is_read() const { return kind_ == OperationKind::keyspace_read; }

  // For a result of unknown size.
  void prepare() {
    if (head_.writes) return prepare_write(expected_result_bytes());
    allowance_bytes_ = is_read() ? memory_.first_allowance(1) : UINT64_MAX;
  }

  // False: its turn has not come in time.
  Async<bool> prepare_larger_write(uint64_t bytes) {
    GREY_MARK("keyspace: a write is repeated with a larger allowance");
    call_.limits.allowance_bytes = static_cast<uint32_t>(bytes);
    if (call_.found_large) call_.found_large();
    if (call_.takes_turns && !place_) place_.emplace(router_->large_writes(), root());
    if (place_ && needs_turn(bytes)) {
      memory_.trim(0);  // older writes may need this memory
      const uint64_t limit_ns =
          large_write_wait_limit_ns(router_->calls()->now_ns(), call_.deadline_ns);
      const bool has_turn = co_await place_->take_turn(std::min(bytes, kMaxEntryBytes), limit_ns);
      if (!has_turn) co_return false;
    }
    prepare_write(bytes);
    // A client that does not read its responses must not delay the others.
    const bool is_blocked = missing_bytes_ && call_.account && call_.account->is_paused() != 0;
    if (place_ && is_blocked) place_->step_aside();
    co_return true;
  }

  void prepare_larger_read(uint64_t bytes) {
    if (call_.found_large) call_.found_large();
    allowance_bytes_ = bytes;
    missing_bytes_ = bytes;
  }

  // What must be reserved before the prepared attempt is sent.
  std::optional<uint64_t> take_missing_bytes() { return std::exchange(missing_bytes_, {}); }

  Async<bool> reserve(uint64_t bytes) {
    Awaited<bool> granted;
    memory_.trim(0);
    memory_.reserve(bytes, &call_.deadline_ns, granted.callback());
    co_return co_await granted;
  }

  bool needs_attempt_turn() const {
    return is_first_attempt_of_large_command() || is_cheap_repeated_revocation();
  }

  // The result's memory must be reserved already, so that no turn ever waits for memory. The turn
  // lasts until end_attempt_turn(). False: it has not come in time.
  Async<bool> take_attempt_turn() {
    const bool is_command = is_first_attempt_of_large_command();
    attempt_place_.emplace(is_command ? router_->large_commands() : router_->cheap_revocations(),
                           root());
    return attempt_place_->take_turn(
        is_command ? bytes_ : call_.limits.allowance_bytes,
        large_write_wait_limit_ns(router_->calls()->now_ns(), call_.deadline_ns));
  }
  void end_attempt_turn() { attempt_place_.reset(); }

  Async<ShardReply> send() {
    const ByteView key = view_of(head_.root);
    const uint32_t group = key.size == 0 ? call_.group : router_->map().group_of(key);
    const bool is_idempotent = kind_ == OperationKind::keyspace_lease ||
                               head_.verb == KvVersionedVerb::inspect_lease ||
                               head_.verb == kCreateKeyspace || head_.verb == kImportItems;
    const KvConsistency consistency = is_read() ? call_.consistency : KvConsistency::linearizable;
    return router_->calls()->ask_shard({kind_, group, call_.command, call_.deadline_ns,
                                        is_idempotent, allowance_bytes_, consistency, key});
  }

  // False: the result must be dropped.
  bool keep_result(uint64_t bytes) {
    if (!is_read() && !call_.returns_values) return true;
    const bool is_kept = is_read() ? memory_.keep(bytes) : memory_.keep_or_buffer(bytes);
    if (is_kept) memory_.note(bytes);
    return is_kept;
  }

  // Whether a compaction has passed the revision that a read has chosen itself.
  bool was_overtaken(const KvKeyspaceStatus& status) const {
    KeyspaceCommand command;
    return is_read() && head_.verb != kSkipUnchanged &&
           decode_keyspace_command(call_.command.view(), &command) &&
           std::ranges::none_of(command.operations, [&status](const KvVersionedOperation& each) {
             return each.verb == KvVersionedVerb::range && each.number > 0 &&
                    each.number < status.compacted;
           });
  }

 private:
  // A burst of these would keep the leader's log from syncing for longer than an election timeout.
  // Repeated attempts are already paced by their allowance.
  bool is_first_attempt_of_large_command() const {
    constexpr uint64_t kLargeCommandBytes = 1 << 20;
    return head_.writes && call_.takes_turns && !place_ && bytes_ >= kLargeCommandBytes;
  }

  // Thousands of these would wait at the leader, in front of the oldest write's next attempt.
  bool is_cheap_repeated_revocation() const {
    return head_.verb == KvVersionedVerb::revoke && place_ &&
           !needs_turn(call_.limits.allowance_bytes);
  }

  // An attempt at a range reads a whole page, however small its allowance is. A revocation scans
  // as many keys as its allowance permits.
  bool needs_turn(uint64_t allowance_bytes) const {
    constexpr uint64_t kCheapAllowanceBytes = 1 << 20;
    if (allowance_bytes > kCheapAllowanceBytes) return true;
    constexpr uint64_t kCheapRevocationBytes = 256 << 10;
    if (head_.verb == KvVersionedVerb::revoke) return allowance_bytes > kCheapRevocationBytes;
    const auto is_range = [](const KvVersionedOperation& each) { return each.end.size != 0; };
    KeyspaceCommand command;
    return decode_keyspace_command(call_.command.view(), &command) &&
           std::ranges::any_of(command.operations, is_range);
  }

  uint64_t expected_result_bytes() const {
    if (!call_.returns_values) return 0;
    return std::min<uint64_t>(memory_.expected_bytes(), call_.limits.allowance_bytes);
  }

  // A write cannot be repeated with more memory, so it first reserves what it will probably need.
  void prepare_write(uint64_t result_bytes) {
    if (level() >= kKeyspaceLimitsLevel) {
      call_.limits.tracks_deletions = has_keyspace_extensions(*router_);
      call_.limits.has_short_revisions = has_short_revisions(*router_->current_topology()->control);
      call_.command = with_limits(call_.command.view(), call_.limits);
      head_ = keyspace_command_head(call_.command.view());
      if (call_.replaced_command) call_.replaced_command(call_.command);
    }
    if (!call_.returns_values) return;
    result_bytes = std::min(result_bytes, memory_.max_bytes());
    if (!memory_.keep(result_bytes)) missing_bytes_ = result_bytes;
  }

  Router* const router_;
  KeyspaceCall& call_;
  KeyspaceCommandHead head_;
  const OperationKind kind_;
  const uint64_t bytes_;
  std::optional<LargeWriteQueue::Place> place_;
  std::optional<LargeWriteQueue::Place> attempt_place_;
  ResultMemory memory_;
  uint64_t allowance_bytes_ = UINT64_MAX;
  std::optional<uint64_t> missing_bytes_;
};

// It calls `done` instead of returning the reply, whose memory must stay reserved until then. Each
// coroutine allocates, so a call that succeeds at once awaits only the shard.
Async<> run_keyspace_call(Router* router, KeyspaceCall call, KeyspaceDone done) {
  const auto fail = [&done](KvCode code, const char* message) {
    done({code, *message != '\0' ? message : usual_message(code)});
  };
  const auto fail_without_turn = [&fail, router] {
    router->calls()->stopping() ? fail(KvCode::starting, "")
                                : fail(KvCode::busy, kTooManyLargeWrites);
  };
  KeyspaceAttempts attempts(router, &call);
  if (attempts.level() < kKeyspaceLevel) {
    const Refusal refusal =
        co_await wait_for_level(router, kKeyspaceLevel, call.deadline_ns, kKeyspacesNeedLevel);
    if (refusal.code != KvCode::ok) {
      co_await router->calls()->yield();  // no response inside call_keyspace()
      co_return fail(refusal.code, refusal.message);
    }
  }

  attempts.prepare();
  while (true) {
    if (const std::optional<uint64_t> bytes = attempts.take_missing_bytes()) {
      const bool is_granted = co_await attempts.reserve(*bytes);
      if (!is_granted) co_return fail(KvCode::busy, kNoResultMemory);
    }
    if (attempts.needs_attempt_turn()) {
      const bool has_turn = co_await attempts.take_attempt_turn();
      if (!has_turn) co_return fail_without_turn();
    }
    const ShardReply sent = co_await attempts.send();
    attempts.end_attempt_turn();
    if (sent->code == kOverAllowance && sent->is_write()) {
      const bool has_turn = co_await attempts.prepare_larger_write(sent->wanted_allowance);
      if (has_turn) continue;
      co_return fail_without_turn();
    }
    if (sent->code == kResultWithheld) {
      attempts.prepare_larger_read(sent->read().withheld_bytes);
      continue;
    }
    if (sent->code == kMoved) co_return fail(KvCode::no_quorum, "the shard has been split; retry");
    if (sent->code != KvCode::ok) co_return fail(sent->code, sent->message);
    if (!attempts.keep_result(sent->value.size())) {
      if (!attempts.is_read()) co_return fail(KvCode::unknown_outcome, kResultDropped);
      attempts.prepare_larger_read(sent->value.size());
      continue;
    }

    KeyspaceReply reply;
    if (!reply.decode(sent->value)) co_return fail(KvCode::internal, "");
    if (reply.code == kNoKeyspace && std::exchange(call.creates_keyspace, false)) {
      KeyspaceCall create{keyspace_op::encode<keyspace_op::Create>(attempts.root()),
                          call.deadline_ns};
      const KeyspaceReply* created = co_await ask_keyspace(router, std::move(create));
      // The client's own request has had no effect.
      if (created->code == KvCode::unknown_outcome) co_return fail(KvCode::no_quorum, "");
      if (created->code != KvCode::ok) co_return fail(created->code, created->message);
      call.consistency = KvConsistency::linearizable;
    } else if (reply.code == kFutureRevision && call.consistency == KvConsistency::stale) {
      // The client may know the revision from a replica that is ahead of this one.
      call.consistency = KvConsistency::linearizable;
    } else if (reply.code != kRevisionCompacted || !attempts.was_overtaken(reply.state.status)) {
      reply.message = keyspace_message(reply.code, attempts.is_read());
      if (attempts.is_read()) reply.leader = sent->read_as<KeyspaceReadProgress>().leader;
      if (reply.code == kKeyspaceInactive) reply.code = KvCode::starting;
      co_return done(reply);
    }
    attempts.prepare();
  }
}

}  // namespace

void call_keyspace(Router* router, KeyspaceCall call, KeyspaceDone done) {
  const KvCode code = router->refusal();
  const KvVersionedVerb verb = keyspace_command_head(call.command.view()).verb;
  // The feeds and the janitor bound their own calls.
  const bool has_priority = verb == kReadChanges || verb == kTrimKeyspace ||
                            verb == kListKeyspaces || verb == kSkipUnchanged ||
                            (verb == KvVersionedVerb::keep_alive && router->has_reserve());
  if (code == KvCode::ok || (code == KvCode::busy && has_priority)) {
    return router->calls()->spawn(run_keyspace_call(router, std::move(call), std::move(done)));
  }
  router->calls()->soon([code, done = std::move(done)] { done({code, usual_message(code)}); });
}

Async<const KeyspaceReply*> ask_keyspace(Router* router, KeyspaceCall call) {
  Awaited<const KeyspaceReply*> replied;
  call_keyspace(router, std::move(call), [&](const KeyspaceReply& reply) { replied.set(&reply); });
  co_return co_await replied;
}

bool has_keyspace_extensions(const Router& router) {
  return router.current_topology()->control->cluster.level >= kKeyspaceExtensionsLevel;
}

const char* keyspace_ttl_problem(const Router& router, uint64_t ttl_ms) {
  if (ttl_ms > kMaxKeyspaceLeaseTtlMs) return "a lease's TTL exceeds 9000000000 s";
  if (ttl_ms <= kMaxVersionedLeaseTtlMs || has_keyspace_extensions(router)) return nullptr;
  return "a lease's TTL exceeds 49 days, the limit below feature level 6; upgrade all nodes, then "
         "run greyctl cluster finalize";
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
  const uint64_t value_bytes = operation.value.size;
  if (value_bytes > kMaxVersionedValueBytes && !has_keyspace_extensions(router)) {
    return "a value exceeds 4 MiB, the limit below feature level 6; upgrade all nodes, then run "
           "greyctl cluster finalize";
  }
  if (value_bytes > kMaxKeyspaceValueBytes) return "a value exceeds 12 MiB";
  const bool value_fits = value_bytes + kValueMarginBytes <= router.max_value_bytes();
  return value_fits ? nullptr : "a value exceeds limits.value, less 64 bytes";
}

}  // namespace grey::kv
