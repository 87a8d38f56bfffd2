// Little-endian encoding and bounds-checked decoding: what every format of ours is written with.
// Compiled into whoever includes it; nothing here crosses the border.
#ifndef GREY_GLUE_WIRE_H_
#define GREY_GLUE_WIRE_H_

#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/bytes.h"

namespace grey {

static_assert(std::endian::native == std::endian::little,
              "the wire format requires a little-endian host");

// Appends to bytes that the caller keeps: a std::string, a std::vector<uint8_t> or WireMemory.
template <typename Bytes = std::string>
class WireWriter {
 public:
  explicit WireWriter(Bytes* out) : out_(out) {}

  template <std::unsigned_integral Number>
  void number(Number value) {
    raw({reinterpret_cast<const uint8_t*>(&value), sizeof(value)});
  }
  // Length (u32) and bytes.
  void bytes(ByteView value) {
    number(static_cast<uint32_t>(value.size));
    raw(value);
  }
  void text(std::string_view value) { bytes(view_of(value)); }
  void raw(ByteView value) {
    const auto* data = reinterpret_cast<const typename Bytes::value_type*>(value.data);
    if constexpr (requires { out_->append(data, value.size); }) {
      if (value.size != 0) out_->append(data, value.size);
    } else {
      if (value.size != 0) out_->insert(out_->end(), data, data + value.size);
    }
  }

 private:
  Bytes* out_;
};

using VectorWriter = WireWriter<std::vector<uint8_t>>;

// Memory that is known to be large enough.
class WireMemory {
 public:
  using value_type = uint8_t;
  explicit WireMemory(uint8_t* at) : at_(at) {}
  void append(const uint8_t* data, uint64_t size) {
    std::memcpy(at_, data, size);
    at_ += size;
  }
  // Behind what was written.
  uint8_t* at() const { return at_; }

 private:
  uint8_t* at_;
};

// Reads from borrowed bytes. After a read beyond the end every result is empty and ok() is false
// for good, so a decoder reads all its fields and asks once.
class WireReader {
 public:
  explicit WireReader(ByteView bytes) : rest_(bytes) {}

  template <std::unsigned_integral Number>
  Number number() {
    Number value = 0;
    const ByteView bytes = raw(sizeof(value));
    if (bytes.size == sizeof(value)) std::memcpy(&value, bytes.data, sizeof(value));
    return value;
  }
  ByteView bytes() { return raw(number<uint32_t>()); }
  std::string_view text() { return text_of(bytes()); }
  ByteView raw(uint64_t size) {
    if (size > rest_.size) spoil();
    if (!ok_) return {nullptr, 0};
    const ByteView result{rest_.data, size};
    rest_ = {rest_.data + size, rest_.size - size};
    return result;
  }
  ByteView rest() { return raw(rest_.size); }
  // As if it had read beyond the end: what was read makes no sense.
  void spoil() {
    ok_ = false;
    rest_ = {nullptr, 0};
  }

  bool ok() const { return ok_; }
  // Whether everything was read and nothing is left.
  bool done() const { return ok_ && rest_.size == 0; }
  uint64_t remaining() const { return rest_.size; }

 private:
  ByteView rest_;
  bool ok_ = true;
};

}  // namespace grey

#endif  // GREY_GLUE_WIRE_H_
