#include "http/session.h"

#include <algorithm>
#include <utility>

#include "calls/shared_events.h"

namespace grey::etcd {

namespace {

constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0";
constexpr uint64_t kSmallInputBytes = 4 << 10;
constexpr uint64_t kFirstRequestNs = 30'000'000'000;
constexpr uint64_t kShortestRetryNs = 1'000'000;
constexpr uint64_t kLongestRetryNs = 250'000'000;

}  // namespace

Session::Session(Endpoint* endpoint, Ref<MemoryAccount> memory, Stream* stream)
    : ServerSession(stream),
      client_(endpoint, stream, std::move(memory), [this] { wake(); }),
      loop_load_(query_interface<LoopLoad>(loop())),
      opened_ns_(loop()->now_ns()) {}

// Large requests take turns, because one from each connection could outlast an election timeout.
void Session::received(ByteView bytes) {
  received_bytes_ += bytes.size;
  const bool may_wait = bytes.size > kSmallInputBytes && loop_load_;
  if (postponed_.empty() && !may_wait) return parse(text_of(bytes));
  postponed_ += text_of(bytes);
  client_.call_bytes += bytes.size;
  if (client_.memory()->may_buffer() == 0) return parse_postponed();
  if (!std::exchange(postponing_, shared_from_this()))
    loop()->defer(TurnPhase::step, &resume_task_);
}

void Session::resume_parsing() {
  const bool waits = stream() && !postponed_.empty() && loop_load_->has_client_time() == 0;
  if (std::exchange(waits_for_time_, waits) != waits) {
    waits ? client_.hold_input() : client_.release_input();
    client_.report_load();
  }
  if (waits) return loop()->post(&resume_task_);
  const std::shared_ptr<ServerSession> self = std::move(postponing_);
  if (stream()) parse_postponed();
}

void Session::parse_postponed() {
  client_.call_bytes -= postponed_.size();
  if (!postponed_.empty()) parse(std::exchange(postponed_, {}));
}

void Session::parse(std::string_view bytes) {
  if (protocol_) {
    protocol_->received(bytes);
    return wake();
  }
  first_bytes_ += bytes;
  is_http2_ = first_bytes_.starts_with(kHttp2Preface);
  if (!is_http2_ && kHttp2Preface.starts_with(first_bytes_)) return;
  if (should_use_another_node()) return close();
  protocol_ = is_http2_ ? make_http2(&client_) : make_http1(&client_);
  protocol_->received(std::exchange(first_bytes_, {}));
  wake();
}

// gRPC clients spread their calls over all nodes that accept a connection, and do not retry writes.
bool Session::should_use_another_node() {
  return is_http2_ && !client_.endpoint->service->is_serving(loop());
}

void Session::writable() {
  client_.mark_writable();
  wake();
}

void Session::drain() {
  parse_postponed();
  if (!stream()) return;
  if (!protocol_) return close();
  protocol_->drain();
  wake();
}

bool Session::half_closed() {
  parse_postponed();
  wake();
  return protocol_ && protocol_->input_ended();
}

// After the responses of this loop iteration, so that they share a write, or else in the next one.
void Session::wake() {
  if (waking_ || !stream()) return;
  waking_ = shared_from_this();
  must_yield() ? loop()->post(this) : loop()->defer(TurnPhase::log, this);
}

// A flush can start the next pipelined request, whose response needs another flush. Only the first
// flush of an iteration is guaranteed, so that many such connections cannot delay heartbeats.
bool Session::must_yield() {
  return flushed_ns_ == loop()->now_ns() && loop_load_ && loop_load_->has_client_time() == 0;
}

void Session::run() noexcept {
  const std::shared_ptr<ServerSession> self = std::move(waking_);
  if (!stream() || !protocol_) return;
  flushed_ns_ = loop()->now_ns();
  const uint64_t written_bytes = client_.written_bytes();
  const bool stays_open = protocol_->flush();
  const bool has_progressed = client_.written_bytes() != written_bytes;
  if (client_.is_throttled()) flush_again(has_progressed);
  client_.set_copying(client_.output.shared_bytes != 0 &&
                      (client_.is_throttled() || client_.is_congested()));
  // Every frame that is read may queue a response.
  const bool is_backed_up = client_.is_congested() || (client_.is_throttled() && !has_progressed);
  if (std::exchange(holds_input_, is_backed_up) != is_backed_up)
    holds_input_ ? client_.hold_input() : client_.release_input();
  client_.report_load();
  if (!stays_open) close();
}

// A socket reports that it has drained only after it was congested.
void Session::flush_again(bool has_progressed) {
  // New responses also cause flushes. They must not lengthen the wait.
  if (std::exchange(is_retry_armed_, true) && !has_progressed) return;
  retry_ns_ = has_progressed ? 0 : std::clamp(2 * retry_ns_, kShortestRetryNs, kLongestRetryNs);
  if (!retry_timer_) retry_timer_ = Ref<Timer>::adopt(loop()->make_timer(&retry_task_));
  retry_timer_->arm(loop()->now_ns() + retry_ns_ + 1);
}

void Session::check_time(uint64_t now_ns) {
  if (!protocol_) return now_ns - opened_ns_ > kFirstRequestNs ? give_up() : void();
  if (should_use_another_node()) drain();
  protocol_->tick();
  client_.report_load();
  const uint64_t transferred = received_bytes_ + client_.sent_bytes();
  const uint64_t progress = transferred - std::exchange(transferred_at_check_, transferred);
  const bool waits_for_node = client_.load()->requests != 0 || client_.load()->queued_lists != 0;
  const bool waits_for_client = !waits_for_node || client_.memory()->is_paused() != 0;

  const bool is_slow = waits_for_client && progress < kSlowClientBytes;
  slow_checks_ = is_slow ? slow_checks_ + 1 : 0;
  const bool pins_events = std::exchange(client_.output.is_stalled, false) &&
                           client_.endpoint->shared_events[loop()->index()]->is_scarce();
  if (pins_events || (slow_checks_ >= kSlowChecks && client_.memory()->starves_others() != 0)) {
    give_up();
  }
}

bool Session::can_be_spared(uint64_t now_ns) const {
  return postponed_.empty() && (!protocol_ || protocol_->is_idle()) &&
         ServerSession::can_be_spared(now_ns);
}

void Session::gone() {
  client_.disconnect();
  retry_timer_ = {};
  protocol_.reset();
  client_.report_load();
  client_.memory()->disconnect();
}

}  // namespace grey::etcd
