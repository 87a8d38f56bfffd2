#include "allocator.h"

#ifdef GREY_MIMALLOC
#include <mimalloc.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <fstream>
#include <memory>
#include <mutex>
#include <new>

#include "host/system_clock.h"

namespace greyd {
namespace {

constexpr int64_t kAmpleMemoryBytes = 1 << 30;
constexpr size_t kLargeBlockBytes = 1 << 20;
constexpr size_t kHugePageBytes = 2 << 20;
// A block of this size signals a burst that may end before the next periodic release.
constexpr size_t kBurstBlockBytes = 16 << 20;
constexpr int kKeepPagesMs = 1000;
constexpr uint64_t kScarceMemoryReleaseNs = 1'000'000'000;
constexpr uint64_t kAmpleMemoryReleaseNs = 30'000'000'000;

std::atomic<bool> purges_large_blocks{false};

// How long mimalloc keeps a free page, in milliseconds.
#if MI_MALLOC_VERSION >= 212
constexpr mi_option_t kPageDelayOption = mi_option_purge_delay;
#elif MI_MALLOC_VERSION >= 200
constexpr mi_option_t kPageDelayOption = mi_option_decommit_delay;
#else
constexpr mi_option_t kPageDelayOption = mi_option_reset_delay;
#endif

// Resident memory without mapped files, or 0 if it is unknown.
int64_t anonymous_bytes() {
  int64_t mapped = 0;
  int64_t resident = 0;
  int64_t file_backed = 0;
  std::ifstream statm("/proc/self/statm");
  if (!(statm >> mapped >> resident >> file_backed)) return 0;
  return (resident - file_backed) * ::getpagesize();
}

// Frees pages without delay while the process exceeds its budget, and for a while afterwards.
//
// Up to version 2.1.2, mimalloc returns a delayed page only when it next uses the page's segment,
// so most of a burst stays resident, even after mi_collect(). Never delaying would make gets of
// 200 kB three times slower.
class PressureRelief {
 public:
  void start(int64_t budget_bytes) {
    const std::lock_guard lock(mutex_);
    budget_bytes_ = budget_bytes;
    usual_delay_ms_ = mi_option_get(kPageDelayOption);
  }

  // Any thread.
  void update() {
    // Later versions return delayed pages in mi_collect(), unless the delay is 0.
    if (MI_MALLOC_VERSION > 212) return;
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock.owns_lock()) return;
    const uint64_t now_ns = monotonic_now_ns();
    if (anonymous_bytes() > budget_bytes_) active_until_ns_ = now_ns + kTimeAfterPressureNs;
    mi_option_set(kPageDelayOption, now_ns < active_until_ns_ ? 0 : usual_delay_ms_);
  }

  // Any thread. Version 2.1.2 returns segments that were freed before the relief began only when
  // the main thread collects, and only if the delay is not 0.
  void return_earlier_segments() {
    if (MI_MALLOC_VERSION != 212 || ::syscall(SYS_gettid) != ::getpid()) return;
    const std::lock_guard lock(mutex_);
    if (mi_option_get(kPageDelayOption) != 0) return;
    mi_option_set(kPageDelayOption, usual_delay_ms_);
    mi_collect(true);
    mi_option_set(kPageDelayOption, 0);
  }

 private:
  static constexpr uint64_t kTimeAfterPressureNs = 3'000'000'000;

  std::mutex mutex_;
  int64_t budget_bytes_ = 0;
  int64_t usual_delay_ms_ = 0;
  uint64_t active_until_ns_ = 0;
};

constinit PressureRelief pressure_relief;

// A freed block stays in the heap of the thread that allocated it, and resident, until that thread
// allocates again. Each worker and engine thread would keep the memory of its largest burst.
void purge_if_large(void* block) {
  size_t bytes = mi_usable_size(block);
  if (bytes < kLargeBlockBytes) return;
  const auto page_bytes = static_cast<size_t>(::getpagesize());
  std::align(page_bytes, page_bytes, block, bytes);
  ::madvise(block, bytes - bytes % page_bytes, MADV_DONTNEED);
  if (bytes >= kHugePageBytes) ::madvise(block, bytes - bytes % kHugePageBytes, MADV_NOHUGEPAGE);
}

// Purged pages must be faulted in again, which is about ten times cheaper with huge pages.
void* allocate_block(size_t bytes) {
  if (bytes < kHugePageBytes || !purges_large_blocks.load(std::memory_order_relaxed)) {
    return mi_new(bytes);
  }
  if (bytes >= kBurstBlockBytes) pressure_relief.update();
  void* block = mi_new_aligned(bytes, kHugePageBytes);
  ::madvise(block, bytes - bytes % kHugePageBytes, MADV_HUGEPAGE);
  return block;
}

void free_block(void* block) {
  if (purges_large_blocks.load(std::memory_order_relaxed)) purge_if_large(block);
  mi_free(block);
}

void release_free_pages() {
  if (purges_large_blocks.load(std::memory_order_relaxed)) pressure_relief.update();
  mi_collect(true);
  pressure_relief.return_earlier_segments();
}

}  // namespace

// Keeping freed pages saves the next large buffer its page faults. A node with little memory cannot
// afford that, because a second of large values is 100 MiB.
MemoryRelease configure_allocator(int64_t memory_bytes) {
  pressure_relief.start(memory_bytes);
  purges_large_blocks = memory_bytes < kAmpleMemoryBytes;
  if (purges_large_blocks) return {release_free_pages, kScarceMemoryReleaseNs};
  mi_option_set_default(kPageDelayOption, kKeepPagesMs);
  return {release_free_pages, kAmpleMemoryReleaseNs};
}

}  // namespace greyd

// These replace mimalloc's operators in the whole process, including the plugins and their
// libraries.
void* operator new(size_t bytes) {
  return greyd::allocate_block(bytes);
}
void* operator new[](size_t bytes) {
  return greyd::allocate_block(bytes);
}
void operator delete(void* block) noexcept {
  greyd::free_block(block);
}
void operator delete[](void* block) noexcept {
  greyd::free_block(block);
}
void operator delete(void* block, size_t /*bytes*/) noexcept {
  greyd::free_block(block);
}
void operator delete[](void* block, size_t /*bytes*/) noexcept {
  greyd::free_block(block);
}

#else

greyd::MemoryRelease greyd::configure_allocator(int64_t /*memory_bytes*/) {
  return {};
}

#endif
