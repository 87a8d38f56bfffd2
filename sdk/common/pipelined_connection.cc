#include "grey/common/pipelined_connection.h"

#include <algorithm>
#include <utility>

namespace grey {
namespace {

// Leadership transfers need the rest of the shutdown timeout.
constexpr uint64_t kDrainLimitNs = 4'000'000'000;
// The budget does not count what an idle connection keeps.
constexpr size_t kKeptOutputBytes = 4096;
constexpr size_t kUnreadChunkBytes = 16 << 10;
constexpr uint64_t kUnreadChunkNs = 50'000'000;
constexpr uint64_t kMinOutputPollNs = 2'000'000;
// Requests that end at once would otherwise refill the pipeline without the loop polling again.
constexpr uint32_t kRunsPerIteration = 3;

}  // namespace

PipelinedConnection::PipelinedConnection(Stream* stream, ByteBudget* budget, Limits limits)
    : ServerSession(stream), budget_(budget), limits_(limits), active_ns_(loop()->now_ns()) {}

PipelinedConnection::~PipelinedConnection() {
  if (!budget_) return;
  budget_->forget(this);
  budget_->change(accounted_bytes_, 0);
}

void PipelinedConnection::received(ByteView bytes) {
  mark_active();
  exchanged_bytes_ += bytes.size;
  if (!accepting_) return;
  input_has_waited_ = false;
  keep(has_unread() ? bytes : read(bytes, active_ns_));
  if (draining_since_ns_ != 0) continue_drain();
  throttle();
  account();
}

// An incomplete request does not count, because only further reading can complete it.
bool PipelinedConnection::full() {
  const Load now = load();
  if (blocked_ || is_input_held_ || now.streaming || now.requests >= limits_.requests) return true;
  if (now.requests != 0 && now.request_bytes + unsent_bytes() >= limits_.bytes) return true;
  return !budget_allows_request(now);
}

bool PipelinedConnection::budget_allows_request(const Load& load) {
  return load.requests == 0 || !budget_->full();
}

bool PipelinedConnection::finished() const {
  if (!input_ended()) return false;
  const Load now = load();
  return now.requests == 0 && !now.streaming;
}

// Returns what does not fit into the pipeline.
ByteView PipelinedConnection::read(ByteView bytes, uint64_t received_ns) {
  input_received_ns_ = received_ns;
  while (bytes.size > 0 && accepting_ && is_running()) {
    if (full()) return bytes;
    const bool is_complete = parse(&bytes);
    input_parsed(is_complete);
    if (!is_complete) break;
  }
  return {nullptr, 0};
}

void PipelinedConnection::keep(ByteView bytes) {
  if (bytes.size == 0) return;
  if (unread_.empty() || unread_.back().bytes.size() >= kUnreadChunkBytes ||
      loop()->now_ns() - unread_.back().received_ns >= kUnreadChunkNs) {
    unread_.push_back({{}, loop()->now_ns()});
  }
  unread_.back().bytes.append(text_of(bytes));
  unread_bytes_ += bytes.size;
}

void PipelinedConnection::resume() {
  if (!has_unread() || (accepting_ && full())) return;
  resuming();
  input_has_waited_ = true;
  while (has_unread()) {
    const auto [bytes, received_ns] = std::move(unread_.front());
    unread_.pop_front();
    const ByteView rest = read(view_of(bytes), received_ns);
    unread_bytes_ -= bytes.size() - rest.size;
    if (rest.size == 0) continue;
    unread_.push_front({string_of(rest), received_ns});
    return;
  }
  if (draining_since_ns_ != 0 && stream()) continue_drain();
}

void PipelinedConnection::throttle() {
  const bool pause =
      (is_input_held_ && accepting_) || (has_unread() && unread_bytes_ > read_ahead_bytes());
  if (!stream() || std::exchange(paused_, pause) == pause) return;
  pause ? stream()->pause_reading() : stream()->resume_reading();
}

void PipelinedConnection::schedule() {
  if (scheduled_ || !is_running()) return;
  scheduled_ = shared_from_this();
  if (std::exchange(scheduled_ns_, loop()->now_ns()) != loop()->now_ns()) runs_ = 0;
  if (++runs_ <= kRunsPerIteration) return loop()->defer(TurnPhase::step, this);
  runs_ = 0;
  loop()->post(this);
}

void PipelinedConnection::run() noexcept {
  const bool may_yield = loop_load_ && stream() && draining_since_ns_ == 0;
  if (may_yield && loop_load_->has_client_time() == 0) return loop()->post(this);
  const auto self = std::move(scheduled_);
  if (is_running()) {
    advance();
    if (is_running() && !finished()) resume();
    throttle();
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
  const uint64_t unsent = unsent_bytes();
  const uint64_t output = now.own_budget ? 0 : output_memory_.held_bytes(unsent);
  charge_budget(now, now.request_bytes + now.buffered_bytes + unread_bytes_ + output);
  if (output > unsent && !blocked_) poll_output();
}

// The stream does not report when the rest of a response has been sent, and other clients may be
// waiting for its memory.
void PipelinedConnection::poll_output() {
  if (!output_poll_timer_)
    output_poll_timer_ = Ref<Timer>::adopt(loop()->make_timer(&output_poll_));
  const uint64_t now_ns = loop()->now_ns();
  output_poll_timer_->arm(now_ns + std::max(idle_ns(now_ns) / 2, kMinOutputPollNs));
}

void PipelinedConnection::count_write(uint64_t bytes) {
  exchanged_bytes_ += bytes;
  output_memory_.add(bytes, unsent_bytes());
}

void PipelinedConnection::charge_budget(const Load& /*load*/, uint64_t held_bytes) {
  budget_->change(std::exchange(accounted_bytes_, held_bytes), held_bytes);
}

void PipelinedConnection::send(const Buffer& bytes) {
  flush();
  if (bytes.empty() || !stream()) return;
  count_write(bytes.size());
  const BufferRef sent = bytes.ref();
  if (stream()->write_buffer(&sent).code == StatusCode::busy) blocked_ = true;
}

void PipelinedConnection::flush() {
  if (output_.empty()) return;
  count_write(output_.size());
  if (write(output_).code == StatusCode::busy) blocked_ = true;
  output_.clear();
  if (output_.capacity() > kKeptOutputBytes) std::string().swap(output_);
}

void PipelinedConnection::writable() {
  blocked_ = false;
  unblocked_ns_ = loop()->now_ns();
  mark_active();
  schedule();
}

void PipelinedConnection::drain() {
  if (!stream() || draining_since_ns_ != 0) return;
  draining_since_ns_ = loop()->now_ns();
  if (has_unread()) schedule();
  resume();  // it no longer waits for a turn
  if (!stream()) return;
  continue_drain();
}

void PipelinedConnection::check_time(uint64_t now_ns) {
  if (!stream()) return;
  const bool drained = draining_since_ns_ != 0 && now_ns - draining_since_ns_ >= kDrainLimitNs;
  if (drained || is_stalled(now_ns) || must_yield_memory(now_ns)) return give_up();
  account();
  check_timeouts(now_ns);
}

bool PipelinedConnection::is_stalled(uint64_t now_ns) {
  const uint64_t unsent = unsent_bytes();
  if (unsent < std::exchange(last_unsent_bytes_, unsent)) active_ns_ = now_ns;
  return unsent != 0 && idle_ns(now_ns) > write_timeout_ns();
}

void PipelinedConnection::gone() {
  if (budget_) budget_->forget(this);
  blocked_ = false;
  output_poll_timer_ = {};
  abandon_requests();
  account();
  schedule();
}

}  // namespace grey
