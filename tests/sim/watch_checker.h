// Compares what one watcher receives, over all of its connections, with the applied changes.
#ifndef GREY_TESTS_SIM_WATCH_CHECKER_H_
#define GREY_TESTS_SIM_WATCH_CHECKER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "change_log.h"

namespace grey::sim {

struct WatchScope {
  bool covers(const std::string& other) const {
    return is_prefix ? other.starts_with(key) : other == key;
  }

  std::string key;
  bool is_prefix = false;
  bool initial = false;  // the watch starts with a listing
};

struct WatchBatch {
  std::vector<WatchEvent> events;
  bool listed = false;
  uint32_t txn_shards = 0;
  std::string txn_id = {};
  std::string token = {};
};

// The put that each key's current value came from, without its lease.
using StoreContent = std::map<std::string, WatchEvent>;

// Methods that return a string return a violation, or "". A copy is the state to which the token of
// that moment resumes.
class WatchChecker {
 public:
  // Call when the watch is requested. `log` outlives the checker and only grows.
  WatchChecker(const ChangeLog* log, WatchScope scope);

  void opened();
  std::string accept(const WatchBatch& batch);
  std::string synced();

  // Whether every later change must be delivered.
  bool is_live() const { return live_from_ != kNotLive; }
  // The oldest change that must still be delivered, or null.
  const Change* first_pending() const;
  // Without an initial listing, only keys that had events are compared.
  std::string compare_mirror(const StoreContent& store) const;

 private:
  static constexpr size_t kNotLive = SIZE_MAX;

  const Change& at(size_t position) const { return log_->changes()[position]; }
  size_t required_from(uint32_t shard) const;
  bool is_optional(size_t position) const { return scope_.initial && position < live_from_; }
  std::string accept_listed(size_t position);
  std::string accept_change(size_t position);
  std::string check_skipped(uint32_t shard, size_t position) const;
  std::string check_predecessor(size_t position) const;
  std::string check_whole_entries(size_t first, size_t last) const;
  std::string check_transaction(const WatchBatch& batch, const std::vector<size_t>& positions);

  const ChangeLog* log_;
  WatchScope scope_;
  // In each shard, the stream starts somewhere between these two positions.
  size_t requested_at_;
  size_t live_from_ = kNotLive;
  bool opened_ = false;
  std::map<uint32_t, size_t> delivered_;        // the last position, by shard
  std::set<uint32_t> forked_;                   // shards with a descendant in delivered_
  std::map<std::string, size_t> mirror_;        // the last position listed or delivered, by key
  std::map<std::string, std::string> txn_ids_;  // as reported, by Change::txn
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_WATCH_CHECKER_H_
