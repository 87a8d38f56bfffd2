// One audit log on disk: JSON lines, each with the hash of the one before (docs/formats/access.md).
#ifndef GREY_SERVICE_KV_AUDIT_FILE_H_
#define GREY_SERVICE_KV_AUDIT_FILE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "grey/files.h"

namespace grey::kv {

// All methods block, and only one may run at a time.
class AuditFile {
 public:
  static constexpr uint64_t kRotateBytes = 4 << 20;

  // A full file is renamed to PATH.1, which replaces the one before.
  AuditFile(Files* files, std::string path) : files_(files), path_(std::move(path)) {}

  // Each event is a JSON object without a line break. They are durable when it returns ok.
  Status append(const std::vector<std::string>& events);
  // Appends the last `count` lines to `out`, oldest first. A crash may have left a partial one.
  Status read_last(size_t count, std::vector<std::string>* out) const;

 private:
  Files* const files_;
  const std::string path_;
  std::optional<std::string> last_hash_;  // loaded before the first append and after a failure
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_AUDIT_FILE_H_
