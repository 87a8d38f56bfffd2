// How fast compactions write: slowly, as long as they have time.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_PACE_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_PACE_H_

#include <rocksdb/listener.h>
#include <rocksdb/rate_limiter.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>

#include "rocks_merge_memory.h"

namespace grey::rocks {

// Tables in the first level from which on they are merged, merged at full speed, and from which on
// writes are slowed.
constexpr int kTablesToMerge = 12;
constexpr int kTablesToHurry = 24;
constexpr int kTablesToSlow = 36;

// A compaction at full speed fills the disk's queue, and each sync of the consensus log waits
// behind it. So compactions get a rate: what does the pending work within two minutes, but at least
// the configured one. Flushes are not held back, nor is anything once many tables wait in the first
// level, since writes would soon be slowed. A database gets it as its rate limiter and as a
// listener. Any thread.
class CompactionPace final : public rocksdb::RateLimiter, public rocksdb::EventListener {
 public:
  // The rate is above 0. It is tripled while large values use much of the merge memory.
  CompactionPace(uint64_t bytes_per_second, std::shared_ptr<MergeMemory> merge_memory);

  MergeMemory& merge_memory() const { return *merge_memory_; }
  bool is_behind() const { return is_behind_; }  // see StorageBacklog

  void OnMemTableSealed(const rocksdb::MemTableInfo& info) override;
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) override;
  void OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo& info) override;
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& info) override;

  using rocksdb::RateLimiter::Request;
  void Request(int64_t bytes, rocksdb::Env::IOPriority priority,
               rocksdb::Statistics* statistics) override;
  void SetBytesPerSecond(int64_t bytes) override { limiter_->SetBytesPerSecond(bytes); }
  int64_t GetBytesPerSecond() const override { return limiter_->GetBytesPerSecond(); }
  int64_t GetSingleBurstBytes() const override { return limiter_->GetSingleBurstBytes(); }
  int64_t GetTotalBytesThrough(rocksdb::Env::IOPriority priority) const override {
    return limiter_->GetTotalBytesThrough(priority);
  }
  int64_t GetTotalRequests(rocksdb::Env::IOPriority priority) const override {
    return limiter_->GetTotalRequests(priority);
  }

 private:
  void adapt(rocksdb::DB* db);

  const uint64_t least_;
  const std::shared_ptr<MergeMemory> merge_memory_;
  const std::unique_ptr<rocksdb::RateLimiter> limiter_;
  std::mutex adapt_mutex_;  // so that an older table count cannot replace a newer one
  std::atomic<bool> hurries_ = false;
  std::atomic<bool> is_behind_ = false;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_PACE_H_
