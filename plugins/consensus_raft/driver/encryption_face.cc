#include "driver/encryption_face.h"

#include "grey/glue/sized.h"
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
  fill_struct(out, usage);
  return ok_status();
}

Status EncryptionFace::start_rewrite() noexcept {
  if (!query_interface<DataKeys>(host_) || lanes_->empty()) return kNoEncryptedLog;
  for (const auto& lane : *lanes_) lane->start_rewrite();
  return ok_status();
}

}  // namespace grey::raft
