// Storage for a backup repository: a directory or an S3 bucket.
#ifndef GREY_CLI_REPOSITORY_OBJECT_STORE_H_
#define GREY_CLI_REPOSITORY_OBJECT_STORE_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "failure.h"

namespace greyctl::backups {

// Streams are stored in pieces of this size, which avoids multipart uploads and bounds memory.
inline constexpr size_t kPieceBytes = size_t{8} << 20;
inline constexpr size_t kMaxObjectBytes = kPieceBytes + 4096;

// One object cannot be read, although others may be.
class UnreadableObject : public Failure {
 public:
  explicit UnreadableObject(const std::string& message) : Failure(kFailed, message) {}
};

// Thread-safe. Names are relative paths. Methods throw Failure, or Cancelled after a stop request.
class ObjectStore {
 public:
  using Visitor = std::function<void(std::string_view name)>;

  virtual ~ObjectStore() = default;

  // The directory or URL, for messages.
  virtual std::string location() const = 0;
  // The object appears whole or not at all, and is durable when this returns.
  virtual void put(const std::string& name, std::string_view bytes) = 0;
  // Null if the object does not exist.
  virtual std::optional<std::string> get(const std::string& name) = 0;
  // Succeeds if the object does not exist.
  virtual void remove(const std::string& name) = 0;
  // Visits, in any order, the names below `directory` that are greater than `after`. `directory`
  // ends with a slash.
  virtual void list(const std::string& directory, const std::string& after,
                    const Visitor& visit) = 0;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_OBJECT_STORE_H_
