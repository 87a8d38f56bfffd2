// Derives from the shards' committed entries which events watchers must receive.
#ifndef GREY_TESTS_SIM_CHANGE_OBSERVER_H_
#define GREY_TESTS_SIM_CHANGE_OBSERVER_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "change_log.h"
#include "shard_replay.h"
#include "sim_cluster.h"
#include "split/split_checker.h"
#include "sweep_checker.h"

namespace grey::sim {

// The run fails if a sweep erases a key that has neither a lease nor an expired TTL.
class ChangeObserver {
 public:
  explicit ChangeObserver(SimCluster* cluster);

  const ChangeLog& log() const { return log_; }
  bool was_stored(const LeaseId& lease) const { return leases_.contains(lease); }
  // See ShardReplay::has_leases().
  bool has_leases() const;
  bool has_locks() const;
  // What the records of versioned keyspaces count for in quotas. The log leaves them out.
  uint64_t keyspace_bytes() const;
  // See ShardReplay::watched_since().
  uint64_t watched_since(const std::string& key) const;
  // Whether the group's revisions are from after a recovery, its own or an ancestor's.
  bool was_recovered(uint32_t group) const;
  // See EntryEffect::was_refused.
  bool was_refused(uint32_t group, uint64_t index) const;
  // "", or which live shard is still sealed, being copied or incomplete.
  std::string unfinished_split() const;
  // In between, a recovery may undo any step of a split.
  void expect_data_loss() { splits_.set_checking(false); }
  void end_data_loss();
  // Between the lowest and the highest timestamp of any entry.
  uint64_t timestamp_span_ms() const { return latest_ms_ - earliest_ms_; }

  // Optional. Called for each write to a user's key. `swept`: no client asked for it.
  std::function<void(const KeyUpdate&, bool swept)> on_update;
  // Called after each entry.
  std::vector<std::function<void(uint32_t shard, const CommittedEntry&, const EntryEffect&,
                                 const ShardReplay&)>>
      on_entry;

 private:
  // A key's last prepare. A locked key does not expire, so `time` also holds for the resolve.
  struct Prepared {
    std::string txn;
    uint64_t time = 0;
    // Of a batch: the transaction and revision of each write to the key.
    std::vector<std::pair<std::string, uint64_t>> members = {};
  };

  struct Shard {
    Shard(bool is_child, EnginePartition first) : replay(is_child, std::move(first)) {}
    ShardReplay replay;
    SweepChecker sweeps;
    std::set<uint64_t> refused;  // indexes
  };

  // Null before the group's first entry.
  const ShardReplay* replay_of(uint32_t group) const;
  Shard& shard_for(uint32_t group, const CommittedEntry& entry);
  void applying(uint32_t shard, const CommittedEntry& entry);
  void record(uint32_t shard, const CommittedEntry& entry, const EntryEffect& effect);
  void note_members(const kv::Lock& lock);
  // `change` has all but the event's type, key and content.
  void append_events(const KeyUpdate& update, bool swept, uint64_t time, Change change);

  SimCluster* cluster_;
  std::map<uint32_t, Shard> shards_;  // by group
  SplitChecker splits_;
  ChangeLog log_;
  std::map<std::string, Prepared> prepared_;  // by key
  std::set<LeaseId> leases_;
  uint64_t earliest_ms_ = 0;
  uint64_t latest_ms_ = 0;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_CHANGE_OBSERVER_H_
