#include "request_parser.h"

#include <boost/asio/buffer.hpp>
#include <utility>

#include "body_reader.h"
#include "grey/glue/string_buffer.h"
#include "head_reader.h"
#include "plain_request.h"

namespace grey::http {
namespace {

namespace beast = boost::beast::http;

}  // namespace

// Exists only during a request that read_plain_request() does not take.
struct RequestParser::State {
  explicit State(const ParserLimits& limits) : body(limits.body_bytes, limits.header_bytes) {
    head.header_limit(limits.header_bytes);
    head.body_limit(boost::none);  // it is body's
  }
  HeadReader head;
  std::string pending;      // of the header, which Beast wants in one piece
  uint64_t head_bytes = 0;  // taken so far
  BodyReader body;
  bool continue_told = false;
};

RequestParser::RequestParser(ParserLimits limits) : limits_(limits) {}

RequestParser::~RequestParser() = default;

bool RequestParser::in_request() const {
  return state_ && state_->head.got_some();
}

const Request* RequestParser::head() const {
  return state_ && state_->head.is_header_done() ? &state_->head.request() : nullptr;
}

uint64_t RequestParser::buffered() const {
  if (!state_) return 0;
  return state_->pending.capacity() + state_->head.request().target.capacity() +
         state_->body.held_bytes();
}

uint64_t RequestParser::expected_bytes() const {
  if (!state_) return 0;
  return state_->head_bytes + state_->pending.size() + state_->body.expected_bytes();
}

bool RequestParser::take_expectation() {
  return state_ && state_->head.is_header_done() && !state_->body.complete() &&
         state_->head.expects_continue() && !std::exchange(state_->continue_told, true);
}

RequestParser::Outcome RequestParser::feed(ByteView bytes, uint64_t* taken) {
  const std::string_view input = text_of(bytes);
  *taken = 0;
  if (fault_.status == 0 && !in_request() && (!state_ || state_->pending.empty())) {
    if (read_plain_request(input, limits_, &plain_.emplace(), taken)) {
      state_.reset();  // of the empty lines before it
      return Outcome::request;
    }
    plain_.reset();
  }
  if (!state_) state_ = std::make_unique<State>(limits_);
  if (fault_.status == 0 && !state_->head.is_header_done()) *taken = read_head(input);
  if (fault_.status != 0) return Outcome::fault;
  if (!state_->head.is_header_done()) return Outcome::need_more;
  *taken += state_->body.feed(input.substr(*taken));
  fault_ = state_->body.fault();
  if (fault_.status != 0) return Outcome::fault;
  return state_->body.complete() ? Outcome::request : Outcome::need_more;
}

uint64_t RequestParser::read_head(std::string_view input) {
  std::string& pending = state_->pending;
  const size_t carried = pending.size();
  uint64_t used = 0;
  if (carried == 0) {
    used = parse_head(input);
    if (!state_->head.is_header_done()) pending.assign(input.substr(used));
  } else {
    pending.append(input);
    used = parse_head(pending);
    pending.erase(0, used);  // nothing as long as it trickles in: no copy for each byte
  }
  state_->head_bytes += used;
  const bool done = state_->head.is_header_done();
  // Beast forgets the fields that it has taken, and lets a header go on for ever.
  const uint64_t size = state_->head_bytes + (done ? 0 : pending.size());
  if (fault_.status == 0 && size > limits_.header_bytes) fault_ = head_too_large(pending);
  if (!done) return input.size();
  std::string().swap(pending);
  return used - carried;
}

uint64_t RequestParser::parse_head(std::string_view input) {
  HeadReader& head = state_->head;
  uint64_t used = 0;
  // Old clients send a line break behind a body; it is none of the next request (RFC 9112, 2.2).
  while (!head.got_some() && input.substr(used).starts_with("\r\n")) used += 2;
  const std::string_view rest = input.substr(used);
  if (rest.empty() || (!head.got_some() && rest == "\r")) return used;
  HeadReader::ErrorCode error;
  used += head.put(boost::asio::buffer(rest), error);
  if (head.fault().status != 0) {
    fault_ = head.fault();
  } else if (error == beast::error::header_limit) {
    fault_ = head_too_large(input.substr(used));
  } else if (error && error != beast::error::need_more) {
    fault_ = {400, "bad_request", "not an HTTP request: " + error.message()};
  } else if (head.is_header_done()) {
    begin_body();
  }
  return used;
}

ParseFault RequestParser::head_too_large(std::string_view rest) const {
  // The request line is taken as soon as it is whole, unless the header trickles in.
  const bool in_target = state_->head.request().target.empty() &&
                         rest.substr(0, limits_.header_bytes).find('\n') == rest.npos;
  return in_target ? ParseFault{414, "too_large", "the request target is too long"}
                   : ParseFault{431, "too_large", "the header fields are too large"};
}

void RequestParser::begin_body() {
  if (state_->head.chunked()) {
    state_->body.expect_chunks();
  } else {
    state_->body.expect(state_->head.content_length().value_or(0));
  }
}

Request RequestParser::take_request() {
  if (plain_) return *std::exchange(plain_, std::nullopt);
  Request request = state_->head.take();
  request.body = StringOwner::wrap(state_->body.take());
  request.held_bytes = request.target.capacity() + request.body.size();
  state_.reset();
  return request;
}

}  // namespace grey::http
