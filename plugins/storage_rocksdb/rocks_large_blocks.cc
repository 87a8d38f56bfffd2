#include "rocks_large_blocks.h"

#include <chrono>
#include <condition_variable>
#include <mutex>

namespace grey::rocks {
namespace {

constexpr uint64_t kLargeBlockBytes = 2 << 20;
// A waiting scan may hold a RocksDB lock that the running one needs, such as to open a table.
constexpr std::chrono::seconds kMaxTurnWait{2};

struct LargeScans {
  std::mutex mutex;
  std::condition_variable one_ended;
  uint64_t arrived = 0;
  uint64_t ended = 0;
};

LargeScans& large_scans() {
  static LargeScans scans;
  return scans;
}

thread_local LargeBlockGuard* current_guard = nullptr;

}  // namespace

LargeBlockGuard::LargeBlockGuard(uint64_t readahead_bytes) : readahead_bytes_(readahead_bytes) {
  current_guard = this;
}

LargeBlockGuard::~LargeBlockGuard() {
  current_guard = nullptr;
  if (!has_read_large_block_) return;
  LargeScans& scans = large_scans();
  const std::lock_guard lock(scans.mutex);
  ++scans.ended;
  scans.one_ended.notify_all();
}

void LargeBlockGuard::before_read(uint64_t bytes) {
  LargeBlockGuard* guard = current_guard;
  if (!guard || guard->has_read_large_block_) return;
  if (bytes < kLargeBlockBytes || bytes - kLargeBlockBytes < guard->readahead_bytes_) return;
  guard->has_read_large_block_ = true;
  LargeScans& scans = large_scans();
  std::unique_lock lock(scans.mutex);
  const uint64_t ticket = scans.arrived++;
  scans.one_ended.wait_for(lock, kMaxTurnWait, [&] { return scans.ended >= ticket; });
}

}  // namespace grey::rocks
