// The kinds of operations, and one table of their properties.
#ifndef GREY_SERVICE_KV_OPERATION_KIND_H_
#define GREY_SERVICE_KV_OPERATION_KIND_H_

#include <array>
#include <cstddef>
#include <cstdint>

namespace grey::kv {

class ShardMap;
struct Operation;

// The numbers are part of the wire format. Each kind has a row in kOperationKinds.
enum class OperationKind : uint8_t {
  get = 0,
  put = 1,
  erase = 2,
  scan = 3,
  fence = 4,    // sets one, see shard/fence.h
  release = 5,  // ends the hold that came with it
  txn = 6,      // see shard/txn.h; the outcome's value is its result
  // See shard/txn_steps.h. The outcome's value is a TxnReply, if the step has one.
  txn_step = 7,
  txn_read = 8,   // see txn_read.h; the outcome's value is a TxnReply
  decisions = 9,  // a list of resolutions; the outcome's value is the list with the branches
  // See watch_message.h. Only the leader serves them, and the outcome's value is a WatchPage.
  watch_start = 10,
  watch_list = 11,
  watch_changes = 12,
  area = 13,           // see shard/history_table.h
  lease = 14,          // see shard/lease_command.h; the outcome's value has the results
  records = 15,        // see record_scan.h; the outcome's value is a RecordPage
  close_journal = 16,  // see shard/journal_table.h
  split = 17,          // see shard/split_command.h; only the verbs of a child
  // See keyspace_command.h and keyspace_ops.h in shard/versioned; the outcome's value is a
  // KeyspaceReply.
  keyspace_read = 18,
  keyspace_write = 19,
  keyspace_lease = 20,
  keyspace_changes = 21,
  leader_query = 22,  // always turned away, with the leader and its term
};

inline constexpr size_t kOperationKindCount = 23;

enum class OperationClass : uint8_t {
  read,        // any current replica serves it
  watch_read,  // only the leader serves it
  write,       // the leader proposes its payload
  key_write,   // likewise, in order with the other writes to its key (write_order.h)
};

struct OperationTraits {
  OperationKind kind;
  OperationClass category;
  // In the slow-request log. Null for watch polls, which wait on purpose, and for the
  // service's own protocols.
  const char* name;
  // Whether a forwarded operation is well-formed and belongs to its group. Sets Operation::key.
  bool (*validate)(Operation* operation, const ShardMap& map);
};

// Indexed by kind.
extern const std::array<OperationTraits, kOperationKindCount> kOperationKinds;

inline const OperationTraits& traits_of(OperationKind kind) {
  return kOperationKinds.at(static_cast<size_t>(kind));
}

// Whether it may renew a lease.
inline bool is_lease_kind(OperationKind kind) {
  return kind == OperationKind::lease || kind == OperationKind::keyspace_lease;
}

// Whether it waits at the leader for events.
inline bool is_poll_kind(OperationKind kind) {
  return kind == OperationKind::watch_changes || kind == OperationKind::keyspace_changes;
}

inline bool is_write_kind(OperationKind kind) {
  const OperationClass category = traits_of(kind).category;
  return category == OperationClass::write || category == OperationClass::key_write;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_OPERATION_KIND_H_
