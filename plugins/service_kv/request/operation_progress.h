// The state that only some kinds of operations have: their progress on the group's loop, and the
// results that are specific to them.
#ifndef GREY_SERVICE_KV_OPERATION_PROGRESS_H_
#define GREY_SERVICE_KV_OPERATION_PROGRESS_H_

#include <cassert>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "shard/change_set.h"
#include "shard/key_claims.h"
#include "shard/shard_clock.h"

namespace grey::kv {

class EngineReadHandler;
class FolderScan;
struct Operation;

// The keys that a write needs, once its leader has compared them with locks (lock_queue.h).
struct WriteClaims : Claimant {
  enum class Place { none, waiting, proposed };

  bool takes_locks = false;
  bool holds_locks = false;    // in other shards
  bool is_combinable = false;  // see PartRole
  std::vector<TxnId> resolves;
  Place place = Place::none;
  uint64_t give_up_ns = 0;  // when it stops waiting for locks; 0: it has not waited
};

// The stored values that a write rewrites, as its leader's LargeWriteGate has measured them.
struct RewriteSize {
  uint64_t bytes = 0;
  uint64_t generation = 0;  // of the gate; 0: not measured yet
  bool is_being_measured = false;
};

struct WriteProgress {
  bool doubtful = false;     // an earlier attempt may have been applied, or may still be
  bool abandoned = false;    // the client has its response, but the group still holds the proposal
  int32_t split_credit = 0;  // reserved at the SplitThrottle
  uint64_t gate_limit_ns = 0;  // when it stops waiting at the LargeWriteGate; 0: it has not waited
  uint64_t order_key = 0;      // see WriteOrder; 0: it is unordered
  std::unique_ptr<WriteClaims> claims;
  std::shared_ptr<RewriteSize> rewrite;  // null unless it appends or touches
};

struct GetProgress {
  uint64_t lease_ttl_ms = 0;  // of the key that was read
};

struct ScanProgress {
  bool after_expired_page = false;  // every key of the previous page had expired
  // With a separator. The payload stays unchanged, so another node can start again from it.
  std::shared_ptr<FolderScan> folders;
};

struct ReleaseProgress {
  uint64_t held_term = 0;  // in which the hold began
  uint64_t held_us = 0;    // result: for how long writes were held back
};

struct KeyspaceReadProgress {
  uint32_t leader = 0;  // result: the node that leads, as far as the serving replica knows
  bool is_get = false;  // it reads a single key; set only once it has to wait
};

// Of a poll while it waits for an event.
struct PollProgress {
  uint64_t since_ns = 0;
  uint64_t wake_ns = 0;  // only a change of the replica matters before then; 0: try at each tick
  HistoryPosition through = 0;       // there is no event up to here
  uint64_t keyspace_generation = 0;  // likewise, for a keyspace; see AppliedKeyspaces
};

struct ReadProgress {
  bool not_here = false;  // this node's follower must not serve it
  // The locks that it met are resolved or were undecided, so it may ignore all locks.
  bool locks_settled = false;
  uint32_t undecided_group = 0;  // with kLockUndecided: the home that did not respond
  uint64_t withheld_bytes = 0;   // the size of a result that exceeds the allowance
  // The replica that started the engine read, and the shard's time then.
  uint64_t reader = 0;
  std::optional<ShardTime> read_at;
  // Keys that a lock keeps from expiring, and the shard time that applies to them.
  std::vector<std::pair<std::string, ShardTime>> suspended;
  EngineReadHandler* engine_handler = nullptr;
  std::list<Operation*>::iterator queue_position;  // while it is queued
  std::variant<std::monostate, GetProgress, ScanProgress, ReleaseProgress, KeyspaceReadProgress,
               PollProgress>
      of_kind;
};

// Like std::get, but asserts instead of throwing.
template <typename Alternative, typename Variant>
auto& expect_alternative(Variant& variant) noexcept {
  auto* alternative = std::get_if<Alternative>(&variant);
  assert(alternative != nullptr);
  return *alternative;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_OPERATION_PROGRESS_H_
