// Versioned keyspaces, for client APIs: named sets of keys with one revision order, old versions,
// ranges inside transactions, leases and compaction. Obtain the interface with query() on KvService
// or KvCaller. It needs feature level 4; below it, the code is not_implemented.
//
// A keyspace lives in one shard, and only this interface reaches its keys. Roles and quotas know
// the key K of the keyspace NAME as `__keyspace__/{NAME}/K`.
#ifndef GREY_KV_VERSIONED_H_
#define GREY_KV_VERSIONED_H_

#include <cstdint>

#include "grey/kv.h"

namespace grey {

inline constexpr uint32_t kMaxVersionedOperations = 4096;
inline constexpr uint64_t kMaxVersionedValueBytes = 4'194'304;
inline constexpr uint64_t kMaxVersionedLeaseTtlMs = 4'294'967'000;

// Values of KvCode that only this interface returns. It also uses kKvCompacted of grey/kv_watch.h.
enum KvVersionedCode : uint32_t {
  kKvFutureRevision = 17,
  kKvNoKeyspace = 18,
  kKvNoLease = 19,
  kKvLeaseExists = 20,
};

// Only the first five can be part of a transaction.
enum class KvVersionedVerb : uint32_t {
  // Reads at the revision `number`, or if that is not positive at the current one, which includes
  // the transaction's earlier writes. `count` is that of the whole range, despite limit and
  // filters.
  // A linearizable or stale read in key order may return fewer items than `limit`, with `more`.
  range = 0,
  put = 1,
  erase = 2,  // `count` is the number of deleted keys
  // Followed by its compares and its two branches. All compares, also nested ones, see the state
  // before the request. A request that writes has one revision, or none if it changes nothing.
  txn = 3,
  // Holds if `field` of every key in the range has `relation` to `number`, or to `value`. An empty
  // range counts as one key whose numbers are 0, and has no value.
  compare = 4,
  grant = 5,  // `number` is the TTL in ms. With `lease` 0, the service chooses the id
  // From feature level 5 on, it can contain `then_count` others. Each then has a result, whose TTL
  // is 0 instead of the code kKvNoLease.
  keep_alive = 6,
  inspect_lease = 7,  // with kKvWithItems, the items have its keys
  revoke = 8,
  list_leases = 9,  // the items have their ids, and from 0.4.0 on their TTLs in ms as `version`
  compact = 10,     // discards what is older than the revision `number`
  status = 11,
};

enum class KvVersionedField : uint32_t {
  key = 0,
  version = 1,
  create_revision = 2,
  mod_revision = 3,
  value = 4,
  lease = 5,
};

enum class KvRelation : uint32_t { equal = 0, greater = 1, less = 2, not_equal = 3 };

// A flag of a request that the API sends for a client that has stopped waiting for a lock. Like a
// revoke, it does not count against the client's ordinary rate.
inline constexpr uint32_t kKvReleasesLock = 1U << 16U;
// A flag of a read that continues a client's request, which has already counted against its rate.
inline constexpr uint32_t kKvContinuesRead = 1U << 17U;

enum KvVersionedFlag : uint32_t {
  kKvWithItems = 1,         // put, erase, watch: return the replaced versions
  kKvKeysOnly = 2,          // range
  kKvCountOnly = 4,         // range
  kKvDescending = 8,        // range
  kKvSortPage = 16,         // range: sort only the first `limit` + 1 keys
  kKvKeepValue = 32,        // put; the code is not_found if the key is missing
  kKvKeepLease = 64,        // likewise
  kKvCreateKeyspace = 128,  // request, watch: create the keyspace if it is missing
  // Outside a transaction. A range in key order may end after about 1 MiB, with `more`; its `count`
  // is then unspecified. From feature level 5 on, an erase without kKvWithItems that is too large
  // takes several revisions and may exceed its deadline. It skips the keys written meanwhile.
  kKvInParts = 32,
};

// Frozen. Fields that a verb does not use are zero.
struct KvVersionedOperation {
  KvVersionedVerb verb;
  uint32_t flags;          // KvVersionedFlag
  KvVersionedField field;  // of a compare; of a range, its order. Ties are in key order
  KvRelation relation;
  ByteView key;
  ByteView end;  // exclusive; empty: only `key`; a single zero byte: no limit
  ByteView value;
  int64_t number;
  int64_t lease;
  uint64_t limit;  // 0: none
  // Filters of a range; 0: none.
  int64_t min_mod_revision;
  int64_t max_mod_revision;
  int64_t min_create_revision;
  int64_t max_create_revision;
  // Of a txn: the array elements in each part, including those of nested transactions.
  uint32_t compare_count;
  uint32_t then_count;
  uint32_t else_count;
  uint32_t reserved;
};

// Grows at the end only. It is copied.
struct KvVersionedRequest {
  uint32_t struct_size;
  uint32_t flags;                          // kKvCreateKeyspace, kKvReleasesLock, kKvContinuesRead
  ByteView keyspace;                       // 1 to 63 lower-case letters, digits, `-`, `_` and `.`
  const KvVersionedOperation* operations;  // the first one contains all others
  uint32_t operation_count;
  KvConsistency consistency;  // of a request that cannot write
  uint64_t deadline_ns;       // of the caller's loop clock; 0: in 5 s
};

// Frozen. One version of a key.
struct KvVersionedItem {
  ByteView key;
  ByteView value;
  int64_t create_revision;
  int64_t mod_revision;
  int64_t version;  // counts the puts since the key was created; 0: it does not exist
  int64_t lease;
};

// Frozen.
struct KvVersionedResult {
  uint32_t operation;  // its index in the request
  uint32_t more;       // range: the limit has left items out. txn: its compares held
  int64_t revision;    // of the keyspace after this operation
  uint64_t count;
  int64_t lease;  // of the lease verbs, like the next two
  uint64_t ttl_ms;
  uint64_t remaining_ms;
  const KvVersionedItem* items;
  uint64_t item_count;
};

// Frozen.
struct KvKeyspaceStatus {
  // Rises by one with each change. A restore, a recovery or a lossy repair raises it by much more,
  // and compacts everything before.
  int64_t revision;
  int64_t compacted;  // the oldest revision that can be read or watched
  uint64_t term;      // rises with the first change of each leader
  uint64_t keys;
  uint64_t bytes;  // of the current keys and values
  uint64_t history_bytes;
};

// Grows at the end only. Everything is borrowed until done() returns.
struct KvVersionedResponse {
  uint32_t struct_size;
  // Unless it is `ok` or unknown_outcome, nothing was changed. no_space: also for a quota,
  // unless kQuotaExceeded is enabled.
  // too_large: also for a transaction or result that exceeds the limits in docs/limits.md.
  KvCode code;
  const char* message;
  KvKeyspaceStatus status;  // zeros unless the keyspace was reached
  // With `ok`: one for each operation that ran, in order, except compares.
  const KvVersionedResult* results;
  uint64_t result_count;
  uint32_t leader;  // of a read: the member number of the shard's leader; 0: unknown
  uint32_t reserved;
};

class KvVersionedDone : public Handler {
 public:
  // Once, on the caller's loop, never inside submit().
  virtual void done(const KvVersionedResponse* response) noexcept = 0;

