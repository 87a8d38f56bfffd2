#include "rocks_merge_memory.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace grey::rocks {
namespace {

constexpr size_t kRememberedTables = 128;
// The rate at the budget. It halves with each further quarter of the budget.
constexpr double kThrottledBytesPerSecond = 48 << 20;
// Writes never stop, because only they start a compaction. A lone client stays within its timeout.
constexpr double kMaxWriteGapSeconds = 1.5;
// With one more, RocksDB delays all writes by default, and replicas hold their batches in memory.
constexpr uint64_t kLaggingMemtables = 2;

}  // namespace

class MergeMemory::Collector final : public rocksdb::TablePropertiesCollector {
 public:
  // `owner` is null for a table of another level.
  explicit Collector(MergeMemory* owner) : owner_(owner) {}

  const char* Name() const override { return "grey.merge_memory"; }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }

  rocksdb::Status AddUserKey(const rocksdb::Slice& /*key*/, const rocksdb::Slice& value,
                             rocksdb::EntryType /*type*/, rocksdb::SequenceNumber /*sequence*/,
                             uint64_t /*file_size*/) override {
    largest_ = std::max<uint64_t>(largest_, value.size());
    return rocksdb::Status::OK();
  }

  // RocksDB may call it more than once.
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* /*properties*/) override {
    if (MergeMemory* owner = std::exchange(owner_, nullptr)) {
      const std::lock_guard lock(owner->mutex_);
      owner->largest_values_.push_front(largest_);
      if (owner->largest_values_.size() > kRememberedTables) owner->largest_values_.pop_back();
    }
    return rocksdb::Status::OK();
  }

 private:
  MergeMemory* owner_;
  uint64_t largest_ = 0;
};

rocksdb::TablePropertiesCollector* MergeMemory::CreateTablePropertiesCollector(Context context) {
  return new Collector(context.level_at_creation == 0 ? this : nullptr);
}

double MergeMemory::set_tables(uint64_t count) {
  const std::lock_guard lock(mutex_);
  uint64_t bytes = 0;
  for (size_t i = 0; i < count && i < largest_values_.size(); ++i) bytes += 2 * largest_values_[i];
  share_ = static_cast<double>(bytes) / static_cast<double>(budget_bytes_);
  return share_;
}

bool MergeMemory::admit_large_write(uint64_t bytes, uint64_t now_ns) {
  const std::lock_guard lock(mutex_);
  const bool flushes_lag = unflushed_memtables_ >= kLaggingMemtables;
  if (flushes_lag && now_ns < last_write_ns_ + static_cast<uint64_t>(1e9 * kMaxWriteGapSeconds)) {
    return false;
  }
  if (share_ >= 1 && now_ns < next_write_ns_) return false;
  last_write_ns_ = now_ns;
  if (share_ < 1) return true;
  const double gap_seconds =
      static_cast<double>(bytes) / kThrottledBytesPerSecond * std::exp2(4 * (share_ - 1));
  next_write_ns_ = now_ns + static_cast<uint64_t>(1e9 * std::min(gap_seconds, kMaxWriteGapSeconds));
  return true;
}

}  // namespace grey::rocks
