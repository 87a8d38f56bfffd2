// Derives from the shards' committed entries which keys a keyspace had at each revision. It reads
// only current keys, never old versions or the change log.
#ifndef GREY_TESTS_SIM_KEYSPACE_KEYSPACE_TRUTH_H_
#define GREY_TESTS_SIM_KEYSPACE_KEYSPACE_TRUTH_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "change_observer.h"
#include "keyspace/history_checker.h"
#include "keyspace/keyspace_model.h"

namespace grey::sim {

// The ids of a keyspace's leases. Nothing unless the shard serves the keyspace.
std::optional<std::set<int64_t>> keyspace_leases_in(const ShardReplay& replay,
                                                    const std::string& name);

// The run fails if a value is written twice, or a revision is used twice, also across a recovery.
// The one exception is an unconfirmed entry that a recovery has reported (docs/guarantees.md).
class KeyspaceTruth {
 public:
  KeyspaceTruth(SimCluster* cluster, ChangeObserver* observer, const std::string& name);

  const std::string& name() const { return name_; }
  const ModelHistory& history() const { return history_; }
  int64_t latest() const { return history_.empty() ? 0 : history_.rbegin()->first; }
  int64_t compacted() const { return compacted_; }
  bool was_written(const std::string& label) const { return written_.contains(label); }
  bool has_bounded_history() const { return history_checker_.is_bounded(); }
  bool is_importing() const { return is_importing_; }
  // An import that ends above this revision must leave these keys, unless their leases have ended.
  void expect_restore(int64_t source_revision, const ModelKeys& keys) {
    restores_[source_revision] = keys;
  }

 private:
  struct Origin {
    uint32_t group = 0;
    AppliedState entry{};
  };

  void applied(uint32_t group, const CommittedEntry& entry, const ShardReplay& replay);
  void check_restore(const CommittedEntry& entry, const ModelKeys& keys);
  bool may_repeat(const Origin& earlier, const Origin& later) const;
  void check_key_index(const ModelKeys& keys, const ShardReplay& replay);

  SimCluster* cluster_;
  const std::string name_;
  const std::string root_;  // as an engine key
  HistoryLimitChecker history_checker_;
  ModelHistory history_;
  std::map<int64_t, Origin> origins_;  // the entry that made each revision
  int64_t compacted_ = 0;
  std::map<std::string, int64_t> written_;  // the revision of each value, by its label
  ModelHistory restores_;
  bool is_importing_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_KEYSPACE_TRUTH_H_
