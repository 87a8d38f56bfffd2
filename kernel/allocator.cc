#include "allocator.h"

#ifdef GREY_MIMALLOC
#include <mimalloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <memory>
#include <new>

namespace greyd {
namespace {

constexpr int64_t kAmpleMemoryBytes = 1 << 30;
constexpr size_t kLargeBlockBytes = 1 << 20;
constexpr size_t kHugePageBytes = 2 << 20;
constexpr int kKeepPagesMs = 1000;
constexpr uint64_t kScarceMemoryReleaseNs = 1'000'000'000;
constexpr uint64_t kAmpleMemoryReleaseNs = 30'000'000'000;

std::atomic<bool> purges_large_blocks{false};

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
  void* block = mi_new_aligned(bytes, kHugePageBytes);
  ::madvise(block, bytes - bytes % kHugePageBytes, MADV_HUGEPAGE);
  return block;
}

void free_block(void* block) {
  if (purges_large_blocks.load(std::memory_order_relaxed)) purge_if_large(block);
  mi_free(block);
}

void release_free_pages() {
  mi_collect(true);
}

}  // namespace

// Keeping freed pages saves the next large buffer its page faults. A node with little memory cannot
// afford that, because a second of large values is 100 MiB.
MemoryRelease configure_allocator(int64_t memory_bytes) {
  purges_large_blocks = memory_bytes < kAmpleMemoryBytes;
  if (purges_large_blocks) return {release_free_pages, kScarceMemoryReleaseNs};
#if MI_MALLOC_VERSION >= 212
  mi_option_set_default(mi_option_purge_delay, kKeepPagesMs);
#elif MI_MALLOC_VERSION >= 200
  mi_option_set_default(mi_option_decommit_delay, kKeepPagesMs);
#endif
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
