#include "http_client.h"

#include <algorithm>
#include <boost/asio/error.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <cassert>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <sstream>
#include <thread>
#include <utility>

#include "link.h"
#include "resolve.h"
#include "version.h"

namespace greyctl {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;
using Clock = std::chrono::steady_clock;

constexpr uint64_t kLongestBody = uint64_t{1} << 30;
constexpr uint32_t kLongestHeader = 64 * 1024;
constexpr size_t kPiece = 16 * 1024;
constexpr std::chrono::seconds kLongestProbe{1};
constexpr int kLookupTimeouts = 3;
constexpr std::chrono::milliseconds kLongestLookup = std::chrono::minutes(5);
constexpr std::chrono::milliseconds kReloadPause{250};

std::string explain(const error_code& error) {
  if (error == asio::error::timed_out) return "timed out waiting for a response";
  if (error == http::error::end_of_stream || error == http::error::partial_message ||
      error == asio::ssl::error::stream_truncated) {
    return "the connection was closed before the response was complete";
  }
  if (error.category() == http::make_error_code(http::error::end_of_stream).category()) {
    return "the response is not HTTP: " + error.message();
  }
  return error.message();
}

HttpResponse convert(http::response<http::string_body> message, const Endpoint& endpoint) {
  HttpResponse response;
  response.status = static_cast<int>(message.result_int());
  for (const auto& field : message) {
    std::string name(field.name_string());
    for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    response.headers[name] = std::string(field.value());
  }
  response.body = std::move(message.body());
  response.endpoint = endpoint.url();
  return response;
}

}  // namespace

// One connection to one endpoint. After any error it is of no further use.
class HttpClient::Connection {
 public:
  Connection(const Endpoint& endpoint, std::shared_ptr<const TlsIdentity> identity,
             std::stop_token stop)
      : endpoint_(endpoint), link_(endpoint, std::move(identity), std::move(stop)) {}

  // An empty string, or what went wrong.
  std::string open(Clock::time_point deadline) { return link_.open(deadline); }

  // Whether there was somebody to connect to.
  bool is_connected() const { return link_.is_connected(); }

  bool awaits_reload() const { return link_.awaits_reload(); }

  // Null with `error` set when no complete answer came.
  std::optional<HttpResponse> exchange(const HttpRequest& request, Clock::time_point deadline,
                                       std::string& error) {
    request_ = &request;
    const error_code sent = link_.write(text_of(request), deadline);
    // A node may refuse a large body with an answer and a closed connection before it has read it
    // all, so an answer is looked for even when sending failed.
    std::optional<Parser> parser;
    const error_code received = sent == asio::error::timed_out ? sent : receive(deadline, parser);
    // A port that speaks TLS hangs up on plain requests, or says that they are bad ones.
    const bool seems_tls = received ? received != asio::error::timed_out && heard_no_http()
                                    : parser->get().result_int() == 400 && !parser->keep_alive();
    const bool is_first = !std::exchange(is_used_, true);
    if (seems_tls && is_first && !endpoint_.tls &&
        speaks_tls(endpoint_, std::min(deadline, Clock::now() + kLongestProbe))) {
      // Without a word of why, it may as well have read the request and ended.
      is_unread_ = !received || buffer_.size() != 0;
      error = "this port requires TLS: use https://" + endpoint_.authority();
      return std::nullopt;
    }
    if (received) {
      is_unread_ = is_first && link_.is_refusal(received);
      error = link_.explain(received);
      if (error.empty()) error = explain(sent ? sent : received);
      return std::nullopt;
    }
    keep_alive_ = parser->get().keep_alive() && !sent;
    is_taken_ = false;
    return convert(parser->release(), endpoint_);
  }

  bool keep_alive() const { return keep_alive_; }

  // Whether a part of an incomplete response's body has been passed to take_body.
  bool is_taken() const { return is_taken_; }

  // Whether it is certain that nobody has read the request that failed.
  bool is_unread() const { return is_unread_; }

 private:
  using Parser = http::response_parser<http::string_body>;

  std::string text_of(const HttpRequest& request) const {
    http::request<http::string_body> message;
    message.version(11);
    message.method_string(request.method);
    message.target(request.target);
    message.set(http::field::host, endpoint_.authority());
    message.set(http::field::user_agent, std::string("greyctl/") + kVersion);
    for (const auto& [name, value] : request.headers) message.set(name, value);
    message.body() = request.body;
    message.prepare_payload();
    std::ostringstream text;
    text << message;
    return std::move(text).str();
  }

  // Nothing at all, or an alert of TLS.
  bool heard_no_http() const {
    constexpr char kAlertRecord = 0x15;
    return header_bytes_ == 0 && (buffer_.size() == 0 ||
                                  *static_cast<const char*>(buffer_.data().data()) == kAlertRecord);
  }

  // Reads the answer; what a proxy may say before it (1xx) goes by.
  error_code receive(Clock::time_point deadline, std::optional<Parser>& parser) {
    header_bytes_ = 0;
    do {
      parser.emplace();
      parser->eager(true);
      if (request_->take_body) {
        parser->body_limit(boost::none);
      } else {
        parser->body_limit(kLongestBody);
      }
      if (const error_code error = receive_message(deadline, *parser)) return error;
    } while (parser->get().result_int() / 100 == 1);
    return {};
  }

