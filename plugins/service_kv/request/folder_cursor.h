// What is left of a range in a listing of folders. An *entry* of such a listing is a folder's name
// or a key outside all folders.
#ifndef GREY_SERVICE_KV_REQUEST_FOLDER_CURSOR_H_
#define GREY_SERVICE_KV_REQUEST_FOLDER_CURSOR_H_

#include <algorithm>
#include <string>
#include <string_view>

#include "grey/glue/prefix.h"
#include "request/scan_page.h"
#include "shard/value_record.h"

namespace grey::kv {

// Empty if the client's key is in no folder.
inline std::string_view folder_of(std::string_view key, const ScanArguments& arguments) {
  const size_t at = key.find(text_of(arguments.separator), arguments.prefix_size);
  return key.substr(0, at == std::string_view::npos ? 0 : at + arguments.separator.size);
}

// It takes clients' keys, and never widens the range.
class FolderCursor {
 public:
  explicit FolderCursor(const ScanArguments& arguments)
      : start_(text_of(arguments.start)),
        end_(text_of(arguments.end)),
        reverse_(arguments.reverse) {}

  // Engine keys, valid until the cursor moves.
  ByteView start() const { return view_of(start_); }
  ByteView end() const { return view_of(end_); }
  bool at_end() const { return start_ >= end_; }

  void move_to(std::string_view key) { narrow(reverse_ ? stored(key) + '\0' : stored(key)); }
  void skip_key(std::string_view key) { narrow(reverse_ ? stored(key) : stored(key) + '\0'); }
  void skip_prefix(std::string_view prefix) {
    narrow(reverse_ ? stored(prefix) : behind_prefix(stored(prefix)));
  }

 private:
  static std::string stored(std::string_view key) {
    return std::string(1, static_cast<char>(kDataPrefix)).append(key);
  }
  void narrow(const std::string& bound) {
    if (reverse_) {
      end_ = std::min(end_, bound);
    } else {
      start_ = std::max(start_, bound);
    }
  }

  std::string start_;
  std::string end_;
  bool reverse_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_FOLDER_CURSOR_H_
