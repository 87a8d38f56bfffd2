#include "grey/common/pipelined_connection.h"

#include <utility>

namespace grey {
namespace {

// Leadership transfers need the rest of the shutdown timeout.
constexpr uint64_t kDrainLimitNs = 4'000'000'000;
// The budget does not count what an idle connection keeps.
constexpr size_t kKeptOutputBytes = 4096;

}  // namespace

PipelinedConnection::PipelinedConnection(Stream* stream, ByteBudget* budget, Limits limits)
    : ServerSession(stream), budget_(budget), limits_(limits), active_ns_(loop()->now_ns()) {}

PipelinedConnection::~PipelinedConnection() {
  budget_->change(accounted_bytes_, 0);
}

void PipelinedConnection::received(ByteView bytes) {
  mark_active();
  if (!accepting_) return;
  read(bytes);
  if (draining_since_ns_ != 0) continue_drain();
  account();
}

// An incomplete request does not count, because only further reading can complete it.
bool PipelinedConnection::full() const {
  const Load now = load();
  if (blocked_ || now.streaming || now.requests >= limits_.requests) return true;
  if (now.requests == 0) return false;
  return now.request_bytes + unsent_bytes() >= limits_.bytes || budget_->full();
}

bool PipelinedConnection::finished() const {
  if (!input_ended()) return false;
  const Load now = load();
  return now.requests == 0 && !now.streaming;
}

void PipelinedConnection::read(ByteView bytes) {
  while (bytes.size > 0 && accepting_ && stream()) {
    if (full()) {
      unread_.assign(text_of(bytes));
      if (!std::exchange(paused_, true)) stream()->pause_reading();
      return;
    }
    if (!parse(&bytes)) return;
  }
}

void PipelinedConnection::resume() {
  if (!paused_ || full()) return;
  const std::string bytes = std::exchange(unread_, {});
  resuming();
  read(view_of(bytes));
  if (!unread_.empty() || !stream()) return;
  if (draining_since_ns_ != 0) continue_drain();
  paused_ = false;
  stream()->resume_reading();
}

void PipelinedConnection::schedule() {
  if (scheduled_ || !stream()) return;
  scheduled_ = shared_from_this();
  loop()->defer(TurnPhase::step, this);
}

void PipelinedConnection::run() noexcept {
  const auto self = std::move(scheduled_);
  if (stream()) {
    advance();
    if (stream() && !finished()) resume();
    if (finished()) close();
    account();
  }
  // Passes on the room that this connection did not use.
  if (std::exchange(woken_by_budget_, false)) budget_->wake();
}

void PipelinedConnection::room() {
  woken_by_budget_ = true;
  schedule();
}

void PipelinedConnection::account() {
  const Load now = load();
  const uint64_t held = now.request_bytes + now.buffered_bytes + unread_.size() + unsent_bytes();
  budget_->change(std::exchange(accounted_bytes_, held), held);
}

void PipelinedConnection::send(const Buffer& bytes) {
  flush();
  if (bytes.empty() || !stream()) return;
  const BufferRef sent = bytes.ref();
  if (stream()->write_buffer(&sent).code == StatusCode::busy) blocked_ = true;
}

void PipelinedConnection::flush() {
  if (output_.empty()) return;
  if (write(output_).code == StatusCode::busy) blocked_ = true;
  output_.clear();
  if (output_.capacity() > kKeptOutputBytes) std::string().swap(output_);
}

void PipelinedConnection::writable() {
  blocked_ = false;
  mark_active();
  schedule();
}

void PipelinedConnection::drain() {
  if (!stream() || draining_since_ns_ != 0) return;
  draining_since_ns_ = loop()->now_ns();
  continue_drain();
}

void PipelinedConnection::check_time(uint64_t now_ns) {
  if (!stream()) return;
  const bool drained = draining_since_ns_ != 0 && now_ns - draining_since_ns_ >= kDrainLimitNs;
  if (drained || is_stalled(now_ns)) return give_up();
  account();
  check_timeouts(now_ns);
}

bool PipelinedConnection::is_stalled(uint64_t now_ns) {
  const uint64_t unsent = unsent_bytes();
  if (unsent < std::exchange(last_unsent_bytes_, unsent)) active_ns_ = now_ns;
  return unsent != 0 && idle_ns(now_ns) > write_timeout_ns();
}

void PipelinedConnection::gone() {
  budget_->forget(this);
  abandon_requests();
}

}  // namespace grey
