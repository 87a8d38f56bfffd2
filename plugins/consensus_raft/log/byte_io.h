// Bytes that grow, for records of the log and for messages.
#ifndef GREY_CONSENSUS_RAFT_LOG_BYTE_IO_H_
#define GREY_CONSENSUS_RAFT_LOG_BYTE_IO_H_

#include <type_traits>
#include <vector>

#include "core/types.h"
#include "grey/glue/wire.h"

namespace grey::raft {

// Grows at its end. clear() keeps the memory.
class ByteWriter {
 public:
  template <typename Number>
  requires std::is_integral_v<Number>
  void put(Number value) { WireWriter(&bytes_).number(value); }
  void put_bytes(ByteView bytes) { WireWriter(&bytes_).raw(bytes); }
  // A 32-bit length and the bytes.
  void put_sized(ByteView bytes) { WireWriter(&bytes_).bytes(bytes); }
  void put_zeros(size_t count) { bytes_.resize(bytes_.size() + count); }

  template <typename Number>
  void put_at(size_t offset, Number value) {
    WireMemory memory(bytes_.data() + offset);
    WireWriter(&memory).number(value);
  }

  size_t size() const { return bytes_.size(); }
  bool empty() const { return bytes_.empty(); }
  void clear() { bytes_.clear(); }
  void swap(ByteWriter& other) { bytes_.swap(other.bytes_); }
  // Gives memory back when more than `bytes` are held. Only when empty.
  void shrink_above(size_t bytes) {
    if (bytes_.empty() && bytes_.capacity() > bytes) std::vector<uint8_t>().swap(bytes_);
  }
  uint8_t* data() { return bytes_.data(); }
  const uint8_t* data() const { return bytes_.data(); }
  ByteView view() const { return {bytes_.data(), bytes_.size()}; }
  ByteView view_from(size_t offset) const {
    return {bytes_.data() + offset, bytes_.size() - offset};
  }

 private:
  std::vector<uint8_t> bytes_;
};

inline void put_position(LogPosition position, ByteWriter* out) {
  out->put(position.term.value());
  out->put(position.index.value());
}
inline LogPosition get_position(WireReader* reader) {
  const Term term(reader->number<uint64_t>());
  return {term, LogIndex(reader->number<uint64_t>())};
}

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_BYTE_IO_H_
