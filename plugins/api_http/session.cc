#include "session.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "grey/glue/plugin.h"
#include "grey/glue/string_buffer.h"
#include "grey/host_extras.h"
#include "routes.h"

namespace grey::http {
namespace {

// In a crowd, how long a connection is kept without a word once it has asked, or begun to, and
// before. That is short: who is new asks at once, and those that come meanwhile must all find room.
constexpr uint64_t kKeptNs = 10'000'000'000;
constexpr uint64_t kKeptNewNs = 100'000'000;
// While the node stops: how long a connection without a request is kept, for one that is on its way
// already; how long the rest of a request is waited for, and more is begun for an answer.
constexpr uint64_t kDrainIdleNs = 250'000'000;
constexpr uint64_t kDrainRequestNs = 2'000'000'000;
constexpr uint32_t kWatchUnsentBytes = 128 << 10;

constexpr char kClientClosed[] = "the client closed its side of the connection, which ends a watch";

}  // namespace

Session::Session(const ApiContext* context, RequestMetrics* metrics, const SessionLimits* limits,
                 Ref<MemoryAccount> account, Stream* stream, ConnectionReserve* reserve)
    : AccountedConnection(stream, std::move(account), {limits->max_pipelined, limits->held_bytes}),
      context_(context),
      metrics_(metrics),
      limits_(limits),
      reserve_(reserve),
      parser_(limits->parser),
      pipeline_(limits->held_bytes) {
  metrics_->connections(1);
}

Session::~Session() {
  metrics_->connections(-1);
}

Session::Load Session::load() const {
  if (endless_ && pipeline_.empty()) return {.streaming = body_ != nullptr, .own_budget = true};
  return {.requests = pipeline_.size(),
          .request_bytes = pipeline_.held_bytes(),
          .buffered_bytes = parser_.buffered(),
          .streaming = body_ != nullptr,
          .streamed_output = streamed_ && pipeline_.empty()};
}

Session::Footprint Session::footprint() const {
  if (!parser_.in_request() && parser_.buffered() <= kSmallRequestBytes)
    return {pipeline_.request_bytes()};
  return {pipeline_.request_bytes(), load().buffered_bytes, parser_.expected_bytes()};
}

void Session::refuse_input() {
  request_began_ns_ = 0;
  fail(429, "busy", "request buffers are full; retry later");
}

void Session::report_eviction() {
  log_line(context_->host, LogLevel::warning, "disconnecting the HTTP client ",
           stream()->remote_address(), ": it is too slow, and other clients need its memory");
}

bool Session::parse(ByteView* bytes) {
  uint64_t taken = 0;
  const auto outcome = parser_.feed(*bytes, &taken);
  *bytes = {bytes->data + taken, bytes->size - taken};
  if (outcome == RequestParser::Outcome::fault) {
    const ParseFault& fault = parser_.fault();
    fail(fault.status, fault.code, fault.message);
    return false;
  }
  if (outcome == RequestParser::Outcome::need_more) {
    if (is_reserved() && parser_.head() && !reserve_serves(*parser_.head())) {
      turn_away();
      return false;
    }
    if (request_began_ns_ == 0 && parser_.in_request()) request_began_ns_ = loop()->now_ns();
    // A large body needs its memory first.
    parser_.expected_bytes() > kSmallRequestBytes ? schedule() : allow_body();
    return false;
  }
  request_began_ns_ = 0;
  Request request = parser_.take_request();
  if (is_reserved()) {
    if (!reserve_serves(request) || !reserve_->begin(this, *route_class_)) {
      turn_away(EventSourceClient::of(request));
      return false;
    }
    request.keep_alive = false;
  }
  const auto& context = identity_.context_for(stream(), request.authorization);
  std::shared_ptr<Exchange> exchange = route(context.get(), loop(), std::move(request));
  exchange->bound_context = context;
  exchange->received_ns = input_received_ns();
  const bool is_pipelined = !pipeline_.empty() || input_has_waited();
  if (!is_pipelined) exchange->max_queued_ns = UINT64_MAX;
  enqueue(std::move(exchange));
  return true;
}

// A 100 must not overtake the answers to earlier requests.
void Session::allow_body() {
  if (!pipeline_.empty() || !accepting() || input_waits_for_memory()) return;
  if (!parser_.take_expectation()) return;
  output().append("HTTP/1.1 100 Continue\r\n\r\n");
  flush();
}

void Session::fail(int status, const char* code, const std::string& message) {
  auto exchange = std::make_shared<FixedExchange>(error_response(status, code, message));
  exchange->keep_alive = false;
  enqueue(std::move(exchange));
}

void Session::enqueue(std::shared_ptr<Exchange> exchange) {
  asked_ = asked_ || exchange->keep_alive;
  if (!exchange->keep_alive) stop_accepting();
  exchange->arrived_ns = loop()->now_ns();
  if (exchange->is_endless) {
    endless_ = exchange;
    // Many stalled watchers would otherwise use up the machine's socket memory.
    const auto buffering =
        stream() ? query_interface<StreamBuffering>(stream()) : Ref<StreamBuffering>();
    if (buffering) buffering->limit_unsent(kWatchUnsentBytes);
  }
  pipeline_.add(std::move(exchange));
  schedule();
}

void Session::answered(Exchange& exchange) {
  const uint64_t latency_ns = loop()->now_ns() - exchange.arrived_ns;
  metrics_->answered(loop()->index(), exchange.operation, exchange.response().status, latency_ns);
  if (context_->latency) context_->latency->record(loop(), latency_ns);
  pipeline_.answered(exchange);
  leave_reserve();
  account();
  schedule();
}

void Session::holds(uint64_t bytes) {
  pipeline_.hold(bytes);
  account();
}

uint64_t Session::begins_until_ns() {
  return draining_since_ns() == 0 ? ~uint64_t{0} : draining_since_ns() + kDrainRequestNs;
}

// The time in which the client did not read its responses does not count.
bool Session::sheds(const Exchange& exchange) {
  const uint64_t queued_ns = loop()->now_ns() - std::max(exchange.received_ns, unblocked_ns());
  return queued_ns > exchange.max_queued_ns && memory()->is_overloaded() != 0;
}

void Session::advance() {
  if (is_half_closed()) end_input();
  if (!blocked()) pipeline_.begin_ready(this);
  write_answers();
  flush();
  ask_body();
  allow_body();
}

// The time in which nothing was read from the client is not the client's.
void Session::resuming() {
  if (request_began_ns_ != 0) request_began_ns_ = loop()->now_ns();
}

void Session::write_answers() {
  while (!blocked() && !body_ && pipeline_.has_next_answer()) {
    const std::shared_ptr<Exchange> exchange = pipeline_.pop();
    const bool last = !accepting() && pipeline_.empty();
    write_answer(exchange->take_response(), !exchange->head_only, exchange->keep_alive && !last);
    if (pipeline_.is_next_waiting()) schedule();
  }
}

void Session::write_answer(Response response, bool with_body, bool keep_alive) {
  streamed_ = with_body && response.source;
  append_head(response, keep_alive, context_->host->clock()->wall_ms(), &output());
  if (!with_body || !response.may_have_body()) return;
  body_ = std::move(response.source);
  body_in_chunks_ = response.in_chunks;
  if (body_) return;
  if (response.body_size() <= kCopyLimitBytes) {
    output().append(response.value.text());
    output().append(response.text);
    return;
  }
  send(response.value.empty() ? StringOwner::wrap(std::move(response.text)) : response.value);
}

void Session::ask_body() {
  if (!body_ || blocked() || piece_asked_ || !stream()) return;
  piece_asked_ = true;
  body_->next(this);
}

void Session::body_piece(const Buffer& piece) {
  piece_asked_ = false;
  if (!stream()) return;
  if (body_in_chunks_) {
    char size[24];
    std::snprintf(size, sizeof(size), "%llx\r\n", static_cast<unsigned long long>(piece.size()));
    output().append(size);
  }
  if (piece.size() <= kCopyLimitBytes) {
    output().append(piece.text());
  } else {
    send(piece);
  }
  if (body_in_chunks_) output().append("\r\n");
  flush();
  if (endless_) mark_active();  // a watch detects a stalled client itself
  account();
  schedule();
}

void Session::ask_again() {
  piece_asked_ = false;
  schedule();
}

// Without its last chunk no client takes the body for complete.
void Session::body_ended(bool complete) {
  piece_asked_ = false;
  if (!stream()) return;
  if (!complete) return give_up();
  if (body_in_chunks_) output().append("0\r\n\r\n");
  flush();
  mark_active();
  drop_body();
  schedule();
}

// Later: it may be what calls this.
void Session::drop_body() {
  if (body_) post(loop(), [dropped = std::move(body_)] {});
}

void Session::refuse() {
  if (!reserve_) return turn_away();
  if (!stream()) return;
  reserve_deadline_ns_ = loop()->now_ns() + ConnectionReserve::kTimeoutNs;
  if (Session* displaced = reserve_->enter(this)) displaced->turn_away();
}

bool Session::reserve_serves(const Request& head) {
  if (!route_class_) route_class_ = classify(head);
  return *route_class_ != RouteClass::data;
}

void Session::leave_reserve() {
  if (is_reserved()) reserve_->leave(this);
}

// The metrics do not count this as a request.
void Session::turn_away(const std::optional<EventSourceClient>& event_source) {
  leave_reserve();
  if (!accepting()) return;
  stop_accepting();
  request_began_ns_ = 0;
  Response response = error_response(429, "busy", "too many connections to this node");
  if (event_source) event_source->keep_reconnecting(&response);
  append_head(response, false, context_->host->clock()->wall_ms(), &output());
  output().append(response.text);
  flush();
  account();
  close();
}

void Session::abandon_requests() {
  leave_reserve();
  drop_body();
  pipeline_.abandon();
  if (endless_) std::exchange(endless_, nullptr)->interrupt(KvCode::bad_request, kClientClosed);
}

// The requests that are here are the last, and get their answers; half a request gets none.
bool Session::half_closed() {
  if (pipeline_.empty() && !body_ && !has_unread() && unsent_bytes() == 0) return false;
  mark_half_closed();
  end_input();
  schedule();
  return true;
}

void Session::end_input() {
  if (has_unread() && accepting()) return;
  stop_accepting();
  // It cannot be told from a disconnect.
  if (endless_) endless_->interrupt(KvCode::bad_request, kClientClosed);
  request_began_ns_ = 0;
}

// Enough to fill a turn, and to see how long the requests have waited.
uint64_t Session::read_ahead_bytes() const {
  return blocked() || memory()->has_space() == 0 ? 0 : kSmallRequestBytes;
}

uint64_t Session::write_timeout_ns() const {
  if (is_reserved()) return ConnectionReserve::kTimeoutNs;
  return streamed_ ? limits_->streamed_write_timeout_ns : limits_->write_timeout_ns;
}

void Session::check_timeouts(uint64_t now_ns) {
  if (is_reserved() && accepting() && now_ns >= reserve_deadline_ns_) return turn_away();
  if (request_began_ns_ != 0 && !paused() && !has_unread() &&
      now_ns - request_began_ns_ > limits_->request_timeout_ns) {
    request_began_ns_ = 0;
    fail(408, "slow_client",
         "the request did not arrive within " +
             std::to_string(limits_->request_timeout_ns / 1'000'000) + " ms");
  } else if (pipeline_.empty() && !has_unread() && !body_ && unsent_bytes() == 0 &&
             request_began_ns_ == 0 && idle_ns(now_ns) > limits_->idle_timeout_ns) {
    stream()->close();
  }
  check_drain(now_ns);
}

bool Session::can_be_spared(uint64_t now_ns) const {
  // Its successor would be a regular connection beyond max_connections.
  if (is_reserved()) return false;
  if (!stream() || body_ || !pipeline_.empty() || has_unread() || unsent_bytes() != 0) return false;
  const bool has_begun = asked_ || request_began_ns_ != 0;
  return idle_ns(now_ns) > (has_begun ? kKeptNs : kKeptNewNs);
}

// What has been received is answered, and the last of these answers says that the connection ends:
// so a client learns of it by an answer, not by a connection that is gone.
void Session::continue_drain() {
  if (endless_) endless_->interrupt(KvCode::starting, "this node is stopping");
  if (!pipeline_.empty() && !has_unread()) stop_accepting();
}

void Session::check_drain(uint64_t now_ns) {
  if (draining_since_ns() == 0 || !accepting() || body_ || !pipeline_.empty()) return;
  const uint64_t waited_ns = now_ns - draining_since_ns();
  if (request_began_ns_ != 0) {
    if (waited_ns >= kDrainRequestNs) fail(503, "starting", "this node is stopping");
  } else if (waited_ns >= kDrainIdleNs) {
    stop_accepting();
    stream()->close();
  }
}

}  // namespace grey::http
