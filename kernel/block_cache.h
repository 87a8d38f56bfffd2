// The small blocks that a thread freed last, which are probably still in the CPU's cache.
#ifndef GREY_KERNEL_BLOCK_CACHE_H_
#define GREY_KERNEL_BLOCK_CACHE_H_

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <new>

namespace greyd {

// Not thread-safe. It has no destructor, so a thread_local one needs no initialization check.
class BlockCache {
 public:
  static constexpr size_t kMaxBlockBytes = 1024;
  static constexpr uint8_t kBlocksPerSize = 32;

  // The most recently kept block of the size that mimalloc would choose for `bytes`, or null.
  void* take(size_t bytes) {
    if (bytes > kMaxBlockBytes) return nullptr;
    const size_t bin = size_class(bytes) / kAlignment;
    Link* block = heads_[bin];
    if (!block) return nullptr;
    heads_[bin] = block->next;
    --counts_[bin];
    return block;
  }

  // Returns false if the caller must free the block.
  bool keep(void* block, size_t usable_bytes) {
    if (usable_bytes > kMaxBlockBytes || usable_bytes != size_class(usable_bytes)) return false;
    const size_t bin = usable_bytes / kAlignment;
    if (counts_[bin] == kBlocksPerSize) return false;
    heads_[bin] = new (block) Link{heads_[bin]};
    ++counts_[bin];
    return true;
  }

  template <typename Free>
  void drain(Free free_block) {
    for (size_t bytes = kAlignment; bytes <= kMaxBlockBytes; bytes += kAlignment) {
      while (void* block = take(bytes)) free_block(block);
    }
  }

 private:
  static constexpr size_t kAlignment = 16;
  static constexpr size_t kBins = kMaxBlockBytes / kAlignment + 1;
  struct Link {
    Link* next;
  };

  // Four sizes per power of two. If mimalloc's classes differ, fewer blocks are reused.
  static size_t size_class(size_t bytes) {
    const size_t last = std::max<size_t>(bytes, 1) - 1;
    const size_t step = std::bit_floor(last | 4 * kAlignment) / 4;
    return (last | (step - 1)) + 1;
  }

  Link* heads_[kBins] = {};
  uint8_t counts_[kBins] = {};
};

}  // namespace greyd

#endif  // GREY_KERNEL_BLOCK_CACHE_H_
