#include "session.h"

#include <cstdio>
#include <utility>

#include "grey/glue/plugin.h"
#include "grey/glue/string_buffer.h"
#include "routes.h"

namespace grey::http {
namespace {

constexpr uint64_t kCopyLimit = 32 << 10;  // larger answers go out without a copy
// A request may grow so far even when the node has no memory left for requests.
constexpr uint64_t kSmallRequest = 16 << 10;
// In a crowd, how long a connection is kept without a word once it has asked, or begun to, and
// before. That is short: who is new asks at once, and those that come meanwhile must all find room.
constexpr uint64_t kKeptNs = 10'000'000'000;
constexpr uint64_t kKeptNewNs = 100'000'000;
// While the node stops: how long a connection without a request is kept, for one that is on its way
// already; how long the rest of a request is waited for, and more is begun for an answer; and when
// the connection ends though its client has not taken everything. What comes after the clients,
// handing over what is led here, needs the rest of the time.
constexpr uint64_t kDrainIdleNs = 250'000'000;
constexpr uint64_t kDrainRequestNs = 2'000'000'000;
constexpr uint64_t kDrainLimitNs = 4'000'000'000;

}  // namespace

Session::Session(const ApiContext* context, RequestMetrics* metrics, const SessionLimits* limits,
                 ByteBudget* budget, Stream* stream)
    : ServerSession(stream),
      context_(context),
      metrics_(metrics),
      limits_(limits),
      budget_(budget),
      parser_(limits->parser),
      pipeline_(limits->held_bytes),
      last_active_ns_(loop()->now_ns()) {
  metrics_->connections(1);
}

Session::~Session() {
  metrics_->connections(-1);
  budget_->change(held_, 0);
}

void Session::received(ByteView bytes) {
  last_active_ns_ = loop()->now_ns();
  if (no_more_requests_) return;
  read(bytes);
  end_requests_if_draining();
  account();
}

// Whether no more may be read. Only what ends by itself counts, so that reading goes on some time:
// exchanges under way, and bytes that the client has not taken.
bool Session::full() const {
  if (blocked_ || body_ || pipeline_.size() >= limits_->max_pipelined) return true;
  if (pipeline_.empty()) return false;
  const uint64_t held = pipeline_.held_bytes() + stream()->unsent_bytes();
  return held >= limits_->held_bytes || budget_->full();
}

void Session::read(ByteView bytes) {
  while (bytes.size > 0 && !no_more_requests_) {
    if (full()) {
      unread_.assign(text_of(bytes));
      if (!reading_paused_) stream()->pause_reading();
      reading_paused_ = true;
      return;
    }
    uint64_t taken = 0;
    const auto outcome = parser_.feed(bytes, &taken);
    bytes = {bytes.data + taken, bytes.size - taken};
    if (outcome == RequestParser::Outcome::fault) {
      const ParseFault& fault = parser_.fault();
      fail(fault.status, fault.code, fault.message);
      return;
    }
    if (outcome == RequestParser::Outcome::need_more) {
      if (request_began_ns_ == 0 && parser_.in_request()) request_began_ns_ = loop()->now_ns();
      if (budget_->full() && parser_.buffered() > kSmallRequest) {
        fail(429, "busy", "request buffers are full; retry later");
        return;
      }
      allow_body();
      return;
    }
    request_began_ns_ = 0;
    enqueue(route(context_, loop(), parser_.take_request()));
  }
}

// A 100 must not overtake the answers to earlier requests.
void Session::allow_body() {
  if (!pipeline_.empty() || no_more_requests_ || !parser_.take_expectation()) return;
  out_.append("HTTP/1.1 100 Continue\r\n\r\n");
  flush();
}

void Session::fail(int status, const char* code, const std::string& message) {
  auto exchange = std::make_shared<FixedExchange>(error_response(status, code, message));
  exchange->keep_alive = false;
  enqueue(std::move(exchange));
}

void Session::enqueue(std::shared_ptr<Exchange> exchange) {
  (exchange->keep_alive ? asked_ : no_more_requests_) = true;
  exchange->arrived_ns = loop()->now_ns();
  pipeline_.add(std::move(exchange));
  schedule();
}

void Session::schedule() {
  if (due_ || !stream()) return;
  due_ = shared_from_this();
  loop()->defer(TurnPhase::step, this);
}

void Session::answered(Exchange& exchange) {
  const uint64_t now_ns = loop()->now_ns();
  metrics_->answered(loop()->index(), exchange.operation, exchange.response().status, now_ns,
                     now_ns - exchange.arrived_ns);
  pipeline_.answered(exchange);
  account();
  schedule();
}

void Session::holds(uint64_t bytes) {
  pipeline_.hold(bytes);
  account();
}

uint64_t Session::begins_until_ns() {
  return draining_since_ns_ == 0 ? ~uint64_t{0} : draining_since_ns_ + kDrainRequestNs;
}

void Session::room() {
  has_room_ = true;
  schedule();
}

void Session::run() noexcept {
  const auto keep = std::move(due_);
  if (stream()) {
    advance();
    account();
  }
  // What this one did not need is another's.
  if (std::exchange(has_room_, false)) budget_->wake();
}

void Session::account() {
  const uint64_t held = pipeline_.held_bytes() + unread_.size() + parser_.buffered() +
                        (stream() ? stream()->unsent_bytes() : 0);
  budget_->change(held_, held);
  held_ = held;
}

void Session::advance() {
  if (!blocked_ && !pipeline_.begin_ready(this, budget_, stream()->unsent_bytes())) {
    budget_->wait(this);
  }
  write_answers();
  flush();
  ask_body();
  if (!stream()) return;  // the body has failed at once
  if (pipeline_.empty() && no_more_requests_ && !body_) {
    stream()->close();
    return;
  }
  allow_body();
  resume();
}

// Goes on with what was left unread, if anything was.
void Session::resume() {
  if (!reading_paused_ || full()) return;
  const std::string bytes = std::move(unread_);
  unread_.clear();
  // The time in which nothing was read from the client is not the client's.
  if (request_began_ns_ != 0) request_began_ns_ = loop()->now_ns();
  read(view_of(bytes));
  if (!unread_.empty()) return;
  end_requests_if_draining();
  reading_paused_ = false;
  stream()->resume_reading();
}

void Session::write_answers() {
  while (!blocked_ && !body_ && pipeline_.has_next_answer()) {
    const std::shared_ptr<Exchange> exchange = pipeline_.pop();
    const bool last = no_more_requests_ && pipeline_.empty();
    write_answer(exchange->take_response(), !exchange->head_only, exchange->keep_alive && !last);
  }
}

void Session::write_answer(Response response, bool with_body, bool keep_alive) {
  streamed_ = with_body && response.source;
  append_head(response, keep_alive, context_->host->clock()->wall_ms(), &out_);
  if (!with_body || !response.may_have_body()) return;
  body_ = std::move(response.source);
  body_in_chunks_ = response.in_chunks;
  if (body_) return;
  if (response.body_size() <= kCopyLimit) {
    out_.append(response.value.text());
    out_.append(response.text);
    return;
  }
  flush();
  const Buffer body =
      response.value.empty() ? StringOwner::wrap(std::move(response.text)) : response.value;
  const BufferRef sent = body.ref();
  blocked_ = stream()->write_buffer(&sent).code == StatusCode::busy || blocked_;
}

void Session::ask_body() {
  if (!body_ || blocked_ || piece_asked_ || !stream()) return;
  piece_asked_ = true;
  body_->next(this);
}

void Session::body_piece(const Buffer& piece) {
  piece_asked_ = false;
  if (!stream()) return;
  if (body_in_chunks_) {
    char size[24];
    std::snprintf(size, sizeof(size), "%llx\r\n", static_cast<unsigned long long>(piece.size()));
    out_.append(size);
  }
  flush();
  const BufferRef sent = piece.ref();
  blocked_ = stream()->write_buffer(&sent).code == StatusCode::busy || blocked_;
  if (body_in_chunks_) out_.append("\r\n");
  flush();
  account();
  schedule();
}

// Without its last chunk no client takes the body for complete.
void Session::body_ended(bool complete) {
  piece_asked_ = false;
  if (!stream()) return;
  if (!complete) return give_up();
  if (body_in_chunks_) out_.append("0\r\n\r\n");
  flush();
  last_active_ns_ = loop()->now_ns();
  drop_body();
  schedule();
}

// Later: it may be what calls this.
void Session::drop_body() {
  if (body_) post(loop(), [dropped = std::move(body_)] {});
}

void Session::flush() {
  if (out_.empty()) return;
  // A closed stream drops the bytes and tells through on_closed.
  blocked_ = stream()->write(view_of(out_)).code == StatusCode::busy || blocked_;
  out_.clear();
  if (out_.capacity() > kCopyLimit) std::string().swap(out_);  // not for ever as large as once
}

void Session::writable() {
  blocked_ = false;
  last_active_ns_ = loop()->now_ns();
  schedule();
}

// No request was read: it does not count as one.
void Session::refuse() {
  no_more_requests_ = true;
  const Response response = error_response(429, "busy", "too many connections to this node");
  append_head(response, false, context_->host->clock()->wall_ms(), &out_);
  out_.append(response.text);
  flush();
  close();
}

void Session::gone() {
  drop_body();
  budget_->forget(this);
  pipeline_.abandon();
}

// The requests that are here are the last, and get their answers; half a request gets none.
bool Session::half_closed() {
  if (pipeline_.empty() && !body_ && stream()->unsent_bytes() == 0) return false;
  no_more_requests_ = true;
  request_began_ns_ = 0;
  schedule();
  return true;
}

void Session::check_time(uint64_t now_ns) {
  if (!stream()) return;
  const bool drained = draining_since_ns_ != 0 && now_ns - draining_since_ns_ >= kDrainLimitNs;
  if (drained || !client_takes_answers(now_ns)) return give_up();
  account();
  if (request_began_ns_ != 0 && !reading_paused_ &&
      now_ns - request_began_ns_ > limits_->request_timeout_ns) {
    request_began_ns_ = 0;
    fail(408, "slow_client",
         "the request did not arrive within " +
             std::to_string(limits_->request_timeout_ns / 1'000'000) + " ms");
  } else if (pipeline_.empty() && !body_ && last_unsent_ == 0 && request_began_ns_ == 0 &&
             now_ns - last_active_ns_ > limits_->idle_timeout_ns) {
    stream()->close();
  }
  check_drain(now_ns);
}

bool Session::can_be_spared(uint64_t now_ns) const {
  if (!stream() || body_ || !pipeline_.empty() || stream()->unsent_bytes() != 0) return false;
  const bool has_begun = asked_ || request_began_ns_ != 0;
  return now_ns - last_active_ns_ > (has_begun ? kKeptNs : kKeptNewNs);
}

bool Session::client_takes_answers(uint64_t now_ns) {
  const uint64_t unsent = stream()->unsent_bytes();
  const uint64_t before = std::exchange(last_unsent_, unsent);
  if (unsent != 0 && unsent >= before) {
    return now_ns - last_active_ns_ <=
           (streamed_ ? limits_->streamed_write_timeout_ns : limits_->write_timeout_ns);
  }
  if (unsent != before) last_active_ns_ = now_ns;
  return true;
}

void Session::drain() {
  if (!stream() || draining_since_ns_ != 0) return;
  draining_since_ns_ = loop()->now_ns();
  end_requests_if_draining();
}

// What has been received is answered, and the last of these answers says that the connection ends:
// so a client learns of it by an answer, not by a connection that is gone.
void Session::end_requests_if_draining() {
  if (draining_since_ns_ != 0 && !pipeline_.empty() && unread_.empty()) no_more_requests_ = true;
}

void Session::check_drain(uint64_t now_ns) {
  if (draining_since_ns_ == 0 || no_more_requests_ || body_ || !pipeline_.empty()) return;
  const uint64_t waited_ns = now_ns - draining_since_ns_;
  if (request_began_ns_ != 0) {
    if (waited_ns >= kDrainRequestNs) fail(503, "starting", "this node is stopping");
  } else if (waited_ns >= kDrainIdleNs) {
    no_more_requests_ = true;
    stream()->close();
  }
}

}  // namespace grey::http
