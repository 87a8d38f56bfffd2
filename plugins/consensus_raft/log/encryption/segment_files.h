// Creates and removes a lane's segment files, and tracks the oldest data key in each of them.
#ifndef GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_SEGMENT_FILES_H_
#define GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_SEGMENT_FILES_H_

#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "grey/encryption.h"
#include "grey/key_lifecycle.h"
#include "log/manifest.h"

namespace grey::raft {

// Keeps an obstacle that `usage` already has.
void report_obstacle(const std::string& text, EncryptionUsage* usage);

// All methods block, so no event loop waits for the mutex. Any thread.
class SegmentFiles {
 public:
  // `keys` is borrowed, and null if encryption is off.
  SegmentFiles(Files* files, std::string folder, DataKeys* keys)
      : files_(files), folder_(std::move(folder)), keys_(keys) {}

  // Records what a stored manifest says about a file.
  void track(const SegmentInfo& segment);
  // Like write_out(), but durably erases whatever is older than `segment.oldest_key`.
  Status prepare(const SegmentInfo& segment);
  // After a failure, the file stays until the next start.
  void remove(const std::string& path);
  // Renames a segment that follows corruption. The caller syncs the directory.
  Status set_aside(const SegmentInfo& segment);

  // Adds the files that are in the directory now. Requires encryption.
  Status add_usage(EncryptionUsage* usage) const;
  // See grey::DataKeyUser. Requires encryption.
  Status visit_key_uses(DataKeyVisitor* visitor) const;

 private:
  Files* files_;
  const std::string folder_;
  DataKeys* keys_;
  mutable std::mutex mutex_;
  std::map<std::string, uint64_t> oldest_keys_;  // by path; includes spare files
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_ENCRYPTION_SEGMENT_FILES_H_
