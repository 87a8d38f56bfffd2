// The changes to users' keys that the shards have applied: what watchers must see.
#ifndef GREY_TESTS_SIM_CHANGE_LOG_H_
#define GREY_TESTS_SIM_CHANGE_LOG_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "grey/kv_watch.h"
#include "lease_id.h"

namespace grey::sim {

struct WatchEvent {
  bool operator==(const WatchEvent&) const = default;

  KvEventType type = KvEventType::put;
  std::string key;
  uint64_t revision = 0;
  std::string value = {};
  LeaseId lease = {};
};

// Such as "put of a/1 at revision 7".
std::string describe(const WatchEvent& event);

struct Change {
  WatchEvent event;
  uint32_t shard = 0;
  uint64_t index = 0;       // of the log entry
  std::string txn = {};     // names a transaction of several shards; empty for other changes
  uint64_t applied_ns = 0;  // by the first replica
};

// A position is an index into changes(). Positions follow the order of each shard's log, and the
// changes of one entry are adjacent.
class ChangeLog {
 public:
  void append(Change change);
  // Removes a shard's changes from `index` on, which invalidates all positions.
  void truncate(uint32_t shard, uint64_t index);

  // All changes of a parent precede those of its children.
  void set_parent(uint32_t shard, uint32_t parent) { parents_[shard] = parent; }
  std::optional<uint32_t> parent_of(uint32_t shard) const;

  const std::vector<Change>& changes() const { return changes_; }
  // By key, type and revision.
  std::optional<size_t> find(const WatchEvent& event) const;
  // The neighboring changes of the same key.
  std::optional<size_t> previous(size_t position) const;
  std::optional<size_t> next(size_t position) const;

 private:
  std::vector<Change> changes_;
  std::map<uint32_t, uint32_t> parents_;
  std::map<std::string, std::vector<size_t>> positions_;  // by key
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_CHANGE_LOG_H_