  error_code receive_message(Clock::time_point deadline, Parser& parser) {
    while (true) {
      error_code error;
      const bool in_header = !parser.is_header_done();
      const size_t used = buffer_.size() == 0 ? 0 : parser.put(buffer_.data(), error);
      buffer_.consume(used);
      if (in_header) header_bytes_ += used;
      if (error && error != http::error::need_more) return error;
      hand_over(parser);
      if (parser.is_done()) return {};
      // Beast reads on until a header ends, and forgets how much that was.
      if (!parser.is_header_done() && header_bytes_ + buffer_.size() > kLongestHeader) {
        return http::error::header_limit;
      }
      if (request_->patience) deadline = Clock::now() + *request_->patience;
      const auto room = buffer_.prepare(kPiece);
      buffer_.commit(link_.read(static_cast<char*>(room.data()), room.size(), deadline, &error));
      if (error == asio::error::eof && parser.got_some()) {
        parser.put_eof(error);
        return error;
      }
      if (error) return error == asio::error::eof ? http::error::end_of_stream : error;
    }
  }

  void hand_over(Parser& parser) {
    if (!request_->take_body || !parser.is_header_done() || parser.get().result_int() != 200)
      return;
    std::string& body = parser.get().body();
    if (body.empty()) return;
    is_taken_ = true;
    request_->take_body(body);
    body.clear();
  }

  const Endpoint endpoint_;
  Link link_;
  const HttpRequest* request_ = nullptr;  // that is being answered
  beast::flat_buffer buffer_;
  size_t header_bytes_ = 0;
  bool is_used_ = false;
  bool keep_alive_ = false;
  bool is_unread_ = false;
  bool is_taken_ = false;
};

HttpClient::HttpClient(std::vector<Endpoint> endpoints, std::shared_ptr<const TlsIdentity> identity,
                       std::chrono::milliseconds timeout, std::stop_token stop)
    : endpoints_(std::move(endpoints)),
      identity_(std::move(identity)),
      timeout_(timeout),
      stop_(std::move(stop)) {
  assert(!endpoints_.empty());
}

HttpClient::~HttpClient() = default;

HttpOutcome HttpClient::exchange(const HttpRequest& request) {
  HttpOutcome outcome;
  const bool only_reads = request.method == "GET";
  bool refused = false;
  size_t tries_left = endpoints_.size();
  // An exception from take_body has left the connection in the middle of a response.
  if (connection_ && connection_->is_taken()) connection_.reset();
  while (tries_left > 0 && !stop_.stop_requested()) {
    const Endpoint& endpoint = endpoints_[current_];
    // A dead name server delays a lookup by 5 s, which must not use up the request's own time.
    const auto lookup_limit = std::min(kLookupTimeouts * timeout_, kLongestLookup);
    std::string error =
        connection_ ? "" : resolve(endpoint.host, Clock::now() + lookup_limit).error;
    const auto deadline = Clock::now() + timeout_;
    std::optional<HttpResponse> response;
    bool sent = false;
    const bool reused = connection_ != nullptr;
    if (!reused) {
      connection_ = std::make_unique<Connection>(endpoint, identity_, stop_);
      if (error.empty()) error = connection_->open(deadline);
      if (connection_->awaits_reload()) {
        connection_.reset();
        std::this_thread::sleep_for(kReloadPause);
        continue;
      }
    }
    if (error.empty()) {
      response = connection_->exchange(request, deadline, error);
      sent = !connection_->is_unread();
    }
    outcome.is_anybody_there = outcome.is_anybody_there || connection_->is_connected();
    const bool was_taken = connection_->is_taken();
    if (!response || !connection_->keep_alive()) connection_.reset();
    if (response) {
      const bool try_next = response->status == 503 && !request.is_refusal_final;
      outcome.kind = HttpOutcome::Kind::answered;
      outcome.response = std::move(*response);
      if (!try_next) return outcome;
      refused = true;
    } else if (was_taken) {
      outcome.kind = HttpOutcome::Kind::broken;
      outcome.error = endpoint.url() + ": " + error;
      return outcome;
    } else if (sent && !only_reads) {
      outcome.kind = HttpOutcome::Kind::unknown;
      outcome.error = endpoint.url() + ": request sent, but " + error;
      return outcome;
    } else if (reused) {
      continue;  // An idle connection may have been closed by the node: try once more with a new
                 // one.
    } else {
      outcome.error += (outcome.error.empty() ? "" : "; ") + endpoint.url() + ": " + error;
    }
    --tries_left;
    if (tries_left > 0) connection_.reset();
    if (tries_left > 0) current_ = (current_ + 1) % endpoints_.size();
  }
  if (!refused) outcome.kind = HttpOutcome::Kind::unreachable;
  return outcome;
}

void HttpClient::disconnect() {
  connection_.reset();
}

void HttpClient::fail_over(std::chrono::milliseconds pause) {
  connection_.reset();
  current_ = (current_ + 1) % endpoints_.size();
  wait(pause);
}

void HttpClient::wait(std::chrono::milliseconds pause) const {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop_, pause, [] { return false; });
}

std::vector<Endpoint> HttpClient::endpoints() const {
  std::vector<Endpoint> ordered = endpoints_;
  std::rotate(ordered.begin(), ordered.begin() + static_cast<long>(current_), ordered.end());
  return ordered;
}

}  // namespace greyctl
