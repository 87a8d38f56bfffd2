#include "rocks_pace.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <string>

namespace grey::rocks {
namespace {

constexpr int64_t kRefillMicroseconds = 10'000;  // small steps: the disk's queue stays short
constexpr uint64_t kSecondsForPending = 120;

}  // namespace

CompactionPace::CompactionPace(uint64_t bytes_per_second, uint64_t merge_bytes)
    : least_(bytes_per_second),
      merge_bytes_(merge_bytes),
      limiter_(rocksdb::NewGenericRateLimiter(static_cast<int64_t>(least_), kRefillMicroseconds)) {}

void CompactionPace::OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) {
  const rocksdb::TableProperties& table = info.table_properties;
  block_bytes_ =
      std::max<uint64_t>(table.data_size / (table.num_data_blocks + 1), block_bytes_ / 2);
  adapt(db);
}
void CompactionPace::OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) {
  adapt(db);
}
void CompactionPace::OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) {
  adapt(db);
}

void CompactionPace::adapt(rocksdb::DB* db) {
  std::string tables;
  uint64_t pending = 0;
  db->GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &tables);
  db->GetIntProperty(rocksdb::DB::Properties::kEstimatePendingCompactionBytes, &pending);
  const uint64_t count = std::strtoull(tables.c_str(), nullptr, 10);
  hurries_ = count >= kTablesToHurry || 2 * count * block_bytes_ >= merge_bytes_;
  limiter_->SetBytesPerSecond(static_cast<int64_t>(std::max(least_, pending / kSecondsForPending)));
}

// RocksDB raises a compaction's priority itself once writes are slowed.
void CompactionPace::Request(int64_t bytes, rocksdb::Env::IOPriority priority,
                             rocksdb::Statistics* statistics) {
  if (priority != rocksdb::Env::IO_LOW || hurries_) return;
  limiter_->Request(bytes, priority, statistics);
}

}  // namespace grey::rocks
