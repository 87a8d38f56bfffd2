// Flow control for a request-response protocol: framing, memory accounting, backpressure and
// eviction. Protocols derive from ApiSession, which adds the calls to the service.
#ifndef GREY_GLUE_REQUEST_SESSION_H_
#define GREY_GLUE_REQUEST_SESSION_H_

#include <algorithm>
#include <cassert>
#include <string>
#include <string_view>
#include <utility>

#include "grey/glue/client_login.h"
#include "grey/glue/output_memory.h"
#include "grey/glue/request_buffer.h"
#include "grey/glue/server_session.h"
#include "grey/glue/session_memory.h"
#include "grey/glue/transfer_pace.h"
#include "grey/host_load.h"

namespace grey {

// Pipelined requests run one at a time, in order. Everything happens on the connection's loop.
class RequestSession : public ServerSession {
 public:
  // A connection buffers this much, plus one read, without a reservation.
  static constexpr size_t kUnreservedBytes = 16 << 10;
  // No request starts while more than this is unsent.
  static constexpr uint64_t kMaxUnsentBytes = 64 << 10;
  static constexpr uint32_t kRequestsPerIteration = 64;
  // At shutdown, the requests that have not started after this time are discarded.
  static constexpr uint64_t kDrainNs = 1'000'000'000;

  RequestSession(Stream* client, ApiContext* context, size_t max_request_bytes)
      : ServerSession(client),
        context_(context),
        max_request_bytes_(max_request_bytes),
        memory_(context->budgets.get(), loop(), [this](bool granted) { wait_ended(granted); }),
        login_(context, client, memory_.account()),
        load_(query_interface<LoopLoad>(loop())) {
    context_->metrics.connections->add(1);
  }

 protected:
  // Returns the size of the first request in `input`, or 0 if it is not known yet. The size may
  // exceed that of `input`. An earlier call has returned 0 for the first `searched` bytes. For
  // input that cannot be framed, return its size, and call respond_and_close() in handle().
  virtual size_t request_size(std::string_view input, size_t searched) = 0;
  // Runs a request, which is borrowed until the call returns. Call respond() once, now or later.
  virtual void handle(std::string_view request) = 0;
  // Encodes the error with which the session is about to close the connection: `too_large`, `busy`
  // for lack of memory or connections, or the denial of a large request.
  virtual std::string refusal(const ApiError& error) = 0;

  // Ends the current request. The response may be empty.
  void respond(std::string_view response) {
    assert(current_bytes_ != 0);
    current_bytes_ = 0;
    send(response);
    memory_.release();
    const uint64_t elapsed_ns = context_->host->clock()->monotonic_ns() - started_ns_;
    context_->metrics.duration->add(static_cast<double>(elapsed_ns) / 1e9);
    if (context_->latency) context_->latency->record(loop(), elapsed_ns);
    advance();
  }
  // Also discards the later requests, and closes the connection.
  void respond_and_close(std::string_view response) {
    is_closing_ = true;
    respond(response);
  }

  ClientLogin& login() { return login_; }
  ApiContext& context() { return *context_; }

 private:
  using ServerSession::close;  // these two would bypass the accounting
  using ServerSession::write;

  static constexpr size_t kReadBytes = 64 << 10;
  static constexpr uint64_t kNegligibleBytes = 4 << 10;
  static constexpr uint64_t kMaxPollNs = 250'000'000;

  void received(ByteView bytes) final {
    if (is_closing_) return;
    input_.append(text_of(bytes));
    pace_.add(bytes.size);
    advance();
  }
  void writable() final { advance(); }
  void drain() final {
    is_draining_ = true;
    drain_ends_ns_ = loop()->now_ns() + kDrainNs;
    advance();
  }
  bool half_closed() final {
    is_half_closed_ = true;
    advance();
    return true;
  }
  void refuse() final {
    fail(*context_->metrics.too_many, {KvCode::busy, "too many connections"});
    advance();
  }
  bool can_be_spared(uint64_t now_ns) const final {
    return current_bytes_ == 0 && !memory_.is_waiting() && now_ns >= written_ns_ + kIdleNs &&
           ServerSession::can_be_spared(now_ns);
  }
  void gone() final {
    if (current_bytes_ == 0) memory_.release();  // otherwise the service still holds the request
    memory_.disconnect();
    timer_ = {};
    context_->metrics.connections->add(-1);
  }

  void check_time(uint64_t now_ns) final {
    evict_if_slow(now_ns);
    if (!is_draining_ || now_ns < drain_ends_ns_) return;
    is_closing_ = true;
    advance();
  }

  // Evicts a slow client if other clients wait for its memory, or if it delays a shutdown.
  void evict_if_slow(uint64_t now_ns) {
    const uint64_t unsent = stream()->unsent_bytes();
    const bool awaits_client = current_bytes_ == 0 && !memory_.is_waiting() &&
                               (unsent != 0 || (!input_.empty() && !is_paused_));
    pace_.check(now_ns, unsent, awaits_client);
    report();
    if (!pace_.is_slow() || !(is_draining_ || memory_.starves_others())) return;
    context_->metrics.too_slow->add(1);
    give_up();
  }

