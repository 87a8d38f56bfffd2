// Transactions, for client APIs: compares of keys, and what to do depending on whether they hold,
// all in one moment. The same object as KvService answers query() with this. New code should use
// KvTransactions (kv_transactions.h), which adds sessions and abort on error to these types.
#ifndef GREY_KV_TXN_H_
#define GREY_KV_TXN_H_

#include "grey/kv.h"

namespace grey {

// How many compares and operations one transaction may have.
inline constexpr uint32_t kMaxTxnParts = 1024;

enum class KvCompareKind : uint32_t {
  revision_is = 1,  // it exists with `revision`
  exists = 2,
  missing = 3,
  value_is = 4,  // it exists with exactly `value`
};

// Frozen.
struct KvCompare {
  KvCompareKind kind;
  uint32_t reserved;
  uint64_t revision;  // for revision_is
  BufferRef key;
  BufferRef value;  // for value_is
};

// The first three are those of KvOperation.
enum class KvTxnVerb : uint32_t {
  get = 0,
  put = 1,
  erase = 2,
  add = 3,     // to the whole number that the key has in digits, or to 0 where it is missing
  append = 4,  // behind the value that the key has
  touch = 5,   // gives it another time to live; value and revision stay
};

// Flags of operations. Where one does not hold nothing is done: condition_failed.
enum KvTxnFlag : uint32_t {
  kOnlyIfMissing = 1,  // put, add, append
  kOnlyIfPresent = 2,  // put, add, append
  // put, add, append: a key that is there keeps its time to live; `ttl_ms` is for one that is new.
  kKeepTtl = 4,
  kOnlyIfLasting = 8,    // touch: it has no time to live
  kOnlyIfExpiring = 16,  // touch: it has one
  kOnlyIfLater = 32,     // touch: it would expire later than now; one that lasts never does
  kOnlyIfSooner = 64,    // touch: it would expire sooner than now
  kAddTtl = 128,         // touch: `ttl_ms` is added to what is left of the one that it has
};

// Frozen. `lease` is zeros, or as kv_leases.h describes.
struct KvTxnOperation {
  KvTxnVerb verb;
  uint32_t flags;   // KvTxnFlag
  uint64_t ttl_ms;  // to live, from now; 0: for ever. Of what writes or touches
  uint8_t lease[16];
  BufferRef key;
  BufferRef value;  // put, append; add: an int64_t, little-endian
};

// Frozen.
struct KvTxnResult {
  // ok; not_found: of a get, an erase or a touch; condition_failed: by its flags; too_large or
  // busy: no room for the value of a get. What cannot be done changes nothing, and the rest is
  // done: bad_request of an add to what is no number, too_large of one that leaves 64 bits, or of
  // values that are too large to be written again.
  KvCode code;
  uint32_t reserved;
  uint64_t revision;  // that of the key now; of an erase: that which it removed
  uint64_t ttl_ms;    // 0: none
  ByteView value;     // get; of an add the number, of an append the size of the whole, in digits
};

// Grows at the end only.
struct KvTxnRequest {
  uint32_t struct_size;
  uint32_t reserved;
  uint64_t deadline_ns;  // of the caller's loop clock: how long to wait for a leader
  const KvCompare* compares;
  const KvTxnOperation* then_operations;  // if all compares hold
  const KvTxnOperation* else_operations;  // if one does not
  uint32_t compare_count;
  uint32_t then_count;
  uint32_t else_count;
  uint32_t reserved_too;
};

class KvTxnDone : public Handler {
 public:
  // Once, on the caller's loop, never inside submit(). With `ok`, `held` tells whether the compares
  // held, and the results are those of the operations that were done, in order. With anything else
  // but unknown_outcome nothing was written. All is borrowed until the call returns.
  virtual void done(KvCode code, const char* message, uint32_t held, const KvTxnResult* results,
                    uint32_t count) noexcept = 0;

 protected:
  ~KvTxnDone() = default;
};

class KvTxns : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_txn/1";

  // At most kMaxTxnParts in all, and as many bytes of keys and values as two of the largest values.
  // The values that n appends and touches write again have at most 2/n of the largest value each.
  // Operations see what those before them did. Below feature level 3, keys of several shards get
  // not_implemented. Requests under way at the same time take effect in any order.
  // All is copied. Any loop.
  virtual void submit(Loop* loop, const KvTxnRequest* request, KvTxnDone* done) noexcept = 0;

 protected:
  ~KvTxns() = default;
};

}  // namespace grey

#endif  // GREY_KV_TXN_H_
