// Reads blocks of tables past the page cache, many with one system call.
//
// A random block that is read once costs the page cache more than the disk: it allocates, reads and
// later evicts whole pages. Blocks that are missed again soon still go through the page cache, so
// data that fits there ends up there. The latest blocks are also kept for a moment, because a
// client that reads a key often writes it next.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_DIRECT_READS_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_DIRECT_READS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

#include "rocks_resident_pages.h"

namespace grey::rocks {

// Any thread. Uses Linux AIO, which containers allow more often than io_uring. Without it, or
// without direct I/O, all blocks go through the page cache.
class DirectReads {
 public:
  static constexpr size_t kMaxBlocks = 32;

  // It remembers about as many misses as fit in `memory_bytes`.
  explicit DirectReads(uint64_t memory_bytes);
  ~DirectReads();
  DirectReads(const DirectReads&) = delete;
  DirectReads& operator=(const DirectReads&) = delete;

  // Sets the `bytes` of up to kMaxBlocks blocks, or starts reading them into the page cache.
  // Waits for the disk.
  void fetch(std::span<MissedBlock* const> blocks);

 private:
  class Queue;

  // Also records this miss.
  bool was_missed_recently(uint64_t block_hash);
  bool take_kept_bytes(uint64_t block_hash, MissedBlock* block);
  void keep(uint64_t block_hash, const MissedBlock& block);
  std::unique_ptr<Queue> take_queue();
  void note_misalignment(size_t alignment);

  std::vector<std::atomic<uint16_t>> misses_;  // fingerprints, by hash
  std::atomic<size_t> alignment_{512};         // 0: direct reads do not work
  std::mutex mutex_;
  std::vector<MissedBlock> kept_;  // by hash
  std::vector<std::unique_ptr<Queue>> idle_queues_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_DIRECT_READS_H_
