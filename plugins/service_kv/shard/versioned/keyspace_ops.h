// The service's own keyspace commands. In the log and between nodes, each is a KvVersionedOperation
// (docs/formats/keyspaces.md). Only this file knows which of its fields carries what: `carry` pairs
// them, for both directions.
//
// Keys and ends are borrowed. The sender gives them as the SDK does, and a decoded command has them
// under the keyspace's root.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_OPS_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_OPS_H_

#include <cstdint>
#include <string_view>

#include "shard/versioned/keyspace_command.h"

namespace grey::kv::keyspace_op {

template <KvVersionedVerb kWhich>
struct WithoutArguments {
  static constexpr KvVersionedVerb kVerb = kWhich;
  static void carry(auto& /*own*/, auto& /*operation*/, auto /*copy*/) {}
};

using ReadStatus = WithoutArguments<KvVersionedVerb::status>;
// The result has `more` if the keyspace was missing.
using Create = WithoutArguments<kCreateKeyspace>;
// Starts a deletion, and continues like a trim.
using Delete = WithoutArguments<kDeleteKeyspace>;
using BeginImport = WithoutArguments<kBeginImport>;
// Of one shard, without a root. Each item has a name and a state, and version 1 if its key index is
// complete. `count` is the number of all leases of the shard.
using ListKeyspaces = WithoutArguments<kListKeyspaces>;
// The result has `more` while the index is incomplete.
using ExtendKeyIndex = WithoutArguments<kExtendKeyIndex>;

// Compacts by age, and erases some garbage. The result has `more` if there is more to do.
struct Trim {
  int64_t retention_ms = 0;  // 0: it compacts nothing
  uint64_t wall_ms = 0;      // the sender's clock, or 0

  static constexpr KvVersionedVerb kVerb = kTrimKeyspace;
  static void carry(auto& own, auto& operation, auto copy) {
    copy(own.retention_ms, operation.number);
    copy(own.wall_ms, operation.limit);
  }
};

// A client's grant, to which the service adds its limit, or a lease of an import.
struct Grant {
  int64_t lease = 0;
  int64_t ttl_ms = 0;
  uint64_t max_leases = 0;  // of the shard
  bool starts_ttl = false;  // of a lease that has been imported before, instead of granting one

  static constexpr KvVersionedVerb kVerb = KvVersionedVerb::grant;
  static void carry(auto& own, auto& operation, auto copy) {
    copy(own.lease, operation.lease);
    copy(own.ttl_ms, operation.number);
    copy(own.max_leases, operation.limit);
    copy(own.starts_ttl, operation.flags, kKvKeepLease);
  }
};

struct ImportedKey {
  KvVersionedItem item{};

  static constexpr KvVersionedVerb kVerb = KvVersionedVerb::put;
  static void carry(auto& own, auto& operation, auto copy) {
    copy(own.item.key, operation.key);
    copy(own.item.value, operation.value);
    copy(own.item.create_revision, operation.min_create_revision);
    copy(own.item.mod_revision, operation.min_mod_revision);
    copy(own.item.version, operation.number);
    copy(own.item.lease, operation.lease);
  }
};

struct ImportItems {
  int64_t fence = 0;   // see import_fence()
  uint32_t count = 0;  // of the operations that follow, each a Grant or an ImportedKey

  static constexpr KvVersionedVerb kVerb = kImportItems;
  static void carry(auto& own, auto& operation, auto copy) {
    copy(own.fence, operation.lease);
    copy(own.count, operation.then_count);
  }
};

struct EndImport {
  int64_t fence = 0;            // see import_fence()
  int64_t source_revision = 0;  // the keyspace continues above it

  static constexpr KvVersionedVerb kVerb = kEndImport;
  static void carry(auto& own, auto& operation, auto copy) {
    copy(own.fence, operation.lease);
    copy(own.source_revision, operation.number);
  }
};

// Begins an import that replaces a keyspace, and erases some of its leases and keys. If the result
// has `more`, its item is the next cursor.
struct Clear {
  int64_t fence = 0;  // see import_fence()
  ByteView cursor{};  // the first key to erase

