// Computes the memory that a stream's unsent output occupies.
//
// A stream may free a write only when its last byte has been sent. A client that stops reading
// just before the end of a large response then holds far more than Stream::unsent_bytes().
#ifndef GREY_GLUE_OUTPUT_MEMORY_H_
#define GREY_GLUE_OUTPUT_MEMORY_H_

#include <algorithm>
#include <cstdint>
#include <vector>

namespace grey {

class OutputMemory {
 public:
  // Call it before every write to the stream, with the stream's unsent_bytes().
  void add(uint64_t bytes, uint64_t unsent_bytes) {
    if (bytes > kSmallWriteBytes) {
      forget_sent(unsent_bytes);
      large_writes_.push_back({written_bytes_, written_bytes_ + bytes});
    }
    written_bytes_ += bytes;
  }

  // The unsent bytes, and the sent part of a large write that is not complete.
  uint64_t held_bytes(uint64_t unsent_bytes) {
    const uint64_t sent = forget_sent(unsent_bytes);
    if (large_writes_.empty()) return unsent_bytes;
    return unsent_bytes + sent - std::min(sent, large_writes_.front().begin);
  }

 private:
  static constexpr uint64_t kSmallWriteBytes = 32 << 10;

  // Positions in the stream's output.
  struct Write {
    uint64_t begin;
    uint64_t end;
  };

  // Returns how much has been sent. With TLS, more can be unsent than was written.
  uint64_t forget_sent(uint64_t unsent_bytes) {
    const uint64_t sent = written_bytes_ - std::min(unsent_bytes, written_bytes_);
    const auto is_pending = [sent](const Write& each) { return each.end > sent; };
    large_writes_.erase(large_writes_.begin(),
                        std::find_if(large_writes_.begin(), large_writes_.end(), is_pending));
    return sent;
  }

  uint64_t written_bytes_ = 0;
  std::vector<Write> large_writes_;  // oldest first
};

}  // namespace grey

#endif  // GREY_GLUE_OUTPUT_MEMORY_H_
