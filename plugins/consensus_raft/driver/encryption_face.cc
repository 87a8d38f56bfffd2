#include "driver/encryption_face.h"

#include "grey/glue/sized.h"
#include "log/encryption/stray_files.h"
#include "log/log_format.h"

namespace grey::raft {
namespace {

constexpr Status kNoEncryptedLog =
    make_status(StatusCode::failed_precondition, "the Raft log is not open with encryption");

}  // namespace

Status EncryptionFace::encryption_usage(EncryptionUsage* out) noexcept {
  const auto keys = query_interface<DataKeys>(host_);
  if (!keys || lanes_->empty()) return kNoEncryptedLog;
  EncryptionUsage usage{};
  // If raft/FORMAT is lost, all lanes have failed and their number is unknown.
  const size_t count = lanes_->front()->failed() ? kMaxLanes : lanes_->size();
  for (uint32_t i = 0; i < count; ++i) {
    const Status status =
        i < lanes_->size()
            ? (*lanes_)[i]->add_encryption_usage(&usage)
            : SegmentFiles(host_->files(), lane_folder(i), keys.get()).add_usage(&usage);
    if (!status.ok()) return status;
  }
  const StrayFiles strays = find_stray_files(host_->files(), count);
  usage.plaintext_bytes += strays.bytes;
  if (strays.bytes != 0) report_obstacle(strays.advice(), &usage);
  fill_struct(out, usage);
  return ok_status();
}

Status EncryptionFace::KeyUser::visit_key_uses(DataKeyVisitor* visitor) noexcept {
  Host* const host = face_->host_;
  if (!query_interface<DataKeys>(host) || face_->lanes_->empty()) return kNoEncryptedLog;
  visitor->includes_purposes("grey raft ");
  for (const auto& lane : *face_->lanes_) {
    if (lane->failed()) {
      visitor->keep_all_keys("a lane of the Raft log has failed; restart or repair this node");
      return ok_status();
    }
    const Status status = lane->segment_files().visit_key_uses(visitor);
    if (!status.ok()) return status;
  }
  const StrayFiles strays = find_stray_files(host->files(), face_->lanes_->size());
  if (!strays.example.empty()) visitor->keep_all_keys(strays.advice().c_str());
  return host->files()->sync_directory(kLogFolder);
}

Status EncryptionFace::start_rewrite() noexcept {
  if (!query_interface<DataKeys>(host_) || lanes_->empty()) return kNoEncryptedLog;
  for (const auto& lane : *lanes_) lane->start_rewrite();
  return ok_status();
}

}  // namespace grey::raft
