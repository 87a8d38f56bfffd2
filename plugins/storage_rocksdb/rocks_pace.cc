#include "rocks_pace.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <string>
#include <utility>

#include "grey/common/thread_priority.h"

namespace grey::rocks {
namespace {

constexpr int64_t kRefillMicroseconds = 10'000;  // small steps: the disk's queue stays short
constexpr uint64_t kSecondsForPending = 120;
constexpr uint64_t kBacklogBytes = uint64_t{32} << 30;  // RocksDB slows writes at twice that

}  // namespace

CompactionPace::CompactionPace(uint64_t bytes_per_second, std::shared_ptr<MergeMemory> merge_memory)
    : least_(bytes_per_second),
      merge_memory_(std::move(merge_memory)),
      limiter_(rocksdb::NewGenericRateLimiter(static_cast<int64_t>(least_), kRefillMicroseconds)) {}

void CompactionPace::OnMemTableSealed(const rocksdb::MemTableInfo&) {
  merge_memory_->memtable_sealed();
}
void CompactionPace::OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo&) {
  adapt(db);
}
void CompactionPace::OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) {
  lower_thread_priority();  // RocksDB's own setting, nice 19, would let busy loops starve it
  adapt(db);
}
void CompactionPace::OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) {
  adapt(db);
}

void CompactionPace::adapt(rocksdb::DB* db) {
  const std::lock_guard lock(adapt_mutex_);
  std::string tables;
  uint64_t pending = 0;
  db->GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &tables);
  db->GetIntProperty(rocksdb::DB::Properties::kEstimatePendingCompactionBytes, &pending);
  uint64_t unflushed = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable, &unflushed);
  merge_memory_->set_unflushed_memtables(unflushed);
  const uint64_t count = std::strtoull(tables.c_str(), nullptr, 10);
  hurries_ = count >= kTablesToHurry;
  is_behind_ = hurries_ || pending >= kBacklogBytes;
  const uint64_t least = merge_memory_->set_tables(count) >= 0.5 ? 3 * least_ : least_;
  limiter_->SetBytesPerSecond(static_cast<int64_t>(std::max(least, pending / kSecondsForPending)));
}

// RocksDB raises a compaction's priority itself once writes are slowed.
void CompactionPace::Request(int64_t bytes, rocksdb::Env::IOPriority priority,
                             rocksdb::Statistics* statistics) {
  if (priority != rocksdb::Env::IO_LOW || hurries_) return;
  limiter_->Request(bytes, priority, statistics);
}

}  // namespace grey::rocks
