#include "rocks_direct_reads.h"

#include <linux/aio_abi.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <utility>

namespace grey::rocks {
namespace {

constexpr size_t kLargestAlignment = 4096;
constexpr size_t kLargestDirectBlock = 12 << 10;  // larger ones waste little of their pages
constexpr size_t kSlotBytes = kLargestDirectBlock + 2 * kLargestAlignment;
constexpr uint64_t kCachedBlockBytes = 4 << 10;
constexpr uint64_t kMostRememberedMisses = 16 << 20;
constexpr uint64_t kMemoryPerKeptBlock = 1 << 20;
constexpr uint64_t kMostKeptBlocks = 16384;

uint64_t hash_of_block(const MissedBlock& block, const ResidentPages& file) {
  return XXH3_64bits_withSeed(&block.offset, sizeof(block.offset), file.id());
}

}  // namespace

// An AIO context with its buffers, for one thread at a time.
class DirectReads::Queue {
 public:
  Queue() {
    if (::syscall(SYS_io_setup, kMaxBlocks, &context_) != 0) context_ = 0;
  }
  ~Queue() {
    if (context_ != 0) ::syscall(SYS_io_destroy, context_);
  }
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;

  bool works() const { return context_ != 0 && buffers_; }

  // `file` must stay open until run() has returned.
  void add(MissedBlock* block, int file, size_t alignment) {
    const size_t before = block->offset % alignment;
    iocb& request = requests_.at(count_);
    request = {};
    request.aio_data = count_;
    request.aio_lio_opcode = IOCB_CMD_PREAD;
    request.aio_fildes = static_cast<uint32_t>(file);
    request.aio_buf = reinterpret_cast<uintptr_t>(buffer(count_));
    request.aio_nbytes = (before + block->size + alignment - 1) / alignment * alignment;
    request.aio_offset = static_cast<int64_t>(block->offset - before);
    pointers_.at(count_) = &request;
    blocks_.at(count_++) = block;
  }

  // A block that fails is left to an ordinary read, which reports the error. Returns false if the
  // file system has rejected the alignment.
  bool run() {
    const size_t count = std::exchange(count_, 0);
    if (count == 0) return true;
    long pending = ::syscall(SYS_io_submit, context_, count, pointers_.data());
    bool is_aligned = pending >= 0 || errno != EINVAL;
    std::array<io_event, kMaxBlocks> events{};
    while (pending > 0) {
      const long ended =
          ::syscall(SYS_io_getevents, context_, pending, pending, events.data(), nullptr);
      if (ended < 0 && errno != EINTR) {
        ::syscall(SYS_io_destroy, std::exchange(context_, 0));  // which waits for the reads
        break;
      }
      for (const io_event& event :
           std::span(events).first(ended < 0 ? 0 : static_cast<size_t>(ended))) {
        is_aligned = is_aligned && event.res != -EINVAL;
        deliver(event);
        --pending;
      }
    }
    return is_aligned;
  }

 private:
  struct Free {
    void operator()(char* memory) const { std::free(memory); }
  };

  char* buffer(size_t slot) const { return buffers_.get() + slot * kSlotBytes; }

  void deliver(const io_event& event) {
    MissedBlock* block = blocks_.at(event.data);
    const size_t before =
        block->offset - static_cast<uint64_t>(requests_.at(event.data).aio_offset);
    if (event.res < static_cast<int64_t>(before + block->size)) return;
    block->bytes.assign(buffer(event.data) + before, block->size);
  }

  aio_context_t context_ = 0;
  const std::unique_ptr<char, Free> buffers_{
      static_cast<char*>(std::aligned_alloc(kLargestAlignment, kMaxBlocks* kSlotBytes))};
  std::array<iocb, kMaxBlocks> requests_{};
  std::array<iocb*, kMaxBlocks> pointers_{};
  std::array<MissedBlock*, kMaxBlocks> blocks_{};
  size_t count_ = 0;
};

DirectReads::DirectReads(uint64_t memory_bytes)
    : misses_(std::clamp<uint64_t>(memory_bytes / kCachedBlockBytes, 1, kMostRememberedMisses)),
      kept_(std::clamp<uint64_t>(memory_bytes / kMemoryPerKeptBlock, 1, kMostKeptBlocks)) {}

DirectReads::~DirectReads() = default;

bool DirectReads::was_missed_recently(uint64_t block_hash) {
  const auto fingerprint = static_cast<uint16_t>(block_hash >> 48 | 1);
  std::atomic<uint16_t>& latest = misses_[block_hash % misses_.size()];
  return latest.exchange(fingerprint, std::memory_order_relaxed) == fingerprint;
}

bool DirectReads::take_kept_bytes(uint64_t block_hash, MissedBlock* block) {
  const std::lock_guard lock(mutex_);
  MissedBlock& kept = kept_[block_hash % kept_.size()];
  const bool is_same_file =
      !kept.file.owner_before(block->file) && !block->file.owner_before(kept.file);
  if (!is_same_file || kept.offset != block->offset || kept.bytes.size() != block->size)
    return false;
  block->bytes = std::exchange(kept.bytes, {});
  return true;
}

void DirectReads::keep(uint64_t block_hash, const MissedBlock& block) {
  const std::lock_guard lock(mutex_);
  kept_[block_hash % kept_.size()] = block;
}

// Null if direct reads do not work.
std::unique_ptr<DirectReads::Queue> DirectReads::take_queue() {
  if (alignment_ == 0) return nullptr;
  {
    const std::lock_guard lock(mutex_);
    if (!idle_queues_.empty()) {
      std::unique_ptr<Queue> queue = std::move(idle_queues_.back());
      idle_queues_.pop_back();
      return queue;
    }
  }
  auto queue = std::make_unique<Queue>();
  if (queue->works()) return queue;
  alignment_ = 0;
  return nullptr;
}

void DirectReads::note_misalignment(size_t alignment) {
  alignment_.compare_exchange_strong(alignment,
                                     alignment < kLargestAlignment ? kLargestAlignment : 0);
}

void DirectReads::fetch(std::span<MissedBlock* const> blocks) {
  std::unique_ptr<Queue> queue = take_queue();
  const size_t alignment = alignment_;
  std::vector<std::pair<MissedBlock*, std::shared_ptr<const ResidentPages>>> direct;
  for (MissedBlock* block : blocks) {
    std::shared_ptr<const ResidentPages> file = block->file.lock();
    if (!file) continue;
    const uint64_t hash = hash_of_block(*block, *file);
    block->is_repeated = was_missed_recently(hash);
    if (block->is_repeated && take_kept_bytes(hash, block)) continue;
    const bool is_direct = queue && alignment != 0 && block->size <= kLargestDirectBlock &&
                           !block->is_repeated && file->direct_descriptor() >= 0;
    if (is_direct) {
      queue->add(block, file->direct_descriptor(), alignment);
      direct.emplace_back(block, std::move(file));
    } else {
      file->prefetch(block->offset, block->size);
    }
  }
  if (!queue) return;
  if (!queue->run()) note_misalignment(alignment);
  for (const auto& [block, file] : direct) keep(hash_of_block(*block, *file), *block);
  const std::lock_guard lock(mutex_);
  if (queue->works()) idle_queues_.push_back(std::move(queue));
}

}  // namespace grey::rocks