 protected:
  ~KvVersionedDone() = default;
};

// Frozen.
struct KvVersionedEvent {
  KvVersionedItem item;      // a deletion has only `key` and `mod_revision`
  KvVersionedItem previous;  // zeros without kKvWithItems, for a new key, or if it is compacted
};

// Grows at the end only. It is copied.
struct KvVersionedWatchRequest {
  uint32_t struct_size;
  uint32_t flags;  // KvVersionedFlag
  ByteView keyspace;
  ByteView key;
  ByteView end;          // as in KvVersionedOperation
  int64_t start;         // the first revision; 0: the next one
  uint64_t deadline_ns;  // for opening; 0: in 5 s
};

// Called on the watch's loop, never inside a call to the watch. Arguments are borrowed until the
// call returns. Each method may call the watch or release it.
class KvVersionedWatcher : public Handler {
 public:
  // The first call, unless the watch fails to open.
  virtual void opened(const KvKeyspaceStatus* status) noexcept = 0;
  // The events of whole revisions, in order. False refuses them and pauses the watch, which then
  // holds none in memory; they are offered again after resume().
  virtual bool events(const KvVersionedEvent* events, uint64_t count,
                      const KvKeyspaceStatus* status) noexcept = 0;
  // The last call, possibly instead of opened(). The codes are those of KvWatcher::ended(), and
  // kKvNoKeyspace, but no_space at max_watches. `status` is set with kKvCompacted.
  virtual void ended(KvCode code, const char* message, const KvKeyspaceStatus* status) noexcept = 0;

 protected:
  ~KvVersionedWatcher() = default;
};

// Releasing it ends the watch. Release it, on its loop, before the plugin has stopped.
class KvVersionedWatch : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_versioned_watch/1";

  // Continues after KvVersionedWatcher::events() has returned false.
  virtual void resume() noexcept = 0;
  // A revision that the keyspace has reached, and up to which all events have been accepted. 0
  // while the watch is opening, paused, catching up or waiting for its start.
  virtual int64_t progress() noexcept = 0;
  // For how long the shard's leader has not responded. An idle one responds every second.
  virtual uint64_t silent_ms() noexcept = 0;

 protected:
  ~KvVersionedWatch() = default;
};

// `loop` is the current one. A range, a compare and kKvWithItems need read permission for their
// keys, and writes need write permission, in both branches. Compaction needs write permission for
// the whole keyspace. Listing a lease's keys needs read permission for all of them. From feature
// level 5 on, renewing or revoking it, or attaching a key, needs write permission for all of them.
class KvVersioned : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_versioned/1";

  // False until the node is a member of its cluster, and once it has been removed.
  virtual bool is_serving(Loop* loop) noexcept = 0;
  // Runs the request, and calls `done`, which is borrowed until then. A write whose outcome is
  // unknown is not retried.
  virtual void submit(Loop* loop, const KvVersionedRequest* request,
                      KvVersionedDone* done) noexcept = 0;
  // Returns a watch with one reference, also for a request that will fail. `watcher` is borrowed
  // until its ended() is called or the watch is released.
  virtual KvVersionedWatch* watch(Loop* loop, const KvVersionedWatchRequest* request,
                                  KvVersionedWatcher* watcher) noexcept = 0;

 protected:
  ~KvVersioned() = default;
};

}  // namespace grey

#endif  // GREY_KV_VERSIONED_H_
