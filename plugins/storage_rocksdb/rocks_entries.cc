// The accesses to a partition's entry that requests make. They lock only the partition's stripe.
#include "rocks_engine.h"

namespace grey::rocks {

bool RocksEngine::find(uint32_t partition, PartitionEntry* entry) {
  const std::lock_guard lock(mutex_.stripe(partition));
  auto it = partitions_.find(partition);
  if (it == partitions_.end()) return false;
  *entry = it->second;
  return true;
}

void RocksEngine::set_flag(uint32_t partition, bool PartitionEntry::*flag, bool value) {
  const std::lock_guard lock(mutex_.stripe(partition));
  if (const auto found = partitions_.find(partition); found != partitions_.end()) {
    found->second.*flag = value;
  }
}

void RocksEngine::set_position(uint32_t partition, const Position& position) {
  const std::lock_guard lock(mutex_.stripe(partition));
  if (const auto found = partitions_.find(partition); found != partitions_.end()) {
    found->second.position = position;
    found->second.exists = true;
    found->second.changed_at = db_->GetLatestSequenceNumber();
  }
}

}  // namespace grey::rocks
