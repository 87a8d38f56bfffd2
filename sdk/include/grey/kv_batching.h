// Lets an API plugin run independent commands as one transaction, where clients cannot tell.
//
// A service that offers KvBatching accepts the flags below on the `then` operations of a
// transaction without an `else` branch. A declined transaction ends as if a compare had failed.
#ifndef GREY_KV_BATCHING_H_
#define GREY_KV_BATCHING_H_

#include <cstdint>

#include "grey/kv_txn.h"

namespace grey {

// Of the first operation: decline the transaction instead of locking keys.
inline constexpr uint32_t kKvWithoutLocks = 1U << 16;
// Of a write: decline the transaction if the shard records the key's changes for watches.
inline constexpr uint32_t kKvIfUnwatched = 1U << 17;
// Of a write: its shard reports the events in the order of the operations, not of the keys.
inline constexpr uint32_t kKvInOrder = 1U << 18;
inline constexpr uint32_t kKvWatchFlags = kKvIfUnwatched | kKvInOrder;

// As KvTxnOptions::request_count: the transaction continues commands that have been counted.
inline constexpr uint64_t kKvAlreadyCounted = UINT64_MAX;

// Obtain it with query() on a KvCaller, whose reference count and loop it shares.
class KvBatching : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_batching/1";

  // Keys with equal results are now in one shard, so a transaction on them takes no locks. The
  // number has no other meaning, and a split can change it.
  virtual uint32_t shard_of(ByteView key) noexcept = 0;
  // 1 from feature level 4. Below it, a transaction with kKvWatchFlags gets not_implemented.
  virtual uint32_t has_watch_flags() noexcept = 0;
  // As KvAdmission::refund_requests().
  virtual void refund(uint64_t requests) noexcept = 0;
  // As KvAdmission::count_requests().
  virtual KvCode charge(uint64_t requests, const char** message) noexcept = 0;

 protected:
  ~KvBatching() = default;
};

}  // namespace grey

#endif  // GREY_KV_BATCHING_H_
