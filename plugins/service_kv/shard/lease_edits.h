// The leases that one log entry changes. It keeps their timers and their count in step with them.
#ifndef GREY_SERVICE_KV_LEASE_EDITS_H_
#define GREY_SERVICE_KV_LEASE_EDITS_H_

#include <cstdint>
#include <map>
#include <optional>

#include "shard/lease_records.h"
#include "shard/user_keys.h"

namespace grey::kv {

class LeaseEdits {
 public:
  LeaseEdits(ApplyBatch* batch, UserKeys* keys) : batch_(batch), keys_(keys) {}

  void add(const LeaseId& id) { leases_[id]; }
  // Reads the added leases. May return would_block, as ApplyBatch::lookup() does.
  Status load();

  // Empty: the shard has no such record. Assign to create, change or erase it.
  std::optional<LeaseRecord>& at(const LeaseId& id) { return leases_.at(id).now; }
  // Of the leases at home here, before this entry.
  uint64_t stored_count() const { return count_; }

  // Adds the changes to the batch.
  void save();

 private:
  struct Edit {
    std::optional<LeaseRecord> stored;
    std::optional<LeaseRecord> now;
  };

  void save(const LeaseId& id, const Edit& edit);
  ByteView keep(const std::string& bytes) { return batch_->copy(view_of(bytes)); }

  ApplyBatch* const batch_;
  UserKeys* const keys_;
  std::map<LeaseId, Edit> leases_;
  uint64_t count_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_EDITS_H_
