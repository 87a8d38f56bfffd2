// The state machine's part for versioned keyspaces: it applies their commands, one at a time.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_APPLIED_KEYSPACES_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_APPLIED_KEYSPACES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "shard/command_handlers.h"
#include "shard/machine_part.h"
#include "shard/versioned/count_cache.h"

namespace grey::kv {

// On the group's loop. All replicated state is in the engine.
class AppliedKeyspaces : public MachinePart {
 public:
  AppliedKeyspaces();
  ~AppliedKeyspaces();

  // After would_block, the entry continues with resume() instead of being applied again.
  Status apply(const ApplyContext& context);
  bool is_suspended() const { return entry_ != nullptr; }
  Status resume();
  // Drops an entry whose batch has failed.
  void batch_begins();

  void note_change() { is_changed_ = true; }
  bool changed_in_batch() const { return is_changed_; }
  void batch_written() { generation_ += std::exchange(is_changed_, false) ? 1 : 0; }
  // Makes waiting polls read again.
  void invalidate() {
    ++generation_;
    is_changed_ = false;
  }
  // Not 0. It rises when the engine has a change of a keyspace.
  uint64_t generation() const { return generation_; }
  // Only of the entries that this replica has proposed, so each counts on one node.
  using EarlyCompactions = std::map<std::string, uint64_t>;  // by root
  void note_early_compaction(std::string_view root) { ++early_compactions_[std::string(root)]; }
  EarlyCompactions take_early_compactions() { return std::exchange(early_compactions_, {}); }
  // Reads in flight share it, because they can outlive the machine.
  const std::shared_ptr<CountCache>& counts();

 private:
  struct Entry;

  Status finish(Status status);

  std::unique_ptr<Entry> entry_;
  bool is_changed_ = false;
  uint64_t generation_ = 1;
  std::shared_ptr<CountCache> counts_;
  EarlyCompactions early_compactions_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_APPLIED_KEYSPACES_H_
