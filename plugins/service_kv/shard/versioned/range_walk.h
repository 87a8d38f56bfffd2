// Reads a keyspace's keys as of one revision, page by page, without pinning a view of the engine.
//
// Each page is read from the current keys. Those that have changed since the revision are then
// replaced by their old versions, which were stored before or with the change.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_RANGE_WALK_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_RANGE_WALK_H_

#include <cstdint>
#include <map>
#include <string>

#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

inline constexpr uint32_t kWalkPageKeys = 2048;
inline constexpr uint32_t kCountedPageKeys = 8192;

// All keys are engine keys.
class RangeWalk {
 public:
  // Of the operation's key or range.
  RangeWalk(KeyspaceRun* run, const KvVersionedOperation& operation, int64_t revision);

  bool has_ended() const { return span_.start >= span_.end || run_->is_stopped(); }
  const std::string& position() const { return span_.start; }
  const std::string& end() const { return span_.end; }
  void end_at(const std::string& key) { span_.end = key; }
  // A page may be empty, or exceed `limit`.
  Async<> next(uint32_t limit, uint32_t value_bytes, ScannedRecords* page);
  // Passes a page without reading its values. Only for a live run, a range and a complete index.
  Async<> count_next(uint32_t limit, uint64_t* count);

 private:
  // From a key to the first revision after revision_ that has changed it.
  using FirstChanges = std::map<std::string, int64_t>;

  // Counts the current records of a page against the run's budget.
  void visit(ScannedRecords* page);
  Async<> read_recent_changes(int64_t latest);
  Async<> find_replacements(ScannedRecords* page, FirstChanges* out);
  Async<> count_deleted(const FirstChanges& changes, const ScannedRecords& index, uint64_t* count);
  Async<> restore_versions(const FirstChanges& changes, ScannedRecords* page);

  KeyspaceRun* const run_;
  const int64_t revision_;
  const bool is_single_;
  ScanSpan span_;
  // A range can have far more old versions than the keyspace has had changes since a recent
  // revision, so a live walk uses the change log while that is short.
  bool uses_change_log_;
  bool has_read_history_ = false;
  int64_t recent_through_;
  FirstChanges recent_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_RANGE_WALK_H_
