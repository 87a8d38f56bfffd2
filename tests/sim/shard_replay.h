// A private replica of a shard that applies one entry at a time and reports its engine writes.
// Real replicas write many entries at once, which hides what each of them did and at what time.
#ifndef GREY_TESTS_SIM_SHARD_REPLAY_H_
#define GREY_TESTS_SIM_SHARD_REPLAY_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "durable_engine.h"
#include "grey/glue/bytes.h"
#include "grey/state_machine.h"
#include "lease_id.h"
#include "shard/lease_records.h"
#include "shard/txn_table.h"

namespace grey::sim {

struct KeyRecord {
  uint64_t revision = 0;
  uint64_t expires = 0;  // by its own TTL, in shard time; 0: never
  LeaseId lease = {};
  std::string value;
};

// Nothing if the engine record is malformed.
std::optional<KeyRecord> key_record_of(ByteView bytes);

struct KeyUpdate {
  std::string key;
  std::optional<KeyRecord> before;  // even if it has expired
  std::optional<KeyRecord> after;
  uint64_t time = 0;  // of the shard
};

struct EntryEffect {
  Status status = ok_status();
  std::vector<KeyUpdate> updates;  // of users' keys, in order; none for a split's loads
  std::vector<LeaseId> leases;     // whose records were written
  bool took_lock = false;
  bool was_refused = false;  // the shard was sealed, or not complete yet
  uint64_t revision = 0;
};

// It keeps a watch history like any replica, but never reads it.
class ShardReplay {
 public:
  // A shard that is forked or restored starts with `first`, which replaces its first entries.
  explicit ShardReplay(bool is_child, EnginePartition first = {});
  ~ShardReplay();

  // `entry` follows the last one.
  EntryEffect apply(const CommittedEntry& entry);
  // Undoes the entries from `index` on. At 1, it also undoes a fork.
  void rewind(uint64_t index);

  uint64_t last_index() const { return first_.applied_index + entries_.size(); }
  uint64_t term_at(uint64_t index) const;
  uint64_t time() const;
  uint64_t revision() const;
  bool is_sealed() const { return txns().split.handover.phase == kv::HandoverPhase::sealed; }
  bool is_complete() const { return !is_child_ || txns().split.intake.complete; }
  const EnginePartition::Records& records() const;
  const kv::TxnTable& txns() const;
  // Whether it stores a lease, a reference to one or an attached key.
  bool has_leases() const;
  std::optional<kv::LeaseRecord> lease(const LeaseId& id) const;
  // The position from which the key's changes are recorded for watches; 0: they are not.
  uint64_t watched_since(const std::string& key) const;

 private:
  class Replica;
  struct Entry {
    uint64_t term;
    uint64_t timestamp_ms;
    Buffer payload;
  };

  EntryEffect append(Entry entry);
  void restart();

  const bool is_child_;
  EnginePartition first_;
  std::unique_ptr<Replica> replica_;
  std::vector<Entry> entries_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SHARD_REPLAY_H_
