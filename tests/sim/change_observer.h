// Derives from the shards' committed entries which events watchers must receive.
#ifndef GREY_TESTS_SIM_CHANGE_OBSERVER_H_
#define GREY_TESTS_SIM_CHANGE_OBSERVER_H_

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "change_log.h"
#include "shard_replay.h"
#include "sim_cluster.h"
#include "sweep_checker.h"

namespace grey::sim {

// The run fails if a sweep erases a key that has neither a lease nor an expired TTL.
class ChangeObserver {
 public:
  explicit ChangeObserver(SimCluster* cluster);

  const ChangeLog& log() const { return log_; }
  // The shard that first stored the lease.
  std::optional<uint32_t> home_of(const LeaseId& lease) const;
  // See ShardReplay::has_leases().
  bool has_leases() const;
  // See ShardReplay::watched_since().
  uint64_t watched_since(const std::string& key) const;
  // Whether the shard's log has entries from after a recovery.
  bool was_recovered(uint32_t shard) const;
  // Between the lowest and the highest timestamp of any entry.
  uint64_t timestamp_span_ms() const { return latest_ms_ - earliest_ms_; }

  // Called for each write to a user's key. `swept`: no client asked for it.
  std::function<void(const KeyUpdate&, bool swept)> on_update;
  // Optional. Called after each entry.
  std::function<void(uint32_t shard, const CommittedEntry&, const EntryEffect&, const ShardReplay&)>
      on_entry;

 private:
  // A key's last prepare. A locked key does not expire, so `time` also holds for the resolve.
  struct Prepared {
    std::string txn;
    uint64_t time = 0;
  };

  void applying(uint32_t shard, const CommittedEntry& entry);
  void record(uint32_t shard, const CommittedEntry& entry, const EntryEffect& effect);
  // `change` has all but the event's type, key and content.
  void append_events(const KeyUpdate& update, bool swept, uint64_t time, Change change);

  SimCluster* cluster_;
  std::array<ShardReplay, kShards> replays_;
  std::array<SweepChecker, kShards> sweeps_;
  ChangeLog log_;
  std::map<std::string, Prepared> prepared_;  // by key
  std::map<LeaseId, uint32_t> homes_;
  uint64_t earliest_ms_ = 0;
  uint64_t latest_ms_ = 0;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_CHANGE_OBSERVER_H_
