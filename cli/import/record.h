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
  uint64_t ttl_ms = 0;          // 0: none.
  std::string position;         // For messages: "line 7". Empty if the source is not a file.
  bool is_from_grey = false;    // Its TTL may then be that of a lease.
  bool is_of_keyspace = false;  // A backup's record of an etcd keyspace, not an ordinary key.
};

// For messages: "key 'a'", shortened if it is long.
inline std::string key_text(std::string_view key) {
  constexpr size_t kShown = 100;
  return "key '" + escape_for_display(key.substr(0, kShown)) + (key.size() > kShown ? "...'" : "'");
}

// For messages: "line 7, key 'a'".
inline std::string record_text(const ImportRecord& record) {
  return (record.position.empty() ? "" : record.position + ", ") + key_text(record.key);
}

// Adds a full stop, unless the message is a question.
inline std::string as_sentence(const std::string& message) {
  return message.ends_with('?') ? message : message + '.';
}

inline constexpr std::string_view kUtf8Bom = "\xEF\xBB\xBF";

using RecordSink = std::function<void(ImportRecord)>;

// Takes the position and the problem of a record that is skipped. Without one, a source throws.
using InvalidRecordSink = std::function<void(const std::string&)>;

// Fills a buffer with up to `size` bytes and returns their number; 0 at the end of the input.
using ByteSource = std::function<size_t(char* into, size_t size)>;

// What a source could not carry over.
struct ImportNotes {
  uint64_t skipped = 0;  // Keys that were left out.
  std::vector<std::string> warnings;
  std::string gap;        // Why the records may lack keys of the source; empty if they do not.
  uint64_t taken_ms = 0;  // The Unix time at which the TTLs were measured; 0 if unknown.
  std::string cluster;    // The id of a backup's cluster, as 32 hexadecimal digits.
};

// The source is malformed or has failed. The records before the error are valid.
class SourceError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// Concerns the whole file. The message continues a sentence that begins with the file's name.
class FileError : public SourceError {
 public:
  using SourceError::SourceError;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_RECORD_H_
