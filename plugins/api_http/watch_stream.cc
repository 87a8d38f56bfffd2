#include "watch_stream.h"

#include <algorithm>
#include <span>
#include <utility>

namespace grey::http {
namespace {

constexpr uint64_t kWindowBytes = 256 << 10;
// A stream may always hold this much, and the budget does not count it. Streams that keep up
// therefore need no polling.
constexpr uint64_t kAllowanceBytes = 16 << 10;
// A refused batch is requested again when the budget has this many times its size free, or half.
constexpr uint64_t kHeadroomFactor = 8;

constexpr uint64_t kShortestPollNs = 1'000'000;
constexpr uint64_t kLongestPollNs = 250'000'000;
// How long a client may accept nothing while memory is short, and while the node is stopping.
constexpr uint64_t kStallUnderPressureNs = 2'000'000'000;
constexpr uint64_t kStallWhenInterruptedNs = 250'000'000;
// Progress lines are rounded down to this fraction of their interval, so that many share a wake-up.
constexpr uint64_t kProgressSlots = 30;

}  // namespace

WatchStream::WatchStream(Loop* loop, std::shared_ptr<WatchMemory> memory, const Options& options)
    : loop_(loop),
      memory_(std::move(memory)),
      options_(options),
      lines_(memory_.get(), options.format),
      progress_timer_(Ref<Timer>::adopt(loop->make_timer(&progress_task_))),
      poll_timer_(Ref<Timer>::adopt(loop->make_timer(&poll_task_))) {}

WatchStream::~WatchStream() {
  memory_->charge(charged_bytes_, 0);
}

void WatchStream::open(KvWatches* watches, const KvWatchRequest& request, Started started) {
  started_ = std::move(started);
  lists_first_ = (request.flags & kKvWatchInitial) != 0;
  watch_ = Ref<KvWatch>::adopt(watches->open(loop_, &request, this));
}

void WatchStream::opened() noexcept {
  if (!lists_first_) add_progress(false);
  schedule_progress();
  std::exchange(started_, nullptr)(KvCode::ok, "");
}

bool WatchStream::events(const KvEventBatch* batch) noexcept {
  measure_unsent();
  wanted_bytes_ = 0;
  account();
  paused_ = backlog_bytes() >= window_bytes();
  if (!paused_ && memory_->used_bytes() >= memory_->limit_bytes()) {
    uint64_t cost = 0;
    for (const KvEvent& event : std::span(batch->events, batch->count)) {
      cost += memory_->cost_of(event);
    }
    paused_ = cost > kAllowanceBytes;
    if (paused_) wanted_bytes_ = cost;
  }
  if (paused_) {
    schedule_poll();
    return false;
  }
  lines_.add_events(*batch);
  lines_changed();
  return true;
}

void WatchStream::synced() noexcept {
  add_progress(true);
}

void WatchStream::ended(KvCode code, const char* message) noexcept {
  const bool can_resume =
      code == KvCode::starting || code == KvCode::read_only || code == KvCode::no_quorum;
  end(code, message, can_resume);
}

void WatchStream::interrupt(KvCode code, const char* message) {
  interrupted_ = true;
  if (watch_) end(code, message, true);
}

// `message` may belong to the watch, so that is released last.
void WatchStream::end(KvCode code, const char* message, bool with_token) {
  progress_timer_->cancel();
  paused_ = false;
  wanted_bytes_ = 0;
  if (started_) {
    const Ref<KvWatch> failed = std::exchange(watch_, {});
    return std::exchange(started_, nullptr)(code, message);
  }
  if (with_token && watch_->token().size != 0) add_progress(false);
  lines_.add_error(code, message);
  watch_ = {};
  lines_changed();
}

void WatchStream::add_progress(bool synced) {
  const uint64_t behind_ms = watch_->behind_ms();  // a later call would invalidate the token
  lines_.add_progress(text_of(watch_->token()), behind_ms, synced);
  lines_changed();
}

void WatchStream::schedule_progress() {
  const uint64_t due_ns = loop_->now_ns() + options_.progress_ns;
  progress_timer_->arm(due_ns - due_ns % (options_.progress_ns / kProgressSlots));
}

// It is also sent between events, because only behind_ms reveals a shard that has fallen behind.
void WatchStream::send_progress() {
  schedule_progress();
  if (!paused_) wanted_bytes_ = 0;  // the batch for which it was reserved has not come
  measure_unsent();
  if (backlog_bytes() < window_bytes()) add_progress(false);
  poll();
}

void WatchStream::lines_changed() {
  account();
  if (std::exchange(sink_waits_, false)) sink_->ask_again();
}

// TLS copies what it is given, so even a shared value is handed over one window at a time.
void WatchStream::next(BodySink* sink) {
  sink_ = sink;
  measure_unsent();
  const uint64_t window = window_bytes();
  sink_waits_ = lines_.empty() || unsent_bytes_ >= window;
  if (!sink_waits_) {
    poll_delay_ns_ = 0;
    sink->body_piece(lines_.take(window - unsent_bytes_));
    unsent_bytes_ = sink->backlog_bytes();
  }
  account();
  if (!watch_ && backlog_bytes() == 0) {
    sink_waits_ = false;
    poll_timer_->cancel();
    return sink->body_ended(true);
  }
  if (paused_ || !watch_ || !lines_.empty() || charged_bytes_ != 0) schedule_poll();
}

// Without a delay, it runs in the next loop iteration, after the connection has been flushed.
void WatchStream::schedule_poll() {
  poll_timer_->arm(loop_->now_ns() + poll_delay_ns_ + 1);
}

void WatchStream::poll() {
  poll_delay_ns_ = std::clamp(2 * poll_delay_ns_, kShortestPollNs, kLongestPollNs);
  measure_unsent();
  if (is_stalled()) return sink_->body_ended(false);
  resume_if_ready();
  lines_changed();
  // A sink that is blocked by earlier responses does not call next().
  if (paused_) schedule_poll();
}

// The reservation keeps all waiting streams from reading their batches at once.
void WatchStream::resume_if_ready() {
  if (!paused_ || backlog_bytes() > window_bytes() / 2) return;
  const uint64_t limit = memory_->limit_bytes();
  const uint64_t headroom = std::min(kHeadroomFactor * wanted_bytes_, limit / 2);
  if (wanted_bytes_ != 0 && memory_->used_bytes() + headroom >= limit) return;
  paused_ = false;
  watch_->resume();
}

void WatchStream::measure_unsent() {
  const uint64_t before = std::exchange(unsent_bytes_, sink_ ? sink_->backlog_bytes() : 0);
  if (before == 0 || unsent_bytes_ < before) last_read_ns_ = loop_->now_ns();
}

void WatchStream::account() {
  const uint64_t held = lines_.own_bytes() + unsent_bytes_ + (paused_ ? 0 : wanted_bytes_);
  const uint64_t charged = held - std::min(held, kAllowanceBytes);
  memory_->charge(std::exchange(charged_bytes_, charged), charged);
}

uint64_t WatchStream::window_bytes() const {
  return memory_->used_bytes() < memory_->limit_bytes() ? kWindowBytes : kAllowanceBytes;
}

bool WatchStream::is_stalled() const {
  if (unsent_bytes_ == 0) return false;
  uint64_t patience_ns = options_.write_timeout_ns;
  if (backlog_bytes() > kAllowanceBytes && memory_->used_bytes() >= memory_->limit_bytes() / 2) {
    patience_ns = std::min(patience_ns, kStallUnderPressureNs);
  }
  if (interrupted_) patience_ns = std::min(patience_ns, kStallWhenInterruptedNs);
  return loop_->now_ns() - last_read_ns_ > patience_ns;
}

}  // namespace grey::http
