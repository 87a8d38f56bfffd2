// A sink that stores its stream in a repository.
#ifndef GREY_CLI_BACKUP_STREAM_UPLOAD_H_
#define GREY_CLI_BACKUP_STREAM_UPLOAD_H_

#include <functional>
#include <optional>

#include "backup/backup_source.h"
#include "repository/upload.h"

namespace greyctl::backups {

// Called with a phase ("Uploading" or "Verifying") and the bytes that it has handled.
using Progress = std::function<void(const char* phase, uint64_t bytes)>;

struct StoredFull {
  Full full;
  Manifest manifest;
};

// Nothing is visible in the repository until one of the commit methods is called, after end().
class StreamUpload final : public StreamSink {
 public:
  // `interval_ms` is recorded in the manifest.
  StreamUpload(const Repository& repository, uint64_t interval_ms, Progress progress = {});

  // Raises the time of the stream that begins next, in case its node's clock is behind.
  void stamp_after(uint64_t time_ms) { earliest_ms_ = time_ms + 1; }
  void set_origin(Origin origin) { origin_ = origin; }
  void set_awaits_base(bool awaits_base) { manifest_.awaits_base = awaits_base; }

  void begin(const StreamHeading& heading) override;
  void write(std::string_view bytes) override;
  void end(uint64_t keys) override { manifest_.keys = keys; }

  const StreamHeading& heading() const { return heading_; }
  // Reads the pieces back before it writes the manifest, so every full backup has been verified.
  StoredFull commit_full(const std::optional<Anchor>& anchor);
  Record commit_increment(uint64_t chain, uint64_t sequence, uint64_t parent);

 private:
  void advance_progress(const char* phase, size_t bytes);

  const Repository& repository_;
  const Progress progress_;
  StreamHeading heading_;
  Manifest manifest_;
  std::optional<Upload> upload_;
  Origin origin_ = Origin::unknown;
  uint64_t earliest_ms_ = 0;
  uint64_t progress_bytes_ = 0;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_STREAM_UPLOAD_H_
