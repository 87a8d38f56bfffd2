#include "backup/stream_upload.h"

#include <algorithm>

namespace greyctl::backups {

StreamUpload::StreamUpload(const Repository& repository, uint64_t interval_ms, Progress progress)
    : repository_(repository), progress_(std::move(progress)) {
  manifest_.interval_ms = interval_ms;
}

void StreamUpload::begin(const StreamHeading& heading) {
  heading_ = heading;
  heading_.taken_ms = std::max(heading.taken_ms, earliest_ms_);
  manifest_.point = heading.point;
  upload_.emplace(repository_, heading.cluster, heading_.taken_ms, origin_);
}

void StreamUpload::write(std::string_view bytes) {
  advance_progress("Uploading", bytes.size());
  upload_->write(bytes);
}

void StreamUpload::advance_progress(const char* phase, size_t bytes) {
  progress_bytes_ += bytes;
  if (progress_) progress_(phase, progress_bytes_);
}

StoredFull StreamUpload::commit_full(const std::optional<Anchor>& anchor) {
  const Full full{heading_.cluster, upload_->stamp(), anchor};
  const std::string name = object_name(full);
  upload_->finish(manifest_, false);
  progress_bytes_ = 0;
  repository_.read_stream(full.cluster, full.stamp, manifest_, [this](std::string_view bytes) {
    advance_progress("Verifying", bytes.size());
  });
  upload_->commit(name, manifest_);
  try {
    if (repository_.manifest(name) != manifest_) throw CorruptObject(name, "has changed");
  } catch (const CorruptObject&) {
    repository_.store().remove(name);  // It must not count as a backup.
    throw;
  }
  return {full, manifest_};
}

Record StreamUpload::commit_increment(uint64_t chain, uint64_t sequence, uint64_t parent) {
  const Record record{sequence, Record::Kind::increment, upload_->stamp(), parent};
  upload_->finish(manifest_, true);
  upload_->commit(object_name(ChainRecord{heading_.cluster, chain, record}), manifest_);
  return record;
}

}  // namespace greyctl::backups
