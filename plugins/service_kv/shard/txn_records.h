// The engine records of cross-shard transactions and key versions (docs/formats/transactions.md).
#ifndef GREY_SERVICE_KV_TXN_RECORDS_H_
#define GREY_SERVICE_KV_TXN_RECORDS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "shard/command.h"
#include "shard/key_claims.h"
#include "shard/value_record.h"

namespace grey::kv {

// The second byte of their engine keys.
enum class TxnRecord : uint8_t {
  marker = 0x20,
  lock = 0x21,
  decision = 0x22,
  floor = 0x23,
  tracking = 0x24,
  revision_offset = 0x25,
  split = 0x26,
  intact_since = 0x27,
  end,                // of those that a replica keeps in memory
  last_erase = 0x30,  // one per bucket of keys
};

// A lock is stored in pieces, because it can exceed what an engine or a snapshot chunk takes.
inline constexpr uint64_t kLockPieceBytes = 64 << 10;

// A change to one key. Key and value are borrowed.
struct KeyWrite {
  std::string_view key;
  ShardTime old_timer = 0;            // see UserKeys::write()
  std::optional<ValueRecord> record;  // none: the key is erased
  LeaseId old_lease{};                // see UserKeys::detach()
  bool starts_ttl = false;            // its TTL is new, and runs from the write on
};

// One transaction's share of a batch's lock.
struct LockMember {
  TxnId id;
  uint32_t shards = 0;
  uint64_t revision = 0;
  uint32_t writes = 0;  // how many of the lock's writes, after those of the earlier members
  // In the shard of its first written key, with what the session should remember.
  std::optional<CommandSession> session = std::nullopt;
  bool held = false;
  bool aborted = false;
  std::string_view recalled = {};
};

// A prepared transaction, in a participant. It holds the finished writes of both branches.
struct Lock : Claimant {
  uint32_t home = 0;
  uint32_t shards = 0;  // that take part
  uint64_t epoch = 0;
  ShardTime time = 0;  // its keys do not expire after it while they are locked
  std::array<std::vector<KeyWrite>, 2> writes;  // by branch
  std::vector<LockMember> members;              // of a staged batch, whose writes are in `then`
  std::string record;                           // what the views point into, once decoded

  // Not replicated.
  bool stored = true;           // false until the end of the batch that adds it
  ShardTime skipped_timer = 0;  // the earliest that a sweep has left because of it; 0: none
  bool released = false;        // by the batch that is being applied
  uint64_t since_ns = 0;        // when this replica applied or loaded it
  uint64_t current_at_ns = 0;   // a time at which it was not committed yet; 0: unknown

  // The writes of a resolve at the shard time `now`.
  std::vector<KeyWrite> writes_at(Branch branch, ShardTime now) const;
};

// A committed transaction, in its home shard, until every participant has resolved it.
struct Decision {
  Branch branch = Branch::then;
  uint64_t epoch = 0;
  std::vector<Participant> participants;
  std::string first_key;  // the beginning of one of its keys, for reports
  std::string reply;      // for a coordinator that missed the commit's own

  // Not replicated; as for a lock.
  bool stored = true;
  uint64_t since_ns = 0;
};

// Limits on the births of one coordinator's transactions.
struct Floor {
  uint64_t refused = 0;    // those up to it cannot commit any more
  uint64_t forgotten = 0;  // those up to it may have had a decision
};

std::string txn_record_prefix(TxnRecord kind);
std::string lock_piece_key(const TxnId& id, uint32_t piece);
std::string decision_key(const TxnId& id);
std::string floor_key(uint32_t node);
// Of the bucket that has the user's key.
std::string last_erase_key(ByteView key);

std::string encode_lock(const Lock& lock);
std::string encode_decision(const Decision& decision);
std::string encode_floor(const Floor& floor);
// For `tracking` and `last_erase`.
std::string encode_revision_record(uint64_t revision);
// `corruption`, or `incompatible` when a newer version wrote it. A lock is decoded from its own
// `record` and must not move afterwards.
Status decode_lock(Lock* lock);
Status decode_decision(ByteView bytes, Decision* out);
Status decode_floor(ByteView bytes, Floor* out);
Status decode_revision_record(ByteView bytes, uint64_t* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_RECORDS_H_
