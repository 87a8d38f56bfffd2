#include "import/utf16.h"

#include <utility>

#include "import/file_type.h"

namespace greyctl {
namespace {

constexpr size_t kUtf16ReadBytes = 32 << 10;
constexpr char kNotUtf8 = '\xFF';

void append_utf8(uint32_t code_point, std::string* text) {
  constexpr uint32_t kLeadBits[] = {0x00, 0xC0, 0xE0, 0xF0};
  int trailing = (code_point >= 0x80) + (code_point >= 0x800) + (code_point >= 0x10000);
  text->push_back(static_cast<char>(kLeadBits[trailing] | code_point >> (6 * trailing)));
  while (trailing-- > 0) {
    text->push_back(static_cast<char>(0x80 | (code_point >> (6 * trailing) & 0x3F)));
  }
}

class Utf16Decoder {
 public:
  Utf16Decoder(ByteSource source, bool is_big_endian)
      : source_(std::move(source)), is_big_endian_(is_big_endian) {}

  size_t operator()(char* into, size_t size) {
    while (offset_ == decoded_.size() && !has_ended_) refill();
    const size_t count = decoded_.copy(into, size, offset_);
    offset_ += count;
    return count;
  }

 private:
  void refill() {
    decoded_.clear();
    offset_ = 0;
    const size_t kept = raw_.size();
    raw_.resize(kept + kUtf16ReadBytes);
    raw_.resize(kept + source_(raw_.data() + kept, kUtf16ReadBytes));
    has_ended_ = raw_.size() == kept;
    size_t at = 0;
    for (; at + 1 < raw_.size(); at += 2) {
      const uint32_t first = static_cast<uint8_t>(raw_[at]);
      const uint32_t second = static_cast<uint8_t>(raw_[at + 1]);
      decode(is_big_endian_ ? first << 8 | second : second << 8 | first);
    }
    raw_.erase(0, at);
    if (has_ended_ && (!raw_.empty() || high_surrogate_ != 0)) decoded_.push_back(kNotUtf8);
  }

  void decode(uint32_t unit) {
    const bool is_low = (unit & 0xFC00) == 0xDC00;
    const uint32_t high = std::exchange(high_surrogate_, 0);
    if (is_low != (high != 0)) decoded_.push_back(kNotUtf8);
    if ((unit & 0xFC00) == 0xD800) {
      high_surrogate_ = unit;
    } else if (!is_low) {
      append_utf8(unit, &decoded_);
    } else if (high != 0) {
      append_utf8(0x10000 + ((high & 0x3FF) << 10 | (unit & 0x3FF)), &decoded_);
    }
  }

  ByteSource source_;
  bool is_big_endian_;
  bool has_ended_ = false;
  std::string raw_;  // Between refills, at most half a code unit.
  std::string decoded_;
  size_t offset_ = 0;
  uint32_t high_surrogate_ = 0;
};

enum class TextEncoding { other, little_endian, big_endian };

// `head` is the first four bytes.
TextEncoding encoding_of(std::string_view head) {
  const auto is_ascii = [](char c) { return (c >= ' ' && c <= '~') || (c >= '\t' && c <= '\r'); };
  // Little-endian UTF-32 begins like UTF-16.
  if (head.size() < 2 || head.ends_with(std::string_view("\0\0", 2))) return TextEncoding::other;
  if (head.starts_with("\xFF\xFE") || (is_ascii(head[0]) && head[1] == '\0')) {
    return TextEncoding::little_endian;
  }
  if (head.starts_with("\xFE\xFF") || (head[0] == '\0' && is_ascii(head[1]))) {
    return TextEncoding::big_endian;
  }
  return TextEncoding::other;
}

}  // namespace

ByteSource decode_if_utf16(ByteSource source) {
  const TextEncoding encoding = encoding_of(peek_bytes(&source, 4));
  if (encoding == TextEncoding::other) return source;
  return Utf16Decoder(std::move(source), encoding == TextEncoding::big_endian);
}

std::string decode_if_utf16(std::string text) {
  if (encoding_of(text.substr(0, 4)) == TextEncoding::other) return text;
  std::string_view rest = text;
  const ByteSource source = decode_if_utf16([&rest](char* into, size_t size) {
    const size_t count = rest.copy(into, size);
    rest.remove_prefix(count);
    return count;
  });
  std::string decoded;
  char piece[kUtf16ReadBytes];
  while (const size_t count = source(piece, sizeof piece)) decoded.append(piece, count);
  return decoded;
}

}  // namespace greyctl
