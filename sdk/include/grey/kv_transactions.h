// Transactions with sessions, abort on error and integer compares. Obtain it with query() on
// KvService; Host::interface_of() does not offer it. Requests and results are those of kv_txn.h.
#ifndef GREY_KV_TRANSACTIONS_H_
#define GREY_KV_TRANSACTIONS_H_

#include <cstdint>

#include "grey/kv_txn.h"

namespace grey {

// Further values of KvCompareKind. KvCompare::revision holds the bound, as an int64_t. A missing
// key counts as 0, as it does for an add. If the value is not an integer, the compare fails.
enum KvIntegerCompare : uint32_t {
  kKvAtLeast = 5,
  kKvAtMost = 6,
};

// Versions, from feature level 3. A key's version is a short opaque string. It changes when the key
// is written, is erased or expires, and it differs while the key has a different expiry. A missing
// key has a version too, which in rare cases also changes when another key is erased. Both uses
// need read permission for the key.
enum KvVersions : uint32_t {
  kKvVersionIs = 7,  // a KvCompareKind; KvCompare::value holds the version
  // A flag of a get: the result describes the key as it was before the transaction, and its value
  // is the version, also when its code is not_found.
  kKvGetVersion = 256,
};

// A flag in KvTxnOptions::flags. From feature level 4, a `repeated` response then has the
// results of the first attempt, if its branch had an add and at most 16 operations. They have no
// TTLs, and a get of a key that existed reports `busy`.
inline constexpr uint32_t kKvRecallResults = 1;

// Grows at the end only.
struct KvTxnOptions {
  uint32_t struct_size;
  // 1: if an operation of the chosen branch fails, nothing is written. A get never fails the
  // transaction, and neither does an erase of a missing key.
  uint32_t abort_on_error;
  // As in KvRequest. A transaction that only reads ignores its session and reads again.
  uint32_t has_session;
  union {
    uint32_t flags;     // 0 or kKvRecallResults
    uint32_t reserved;  // its name before SDK 1.2
  };
  uint8_t session_id[16];
  uint64_t serial;
  // How many client requests it combines; 0 counts as 1. Unless the identity's rate limit allows
  // all of them now, none is counted and the response is `busy`.
  uint64_t request_count;
};

// Grows at the end only. Everything is borrowed until done() returns.
struct KvTxnResponse {
  uint32_t struct_size;
  // The fields after `message` are set only with `ok`. With any other code but unknown_outcome,
  // this request wrote nothing.
  KvCode code;
  const char* message;
  uint32_t held;  // 1: all compares held
  // 1: the session's serial was seen before. `held` and `aborted` are those of the first attempt,
  // and there are no results, except with kKvRecallResults.
  uint32_t repeated;
  // 1: abort_on_error applied and nothing was written. Unless `repeated`, the results show what
  // each operation would have done, and `failed_operation` is the index of the first that failed.
  uint32_t aborted;
  uint32_t failed_operation;
  // Of the chosen branch, in order. A get reports `busy` if the transaction committed but the
  // value was lost with a failing leader. One that reports `too_large` has the key's revision.
  const KvTxnResult* results;
  uint32_t result_count;
  uint32_t reserved;
};

class KvTransactionDone : public Handler {
 public:
  // Once, on the caller's loop, never inside submit().
  virtual void done(const KvTxnResponse* response) noexcept = 0;

 protected:
  ~KvTransactionDone() = default;
};

class KvTransactions : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_txn/2";

  // As KvTxns::submit(). Transactions are strictly serializable over all keys. Keys of several
  // shards, sessions, abort on error, integer compares and versions need feature level 3; below it,
  // the response is not_implemented and its message says so. `options` may be null.
  virtual void submit(Loop* loop, const KvTxnRequest* request, const KvTxnOptions* options,
                      KvTransactionDone* done) noexcept = 0;

 protected:
  ~KvTransactions() = default;
};

}  // namespace grey

#endif  // GREY_KV_TRANSACTIONS_H_
