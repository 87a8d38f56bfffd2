// Checks the size of a keyspace's history after every committed entry.
#ifndef GREY_TESTS_SIM_KEYSPACE_HISTORY_CHECKER_H_
#define GREY_TESTS_SIM_KEYSPACE_HISTORY_CHECKER_H_

#include <cstdint>
#include <map>
#include <string>

#include "shard/versioned/keyspace_command.h"
#include "shard/versioned/keyspace_records.h"
#include "shard_replay.h"
#include "sim_cluster.h"

namespace grey::sim {

// The run fails if the reported size differs from that of the stored records, if a write leaves
// more history than its limit or compacts much more than it must, or if a command declares limits
// before the cluster has the feature level for them.
class HistoryLimitChecker {
 public:
  HistoryLimitChecker(SimCluster* cluster, const std::string& name);

  // `state` and `replay` include the entry.
  void applied(uint32_t group, const CommittedEntry& entry, const kv::KeyspaceState& state,
               const ShardReplay& replay);
  // Whether the history is within the limit of every node, or has only the newest revision.
  bool is_bounded() const;

 private:
  struct Measurement {
    uint32_t group = 0;
    uint64_t index = 0;
    kv::KeyspaceState state;
    bool has_older_revisions = false;
  };

  void measure(const EnginePartition::Records& records);
  void check_write(const kv::KeyspaceLimits& limits, const kv::KeyspaceState& before);
  void fail(const std::string& violation);

  SimCluster* cluster_;
  const std::string name_;
  const std::string root_;
  Measurement last_;
  std::map<int64_t, uint64_t> revision_bytes_;  // the most that each revision has had
  uint32_t highest_level_ = 0;                  // a recovery can lower the cluster's
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_HISTORY_CHECKER_H_
