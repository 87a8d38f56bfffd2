// Checks the invariants of splits in the shards' committed entries.
#ifndef GREY_TESTS_SIM_SPLIT_SPLIT_CHECKER_H_
#define GREY_TESTS_SIM_SPLIT_SPLIT_CHECKER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "shard_replay.h"
#include "sim_cluster.h"

namespace grey::sim {

// The run fails unless one group writes to each slot, a key's revision never falls, a parent is
// sealed without open transactions, and its children have exactly its keys before they serve.
class SplitChecker {
 public:
  explicit SplitChecker(SimCluster* cluster) : cluster_(cluster) {}

  // `replay` has just applied the entry.
  void applied(uint32_t group, const CommittedEntry& entry, const EntryEffect& effect,
               const ShardReplay& replay);
  // What the child starts with; nothing if its parent has not forked for it.
  std::optional<EnginePartition::Records> forked_records(uint32_t child) const;
  // Call it before a replica applies an entry.
  void check_fork(uint32_t machine, uint32_t group, const CommittedEntry& entry);
  // Call it after each entry of the control group.
  void check_commits();
  // The number now belongs to a new group.
  void forget(uint32_t group);
  void set_checking(bool checking) { checking_ = checking; }

 private:
  // A parent at the entry that begins a fork.
  struct Fork {
    kv::Handover handover;
    EnginePartition::Records records;
  };

  void check_write(uint32_t group, const KeyUpdate& update, bool is_sealed);
  void record_seal(uint32_t group, const ShardReplay& replay);
  void check_inheritance(uint32_t group, const ShardReplay& replay);
  void fail(const std::string& violation);

  SimCluster* cluster_;
  // The parents' records of users' keys, by group and seal revision. A child may become complete
  // after its parent has given up the split.
  std::map<uint32_t, std::map<uint64_t, EnginePartition::Records>> seals_;
  std::map<uint32_t, Fork> forks_;  // by first child
  std::set<uint32_t> sealed_;
  std::set<uint32_t> complete_;
  std::set<uint32_t> committed_;               // first children
  std::map<std::string, uint64_t> revisions_;  // the highest, by key
  bool checking_ = true;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SPLIT_SPLIT_CHECKER_H_
