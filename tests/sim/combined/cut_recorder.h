// Derives from the shards' committed entries what a full backup at each cut must hold.
#ifndef GREY_TESTS_SIM_COMBINED_CUT_RECORDER_H_
#define GREY_TESTS_SIM_COMBINED_CUT_RECORDER_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "change_observer.h"
#include "shard/fence.h"

namespace grey::sim {

struct BackedUpKey {
  std::string value;
  uint64_t revision = 0;
  uint64_t ttl_ms = 0;

  bool operator==(const BackedUpKey&) const = default;
};
using BackedUpKeys = std::map<std::string, BackedUpKey>;

// It never reads a journal, except to check its size.
class CutRecorder {
 public:
  CutRecorder(SimCluster* cluster, ChangeObserver* truth);

  // Called with the shard that commits a cut's fence before all others.
  std::function<void(uint32_t shard)> on_first_fence;

  // Counts the entries that have been committed, in any shard.
  uint64_t now() const { return entries_; }
  // Whether every slot is in one shard that has the cut's fence.
  bool has(const kv::FenceId& cut) const;
  // The rest require has().
  BackedUpKeys content_at(const kv::FenceId& cut) const;
  // Whether all shards were at the cut at one instant.
  bool is_consistent(const kv::FenceId& cut) const;
  // Whether no key has changed between the cut and `time`, which is a result of now().
  bool is_current_at(const kv::FenceId& cut, uint64_t time) const;

 private:
  using Writes = std::map<std::string, std::optional<KeyRecord>>;

  struct ShardCut {
    uint32_t slots = 0;  // how many
    uint64_t committed_at = 0;
    uint64_t changed_at = UINT64_MAX;  // the first write after it
    uint64_t shard_time = 0;
    Writes keys;
    std::map<kv::TxnId, std::array<Writes, 2>> locks;  // by branch
    std::map<kv::TxnId, kv::Branch> decisions;
  };

  void applied(uint32_t shard, const CommittedEntry& entry, const EntryEffect& effect,
               const ShardReplay& replay);
  void check_journal_size(const ShardReplay& replay);

  SimCluster* cluster_;
  uint64_t entries_ = 0;
  std::map<kv::FenceId, std::map<uint32_t, ShardCut>> cuts_;
  std::map<uint32_t, std::vector<ShardCut*>> unchanged_;  // by group: the cuts since the last write
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_CUT_RECORDER_H_