  static constexpr KvVersionedVerb kVerb = kClearKeyspace;
  static void carry(auto& own, auto& operation, auto copy) {
    copy(own.fence, operation.lease);
    copy(own.cursor, operation.key);
  }
};

// Returns the events of a range as pairs of items. The result's revision is where they end.
struct ReadChanges {
  uint64_t keyspace_id = 0;
  int64_t after = 0;     // a revision
  uint64_t wait_ms = 0;  // for an event, if there is none
  bool with_previous = false;
  // It also returns compacted changes that have not been erased yet. Release 0.3.0 ignores this.
  bool reads_compacted = false;
  ByteView key{};
  ByteView end{};

  static constexpr KvVersionedVerb kVerb = kReadChanges;
  static void carry(auto& own, auto& operation, auto copy) {
    constexpr uint32_t kReadsCompacted = 32;
    copy(own.keyspace_id, operation.lease);
    copy(own.after, operation.number);
    copy(own.wait_ms, operation.limit);
    copy(own.with_previous, operation.flags, kKvWithItems);
    copy(own.reads_compacted, operation.flags, kReadsCompacted);
    copy(own.key, operation.key);
    copy(own.end, operation.end);
  }
};

struct ListLeaseKeys {
  int64_t lease = 0;

  static constexpr KvVersionedVerb kVerb = kListLeaseKeys;
  static void carry(auto& own, auto& operation, auto copy) { copy(own.lease, operation.lease); }
};

// Deletes the first keys of a range. If the result has `more`, its item is the last visited key.
struct EraseStep {
  uint64_t keyspace_id = 0;
  int64_t started_at = 0;     // keys that have changed after this revision stay
  int64_t previous_step = 0;  // the step is refused if this revision is compacted
  ByteView key{};
  ByteView end{};

  static constexpr KvVersionedVerb kVerb = kEraseStep;
  static void carry(auto& own, auto& operation, auto copy) {
    copy(own.keyspace_id, operation.lease);
    copy(own.started_at, operation.number);
    copy(own.previous_step, operation.min_mod_revision);
    copy(own.key, operation.key);
    copy(own.end, operation.end);
  }
};

// Finds the last revision up to which a range has not changed since before `from`, which Grey has
// compacted. It is refused as compacted if a change may have been erased.
struct SkipUnchanged {
  uint64_t keyspace_id = 0;
  int64_t from = 0;  // a revision
  bool with_previous = false;
  ByteView key{};
  ByteView end{};

  static constexpr KvVersionedVerb kVerb = kSkipUnchanged;
  static void carry(auto& own, auto& operation, auto copy) {
    copy(own.keyspace_id, operation.lease);
    copy(own.from, operation.number);
    copy(own.with_previous, operation.flags, kKvWithItems);
    copy(own.key, operation.key);
    copy(own.end, operation.end);
  }
};

struct CopyToOperation {
  template <typename Carrier>
  void operator()(const auto& field, Carrier& carrier) const {
    carrier = static_cast<Carrier>(field);
  }
  void operator()(bool is_set, uint32_t& flags, uint32_t bit) const {
    flags = is_set ? flags | bit : flags & ~bit;
  }
};

struct CopyFromOperation {
  template <typename Field>
  void operator()(Field& field, const auto& carrier) const {
    field = static_cast<Field>(carrier);
  }
  void operator()(bool& is_set, uint32_t flags, uint32_t bit) const { is_set = (flags & bit) != 0; }
};

// The fields that the command does not use are those of `operation`.
template <typename Command>
KvVersionedOperation to_operation(const Command& command, KvVersionedOperation operation = {}) {
  operation.verb = Command::kVerb;
  Command::carry(command, operation, CopyToOperation{});
  return operation;
}

// The operation has the command's verb.
template <typename Command>
Command as(const KvVersionedOperation& operation) {
  Command command;
  Command::carry(command, operation, CopyFromOperation{});
  return command;
}

Buffer encode(std::string_view root, const auto& command) {
  const KvVersionedOperation operation = to_operation(command);
  return encode_keyspace_command(root, {&operation, 1});
}

// With default arguments.
template <typename Command>
Buffer encode(std::string_view root) {
  return encode(root, Command{});
}

}  // namespace grey::kv::keyspace_op

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_OPS_H_