  // Runs after every event: starts what may start, and then updates the stream and the account.
  void advance() {
    if (std::exchange(is_advancing_, true)) return;  // respond() inside handle()
    bool needs_input = false;
    while (!needs_input && may_start()) needs_input = !start_request();
    is_advancing_ = false;
    if (!stream()) return;
    if (input_.empty()) streak_ = 0;
    if (needs_input && (is_draining_ || is_half_closed_)) is_closing_ = true;
    if (is_closing_ && current_bytes_ == 0) {
      input_.consume(input_.size());
      memory_.release();
      if (!std::exchange(has_closed_, true)) close();
    } else {
      const bool pauses = is_draining_ || memory_.is_waiting() ||
                          (!needs_input && input_.size() > kUnreservedBytes);
      if (std::exchange(is_paused_, pauses) != pauses) {
        pauses ? stream()->pause_reading() : stream()->resume_reading();
      }
    }
    if (!stream()) return;
    report();
    // A stream reports progress only after `busy`, so smaller backlogs are polled, with backoff.
    if (is_blocked() || output_bytes() > kNegligibleBytes) {
      wake_after(std::min((loop()->now_ns() - written_ns_) / 2, kMaxPollNs));
    }
  }

  bool may_start() {
    if (!stream() || is_closing_ || current_bytes_ != 0 || memory_.is_waiting()) return false;
    if (input_.empty()) return true;
    if (is_blocked()) return false;
    const bool has_time = !load_ || load_->has_client_time() != 0;
    if (streak_ == 0 || (has_time && streak_ < kRequestsPerIteration)) return true;
    wake_after(0);
    return false;
  }

  // Starts, refuses or queues the first request. False: more of it must be read first.
  bool start_request() {
    if (input_.empty()) return false;
    if (next_bytes_ == 0) {
      next_bytes_ = request_size(input_.text(), std::exchange(searched_, input_.size()));
    }
    const size_t at_least = next_bytes_ != 0 ? next_bytes_ : input_.size() + 1;
    if (at_least > kUnreservedBytes || at_least > max_request_bytes_) {
      if (!admit_large_request(at_least)) return true;
    }
    if (at_least > input_.size()) return false;
    current_bytes_ = std::exchange(next_bytes_, 0);
    searched_ = 0;
    ++streak_;
    started_ns_ = context_->host->clock()->monotonic_ns();
    handle(input_.text().substr(0, at_least));
    input_.consume(at_least);
    return true;
  }

  bool admit_large_request(size_t bytes) {
    if (bytes > max_request_bytes_) {
      const std::string limit = std::to_string(max_request_bytes_);
      fail(*context_->metrics.too_large,
           {KvCode::too_large, "request exceeds " + limit + " bytes"});
    } else if (const auto denial = login_.check_connect()) {
      fail(*context_->metrics.denied, *denial);
    }
    return !is_closing_ && memory_.reserve(next_bytes_ != 0 ? bytes : bytes + kReadBytes);
  }

  void wait_ended(bool granted) {
    if (!granted) {
      fail(*context_->metrics.no_memory, {KvCode::busy, "no memory for the request; retry later"});
    }
    advance();
  }
  void fail(Instrument& counter, const ApiError& error) {
    counter.add(1);
    send(refusal(error));
    is_closing_ = true;
  }
  void send(std::string_view bytes) {
    if (!stream()) return;
    pace_.add(bytes.size());
    output_.add(bytes.size(), stream()->unsent_bytes());
    written_ns_ = loop()->now_ns();
    (void)write(bytes);  // is_blocked() applies a lower limit than `busy`
  }
  uint64_t output_bytes() { return output_.held_bytes(stream()->unsent_bytes()); }
  bool is_blocked() const {
    return stream()->unsent_bytes() > (memory_.may_buffer() ? kMaxUnsentBytes : kNegligibleBytes);
  }

  void report() {
    const uint64_t held = input_.allocated_bytes() + SessionMemory::kRequestCopies * current_bytes_;
    MemoryUsage usage{};
    usage.struct_size = sizeof(usage);
    usage.requests = current_bytes_ != 0 ? 1 : 0;
    usage.bytes = held - std::min(held, memory_.reserved_bytes()) + output_bytes();
    // Pausing the account would stop the timeouts of a request that has begun.
    usage.is_blocked = current_bytes_ == 0 && !memory_.is_waiting() && is_blocked() ? 1 : 0;
    usage.is_half_closed = is_half_closed_ ? 1 : 0;
    memory_.report(usage);
  }

  // Never in the current loop iteration.
  void wake_after(uint64_t delay_ns) {
    if (!timer_) timer_ = Ref<Timer>::adopt(loop()->make_timer(&wake_));
    timer_->arm(loop()->now_ns() + delay_ns + 1);
  }

  ApiContext* const context_;
  const size_t max_request_bytes_;
  SessionMemory memory_;
  ClientLogin login_;
  const Ref<LoopLoad> load_;  // optional
  FunctionTask wake_{[this] {
    streak_ = 0;
    advance();
  }};
  Ref<Timer> timer_;

  RequestBuffer input_;
  size_t searched_ = 0;
  size_t next_bytes_ = 0;     // of the first request in input_; 0: unknown
  size_t current_bytes_ = 0;  // of the request in flight; 0: there is none
  uint32_t streak_ = 0;       // requests since the session last yielded the loop
  uint64_t started_ns_ = 0, written_ns_ = 0, drain_ends_ns_ = 0;
  OutputMemory output_;
  TransferPace pace_{loop()->now_ns()};

  bool is_advancing_ = false, is_paused_ = false;
  bool is_draining_ = false, is_half_closed_ = false;
  bool is_closing_ = false, has_closed_ = false;
};

}  // namespace grey

#endif  // GREY_GLUE_REQUEST_SESSION_H_
