// Makes the engine's writes durable by flushing its memtables.
#include <algorithm>
#include <map>
#include <mutex>

#include "rocks_engine.h"
#include "rocks_options.h"

namespace grey::rocks {

Status RocksEngine::flush_since(uint64_t begun) {
  if (!has_room_to_flush()) {
    return make_status(StatusCode::no_space, "not enough disk space for a flush");
  }
  return flush_now(begun);
}

// Each flush seals a memtable, however small, and RocksDB stops all writes while write_buffers of
// them are waiting. Flushes therefore take turns, and the callers that waited share the next one.
Status RocksEngine::flush_now(uint64_t begun_before) {
  const std::lock_guard turn(flush_mutex_);
  if (last_successful_flush_ > begun_before) return ok_status();
  const uint64_t number = ++flushes_begun_;
  std::map<uint32_t, uint64_t> reached;
  {
    std::lock_guard lock(mutex_);
    for (const auto& [partition, entry] : partitions_) {
      reached[partition] = entry.position.applied_index;
    }
  }
  rocksdb::FlushOptions options;
  options.wait = true;
  options.allow_write_stall = true;
  const uint64_t tombstones = tombstones_written_;
  const uint64_t sequence = db_->GetLatestSequenceNumber();
  const rocksdb::Status status = db_->Flush(options);
  if (!status.ok()) return to_status(status);
  flush_marker_.advance(db());
  last_successful_flush_ = number;
  flushed_sequence_ = sequence;
  tombstones_flushed_ = tombstones;
  std::lock_guard lock(mutex_);
  for (const auto& [partition, index] : reached) {
    auto it = partitions_.find(partition);
    if (it == partitions_.end()) continue;
    it->second.durable_index = std::max(it->second.durable_index, index);
  }
  return ok_status();
}

}  // namespace grey::rocks
