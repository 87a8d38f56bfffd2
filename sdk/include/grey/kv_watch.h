// Streams of changes to a key or a prefix, for client APIs. Obtain the interface with query() on
// KvService or KvCaller. It needs feature level 3; below it, a watch ends with not_implemented.
//
// Events are ordered within a shard, and therefore for each key. Shards are not ordered among each
// other. A change of a TTL alone is not an event.
#ifndef GREY_KV_WATCH_H_
#define GREY_KV_WATCH_H_

#include <cstdint>

#include "grey/kv.h"

namespace grey {

// A value of KvCode that only a watch returns.
enum KvWatchCode : uint32_t {
  // Events after the token are no longer stored, or the token is from another cluster or from
  // before a restore or recovery. Start again with kKvWatchInitial.
  kKvCompacted = 16,
};

enum class KvEventType : uint32_t {
  put = 1,
  erase = 2,
  expired = 3,  // the key's TTL has passed, or its lease has expired or was revoked
};

// Frozen.
struct KvEvent {
  KvEventType type;
  uint32_t reserved;
  uint64_t revision;  // of the value; for the other types, of the change
  uint64_t ttl_ms;    // what was left when it was written or listed; 0: none
  uint8_t lease[16];  // zeros: none
  // Watchers on one loop that get the same number get the same event, so an API can encode it once.
  // Never 0. The same event can also come with different numbers.
  uint64_t serial;
  ByteView key;
  ByteView value;  // of a put
};

// Grows at the end only. The events of whole log entries of one shard.
struct KvEventBatch {
  uint32_t struct_size;
  uint32_t count;  // at least 1
  const KvEvent* events;
  // Resumes after this batch. Empty until the initial listing is complete.
  ByteView token;
  uint32_t listed;  // 1: the events are keys of the initial listing, not changes
  // Not 0: the batch is this shard's part of one transaction that involved so many shards. Other
  // shards have a batch with the same id if they changed a watched key.
  uint32_t txn_shards;
  ByteView txn_id;
};

enum KvWatchFlag : uint32_t {
  kKvWatchPrefix = 1,   // `key` is a prefix, which may be empty
  kKvWatchInitial = 2,  // first list the existing keys; excludes `since`
};

// Grows at the end only. It is copied.
struct KvWatchRequest {
  uint32_t struct_size;
  uint32_t flags;  // KvWatchFlag
  ByteView key;
  ByteView since;        // a token from any node; empty: start now
  uint64_t deadline_ns;  // for opening, by the caller's loop clock; 0: in 5 s
};

// Called on the watch's loop, never inside a call to the watch. Arguments are borrowed until the
// call returns. Each method may call the watch or release it.
class KvWatcher : public Handler {
 public:
  // Once, before any event. Every write that is submitted from now on will be delivered.
  virtual void opened() noexcept = 0;
  // False refuses the batch and pauses the watch, which then holds no events in memory. They are
  // offered again after KvWatch::resume(), unless they have been compacted by then.
  virtual bool events(const KvEventBatch* batch) noexcept = 0;
  // Once, with kKvWatchInitial: the listing is complete. Changes to keys that were already listed
  // can come before this call, and a key that had just expired can get an event without being
  // listed.
  virtual void synced() noexcept = 0;
  // The last call, possibly instead of opened(). bad_request: a malformed request or token; busy:
  // too many watches; kKvCompacted; a KvAccessCode, also when a permission is lost later. After
  // `starting` (the node is stopping), read_only or no_quorum, another node may serve the watch.
  virtual void ended(KvCode code, const char* message) noexcept = 0;

 protected:
  ~KvWatcher() = default;
};

// Releasing it ends the watch, and the watcher is not called again. Release it, on its loop, before
// the plugin has stopped. A leader change or a shard's lost quorum only delays events.
class KvWatch : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_watch_stream/1";

  virtual void resume() noexcept = 0;
  // Printable text (base64url) that resumes after the last accepted batch, also after ended(). It
  // advances without events too. Empty before opened() and during the initial listing. Valid until
  // the next call to the watch or the watcher.
  virtual ByteView token() noexcept = 0;
  // Changes that were applied more than this long ago have been accepted; kAgeUnknown if unknown.
  // It is an estimate for a quiescent shard, which it does not wake.
  virtual uint64_t behind_ms() noexcept = 0;

 protected:
  ~KvWatch() = default;
};

class KvWatches : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_watch/1";

  // Returns a watch with one reference, also for a request that will fail. It needs read permission
  // for the key or the whole prefix. `loop` is the current one.
  virtual KvWatch* open(Loop* loop, const KvWatchRequest* request, KvWatcher* watcher) noexcept = 0;

 protected:
  ~KvWatches() = default;
};

}  // namespace grey

#endif  // GREY_KV_WATCH_H_
