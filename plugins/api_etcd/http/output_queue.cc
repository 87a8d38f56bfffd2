#include "http/output_queue.h"

#include <utility>

namespace grey::etcd {

OutputQueue::~OutputQueue() {
  for (; next_ < pieces_.size(); ++next_) count(pieces_[next_], false);
}

void OutputQueue::push(std::string bytes) {
  if (!bytes.empty()) add({std::move(bytes), nullptr});
}

void OutputQueue::push(SharedBytes bytes) {
  client_->set_copying(true);
  add({{}, std::move(bytes)});
}

// The next response of this loop iteration must already find a large one in the account.
void OutputQueue::add(Piece piece) {
  constexpr uint64_t kReportedAtOnceBytes = 512;
  const bool is_large = piece.own.size() > kReportedAtOnceBytes;
  size_ += piece.bytes().size();
  count(pieces_.emplace_back(std::move(piece)), true);
  if (is_large) client_->report_load();
}

void OutputQueue::pop(uint64_t bytes) {
  size_ -= bytes;
  popped_bytes_ += bytes;
  offset_ += bytes;
  if (offset_ == pieces_[next_].bytes().size()) remove_front();
}

void OutputQueue::remove_front() {
  count(pieces_[next_], false);
  const Piece sent = std::move(pieces_[next_++]);
  offset_ = 0;
  if (next_ == pieces_.size()) {
    constexpr size_t kKeptPieces = 4;
    pieces_.clear();
    if (pieces_.capacity() > kKeptPieces) pieces_.shrink_to_fit();
    next_ = 0;
  } else if (2 * next_ >= pieces_.size()) {
    pieces_.erase(pieces_.begin(),
                  pieces_.begin() + static_cast<ptrdiff_t>(std::exchange(next_, 0)));
  }
}

// A piece counts whole until its last byte is written, because it is freed only then.
void OutputQueue::count(const Piece& piece, bool is_added) {
  const auto change = [is_added](uint64_t* total, uint64_t amount) {
    is_added ? * total += amount : * total -= amount;
  };
  Client::Output& output = client_->output;
  if (piece.shared) {
    change(&output.shared_bytes, piece.shared->size());
    change(&shared_pieces_, 1);
    return;
  }
  const uint64_t bytes = sizeof(piece) + piece.own.capacity();
  change(&output.own_bytes, bytes);
  if (is_stream_) change(&output.streamed_bytes, bytes);
}

void OutputQueue::check_progress(uint64_t expected_bytes) {
  const bool is_slow = std::exchange(popped_bytes_, 0) < expected_bytes && shared_pieces_ != 0 &&
                       !client_->waits_for_memory();
  slow_checks_ = is_slow ? slow_checks_ + 1 : 0;
  // The first check can come right after the bytes were queued.
  if (slow_checks_ > kSlowChecks) client_->output.is_stalled = true;
}

}  // namespace grey::etcd
