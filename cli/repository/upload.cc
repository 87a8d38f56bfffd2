#include "repository/upload.h"

#include <algorithm>

namespace greyctl::backups {

Upload::Upload(const Repository& repository, std::string cluster, uint64_t time_ms, Origin origin)
    : repository_(repository),
      cluster_(std::move(cluster)),
      stamp_{time_ms, new_stamp_id(origin)} {}

Upload::~Upload() {
  if (may_have_manifest_) return;
  try {
    while (pieces_ > 0) repository_.store().remove(object_name(Piece{cluster_, stamp_, --pieces_}));
  } catch (...) {
    return;  // Pruning deletes the rest.
  }
}

void Upload::write(std::string_view bytes) {
  hash_.add(bytes);
  bytes_ += bytes.size();
  while (!bytes.empty()) {
    const size_t count = std::min(bytes.size(), kPieceBytes - buffer_.size());
    buffer_.append(bytes.substr(0, count));
    bytes.remove_prefix(count);
    if (buffer_.size() == kPieceBytes) store_piece();
  }
}

void Upload::store_piece() {
  repository_.put(object_name(Piece{cluster_, stamp_, pieces_}), buffer_);
  ++pieces_;
  buffer_.clear();
}

void Upload::finish(Manifest& manifest, bool may_inline) {
  constexpr size_t kLongestTail = size_t{1} << 20;
  if (buffer_.size() > (may_inline ? kLongestTail : 0)) store_piece();
  manifest.bytes = bytes_;
  manifest.pieces = pieces_;
  manifest.sha256 = hex_of(hash_.finish());
  manifest.tail = buffer_;
  std::string().swap(buffer_);
}

void Upload::commit(const std::string& name, const Manifest& manifest) {
  if (now_ms() > started_ms_ + kAbandonedAfterMs / 2) {
    throw Failure(kFailed, "the upload took so many days that its data may have been pruned");
  }
  may_have_manifest_ = true;  // A put that fails may still have succeeded.
  repository_.put(name, encode(manifest));
}

}  // namespace greyctl::backups
