// Master keys as text, for key providers. Compiled into the plugin; not part of the ABI.
#ifndef GREY_GLUE_MASTER_KEYS_H_
#define GREY_GLUE_MASTER_KEYS_H_

#include <charconv>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "grey/key_provider.h"

namespace grey {

inline constexpr size_t kMaxKeyTextBytes = size_t{64} << 10;

// A buffer that is never copied or reallocated, and is zeroed when it is destroyed.
class SecretBuffer {
 public:
  explicit SecretBuffer(size_t capacity) : bytes_(capacity) {}
  ~SecretBuffer() {
    if (!bytes_.empty()) ::explicit_bzero(bytes_.data(), bytes_.size());
  }
  SecretBuffer(const SecretBuffer&) = delete;
  SecretBuffer& operator=(const SecretBuffer&) = delete;

  // To append, write at most available() bytes to tail(), and commit() them.
  char* tail() { return bytes_.data() + size_; }
  size_t available() const { return bytes_.size() - size_; }
  void commit(size_t bytes) { size_ += bytes; }

  std::string_view text() const { return {bytes_.data(), size_}; }

 private:
  std::vector<char> bytes_;
  size_t size_ = 0;
};

namespace master_keys_detail {

// Removes the first line from `text`, and returns it without its comment and padding.
inline std::string_view take_line(std::string_view& text) {
  std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  if (text.starts_with('\r')) text.remove_prefix(1);
  if (text.starts_with('\n')) text.remove_prefix(1);
  line = line.substr(0, line.find('#'));
  // Concatenated files have byte order marks on later lines, and pasted text has no-break spaces.
  for (size_t before = 0; before != line.size();) {
    before = line.size();
    for (const std::string_view padding : {" ", "\t", "\xEF\xBB\xBF", "\xC2\xA0"}) {
      if (line.starts_with(padding)) line.remove_prefix(padding.size());
      if (line.ends_with(padding)) line.remove_suffix(padding.size());
    }
  }
  return line;
}

// Returns what is wrong with the line, or "".
inline std::string append_key(std::string_view line, SecretBuffer& keys) {
  if (line.find_first_not_of("0123456789abcdefABCDEF") != std::string_view::npos) {
    return "is not hexadecimal";
  }
  if (line.size() != size_t{2} * kEncryptionKeyBytes) {
    return "has a length of " + std::to_string(line.size());
  }
  for (; !line.empty(); line.remove_prefix(2)) {
    std::from_chars(line.data(), line.data() + 2, *reinterpret_cast<uint8_t*>(keys.tail()), 16);
    keys.commit(1);
  }
  return {};
}

}  // namespace master_keys_detail

// Parses one key of 64 hexadecimal digits per line, and ignores blank lines and # comments. If all
// of `text` is valid, it passes the keys to `receiver` in order and returns "". Otherwise it passes
// none, and returns a reason that quotes nothing from `text`.
[[nodiscard]] inline std::string parse_master_keys(std::string_view text,
                                                   MasterKeyReceiver* receiver) {
  constexpr char kExpected[] =
      "; expected 64 hexadecimal digits per line, as `openssl rand -hex 32` prints them";
  if (text.size() > kMaxKeyTextBytes) return "it is larger than 64 KiB";
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) {
    return "it is encoded as UTF-16; convert it to UTF-8";
  }
  SecretBuffer keys(size_t{kMaxMasterKeys} * kEncryptionKeyBytes);
  for (size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = master_keys_detail::take_line(text);
    if (line.empty()) continue;
    if (keys.available() == 0) {
      return "line " + std::to_string(number) + " exceeds the limit of " +
             std::to_string(kMaxMasterKeys) + " keys; remove keys that no node uses";
    }
    const std::string problem = master_keys_detail::append_key(line, keys);
    if (!problem.empty()) return "line " + std::to_string(number) + " " + problem + kExpected;
  }
  if (keys.text().empty()) return std::string("it contains no key") + kExpected;
  for (size_t at = 0; at < keys.text().size(); at += kEncryptionKeyBytes) {
    receiver->on_master_key(reinterpret_cast<const uint8_t*>(keys.text().data() + at));
  }
  return {};
}

}  // namespace grey

#endif  // GREY_GLUE_MASTER_KEYS_H_
