// What the sources of kv import produce.
#ifndef GREY_CLI_IMPORT_RECORD_H_
#define GREY_CLI_IMPORT_RECORD_H_

#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "encoding.h"

namespace greyctl {

struct ImportRecord {
  std::string key;
  std::string value;
  uint64_t ttl_ms = 0;        // 0: none.
  std::string position;       // For messages: "line 7". Empty if the source is not a file.
  bool is_from_grey = false;  // Its TTL may then be that of a lease.
};

// For messages: "key 'a'", shortened if it is long.
inline std::string key_text(std::string_view key) {
  constexpr size_t kShown = 100;
  return "key '" + escape_for_display(key.substr(0, kShown)) + (key.size() > kShown ? "...'" : "'");
}

using RecordSink = std::function<void(ImportRecord)>;

// Fills a buffer with up to `size` bytes and returns their number; 0 at the end of the input.
using ByteSource = std::function<size_t(char* into, size_t size)>;

// What a source could not carry over.
struct ImportNotes {
  uint64_t skipped = 0;  // Keys that were left out.
  std::vector<std::string> warnings;
};

// The source is malformed or has failed. The records before the error are valid.
class SourceError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_RECORD_H_
