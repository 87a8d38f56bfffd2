// A transaction within one group: compares, then one of two lists of operations, all or nothing, in
// one entry of the log (docs/formats/commands.md, "Transactions").
#ifndef GREY_SERVICE_KV_TXN_H_
#define GREY_SERVICE_KV_TXN_H_

#include <cstdint>
#include <vector>

#include "grey/common/txn_verbs.h"
#include "grey/glue/bytes.h"
#include "grey/glue/wire.h"
#include "grey/kv_txn.h"
#include "grey/status.h"
#include "shard/shard_clock.h"

namespace grey::kv {

enum class CompareKind : uint8_t {
  revision_is = 1,
  exists = 2,
  missing = 3,
  value_is = 4,
  at_least = 5,
  at_most = 6,
  version_is = 7,
};
enum class TxnVerb : uint8_t { get = 0, put = 1, erase = 2, add = 3, append = 4, touch = 5 };

// Keys and values are borrowed from what it was decoded from.
struct TxnCompare {
  CompareKind kind = CompareKind::exists;
  uint64_t revision = 0;  // for revision_is; the int64_t bound of at_least and at_most
  ByteView key{nullptr, 0};
  ByteView value{nullptr, 0};  // for value_is and version_is, else empty
};

struct TxnOperation {
  TxnVerb verb = TxnVerb::get;
  ByteView key{nullptr, 0};
  ByteView value{nullptr, 0};  // of a put or an append; of an add its 8 bytes; else empty
  uint64_t ttl_ms = 0;         // of what writes or touches; 0: the value stays
  uint32_t flags = 0;          // KvTxnFlag
  // Of an append or a touch: a value that would be larger stays as it is. So it is bounded what an
  // entry makes all replicas read and write again.
  uint64_t most = 0;
  bool gets_version = false;  // a get that returns the key's version instead of its value
  LeaseId lease{};            // of a put, an add or an append
};

constexpr TxnVerbTraits verb_traits(TxnVerb verb) {
  return txn_verb_traits(static_cast<KvTxnVerb>(verb));
}
// What the first level does not know.
bool needs_time_level(const TxnOperation& operation);

inline constexpr uint32_t kBlindPutLevel = 6;  // the feature level

struct Txn {
  std::vector<TxnCompare> compares;     // all must hold
  std::vector<TxnOperation> then;       // if they do
  std::vector<TxnOperation> otherwise;  // if they do not
  ShardTime stamp = 0;                  // see is_stamped(), and stamped() of command.h
  // Keys that it only overwrites are not read, as with a plain put. Needs kBlindPutLevel.
  bool puts_blindly = false;

  // Whether any of its operations may write a value: what a full disk has no room for.
  bool puts() const;
  bool only_reads() const;
  // Whether it only erases many keys in ascending order, as a page of a prefix delete does.
  bool erases_neighbours() const;
  // All that feature level 2 has brought comes with a stamp: so its leader waits for that level,
  // and judges by the time of now what has expired.
  bool is_stamped() const;
  // Whether it has integer compares, versions or leases, which the command `txn` must not carry.
  bool needs_txn_level() const;
};

// Reserved before encoding, so that small commands and replies need one allocation.
inline constexpr size_t kUsualEncodedBytes = 512;

Buffer encode_txn(const Txn& txn);
// By its type alone.
bool is_txn(ByteView command);
// Where the stamp stands; 0: it has none.
uint64_t txn_stamp_offset(ByteView command);
// `corruption`, or `incompatible` when a newer build wrote it.
Status decode_txn(ByteView bytes, Txn* out);

// As KvTxnResult has it.
struct TxnOutcome {
  KvCode code = KvCode::ok;
  uint64_t revision = 0;  // of the key now, or that which was erased; 0: it was missing
  ByteView value{nullptr, 0};
  uint64_t ttl_ms = 0;  // that is left of it then; 0: it stays
  ShardTime expires = 0;  // from which `ttl_ms` is computed; not encoded
};

// What write_outcomes() writes. With it, large values are copied only once, into the final buffer.
size_t encoded_size(const std::vector<TxnOutcome>& outcomes);
void write_outcomes(const std::vector<TxnOutcome>& outcomes, WireWriter<WireMemory>* writer);
// Spoils the reader if they are malformed. Values borrow from its bytes.
std::vector<TxnOutcome> read_outcomes(WireReader* reader);

// What the proposer gets in place of a value.
struct TxnResult {
  bool succeeded = false;            // the compares held
  std::vector<TxnOutcome> outcomes;  // of the operations that were done, in order
};

Buffer encode_txn_result(const TxnResult& result);
// False: malformed. Values borrow from the bytes.
bool decode_txn_result(ByteView bytes, TxnResult* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_H_
