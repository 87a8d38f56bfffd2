// HTTP/1.1 for the JSON gateway, parsed by Boost.Beast. It serves one request at a time.
#include <algorithm>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/status.hpp>
#include <cctype>
#include <charconv>
#include <optional>
#include <utility>

#include "http/exchange.h"
#include "http/output_queue.h"
#include "http/protocol.h"

namespace grey::etcd {
namespace {

namespace beast = boost::beast;

// Passes the parts of one request to its exchange.
class RequestParser final : public beast::http::basic_parser<true> {
 public:
  explicit RequestParser(Exchange* exchange) : exchange_(exchange) {
    header_limit(2 * kMaxHeaderBytes);  // parse() has the limit, and adds bytes
    body_limit(UINT64_MAX);             // the exchange has the limit, and responds
    eager(true);
  }

  // A chunked body ends with at least "0\r\n\r\n". Beast 1.81 aborts if it gets a part of it twice.
  bool needs_more_than(size_t bytes) const { return is_header_done() && chunked() && bytes < 5; }

  // Returns how many bytes it has used. Beast needs CRLF, but a line of the head may end with LF.
  size_t parse(std::string_view input, beast::error_code& error) {
    if (is_header_done()) return put(boost::asio::const_buffer(input.data(), input.size()), error);
    size_t used = 0;
    for (bool is_complete = false; used < input.size() && !is_complete; ++used) {
      if (++head_bytes_ > kMaxHeaderBytes) {
        refuse(431, error);
        return used;
      }
      const char c = input[used];
      if (c == '\n' && last_ != '\r') lines_ += '\r';
      lines_ += last_ = c;
      is_complete = c == '\n' && is_line_empty_;
      is_line_empty_ = c == '\n' || (c == '\r' && is_line_empty_);
    }
    lines_.erase(0, put(boost::asio::const_buffer(lines_.data(), lines_.size()), error));
    if (is_header_done()) std::string().swap(lines_);
    return used;
  }

  bool is_head() const { return head_.is_head; }

  bool expects_continue = false;
  bool is_http10 = false;
  unsigned refusal_status = 400;  // for an error

 private:
  using Text = beast::string_view;

  void refuse(unsigned status, beast::error_code& error) {
    refusal_status = status;
    error = beast::http::error::bad_value;
  }

  void on_request_impl(beast::http::verb /*verb*/, Text method, Text target, int version,
                       beast::error_code& /*error*/) override {
    head_.add_header(":method", {method.data(), method.size()});
    head_.add_header(":path", {target.data(), target.size()});
    is_http10 = version < 11;
  }
  void on_field_impl(beast::http::field field, Text name, Text value,
                     beast::error_code& error) override {
    if (is_header_done()) return;  // a trailer
    std::string lower(name.data(), name.size());
    for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    head_.add_header(lower, {value.data(), value.size()});
    if (field == beast::http::field::expect) {
      if (!beast::iequals(value, "100-continue")) return refuse(417, error);
      expects_continue = !is_http10;
    }
    if (field == beast::http::field::transfer_encoding && !beast::iequals(value, "chunked")) {
      refuse(501, error);
    }
  }
  void on_header_impl(beast::error_code& /*error*/) override {
    head_.is_grpc = false;
    exchange_->start(head_);
  }
  size_t on_body_impl(Text body, beast::error_code& /*error*/) override {
    exchange_->add_input({body.data(), body.size()});
    return body.size();
  }
  size_t on_chunk_body_impl(uint64_t /*remain*/, Text body, beast::error_code& error) override {
    return on_body_impl(body, error);
  }
  void on_finish_impl(beast::error_code& /*error*/) override { exchange_->end_input(); }
  void on_response_impl(int, Text, int, beast::error_code&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&, beast::error_code&) override {}
  void on_chunk_header_impl(uint64_t, Text, beast::error_code&) override {}

  Exchange* const exchange_;
  RequestHead head_;
  std::string lines_;  // of the head, which Beast has yet to parse
  size_t head_bytes_ = 0;
  char last_ = 0;
  bool is_line_empty_ = false;
};

class Http1 final : public Protocol, private Responder {
 public:
  explicit Http1(Client* client) : client_(client), output_(client) {}
  ~Http1() override { hold_input(false); }

  void received(std::string_view bytes) override {
    if (is_closing_) return;
    input_ += bytes;
    parse();
  }

  bool flush() override {
    write_output();
    if (request_ && request_->has_ended && request_->parser.is_done() && output_.size() == 0 &&
        !client_->is_congested()) {
      is_closing_ = is_closing_ || is_draining_ || request_->is_last;
      request_.reset();
      parse();
    }
    if (was_blocked_ && !has_backlog()) {
      was_blocked_ = false;
      if (request_) request_->exchange.writable();
    }
    return output_.size() != 0 || (!is_closing_ && (request_ || !is_draining_));
  }

  void tick() override {
    output_.check_progress(kSlowClientBytes);
    if (was_blocked_) client_->wake();
    if (request_) request_->exchange.tick();
  }
  void drain() override {
    is_draining_ = true;
    if (request_) request_->exchange.drain();
  }
  bool input_ended() override {
    is_draining_ = true;
    return request_ && request_->parser.is_done() && !request_->exchange.is_long_lived();
  }
  bool is_idle() const override { return !request_ || !request_->parser.is_done(); }

 private:
  struct Request {
    Request(Client* client, Responder* responder) : exchange(client, responder) {}

    Exchange exchange;
    RequestParser parser{&exchange};
    unsigned status = 0;
    bool is_stream = false;
    bool is_last = false;  // of the connection
    bool has_ended = false;
    std::string body;  // unless it is a stream
  };

  void parse() {
    size_t used = 0;
    while (!is_closing_ && used < input_.size() && !(request_ && request_->parser.is_done())) {
      if (!request_) {
        // Some clients send an empty line after a body.
        used = std::min(input_.size(), input_.find_first_not_of("\r\n", used));
        if (used == input_.size()) break;
        request_.emplace(client_, static_cast<Responder*>(this));
      }
      if (request_->parser.needs_more_than(input_.size() - used)) break;
      beast::error_code error;
      used += request_->parser.parse(std::string_view(input_).substr(used), error);
      if (request_->parser.is_header_done() &&
          std::exchange(request_->parser.expects_continue, false) && !request_->has_ended)
        queue("HTTP/1.1 100 Continue\r\n\r\n");
      // A chunk's header has no limit of its own.
      if (error == beast::http::error::need_more && input_.size() - used <= kMaxHeaderBytes) break;
      if (error) refuse();
    }
    input_.erase(0, used);
    if (used != 0) input_.shrink_to_fit();
    // Its head may have been incomplete when the drain began.
    if (is_draining_ && request_) request_->exchange.drain();
    // A client that sends far ahead waits; otherwise the socket is read, to notice its end.
    hold_input(input_.size() > kMaxHeaderBytes);
  }

  void refuse() {
    is_closing_ = true;
    if (request_->status == 0)
      queue(head_of(request_->parser.refusal_status) + "Content-Length: 0\r\n\r\n");
    client_->wake();
  }

  void hold_input(bool holds) {
    if (std::exchange(holds_input_, holds) == holds) return;
    holds ? client_->hold_input() : client_->release_input();
  }

  // It also decides whether the connection ends after the response.
  std::string head_of(unsigned status) {
    const RequestParser& parser = request_->parser;
    // A client that is refused before its body may send it or not.
    request_->is_last = is_closing_ || is_draining_ || !parser.keep_alive() ||
                        parser.expects_continue || (request_->is_stream && !is_chunked());
    const auto reason = beast::http::obsolete_reason(beast::http::int_to_status(status));
    return "HTTP/1.1 " + std::to_string(status) + " " + std::string(reason.data(), reason.size()) +
           "\r\nContent-Type: " + content_type + "\r\n" +
           (status == 405 ? std::string("Allow: ") + kPageMethods + "\r\n" : "") +
           (request_->is_last  ? "Connection: close\r\n"
            : parser.is_http10 ? "Connection: keep-alive\r\n"
                               : "");
  }

  void begin(unsigned http_status, bool is_stream) override {
    request_->status = http_status;
    request_->is_stream = is_stream;
    if (!is_stream) return;
    queue(head_of(http_status) + (is_chunked() ? "Transfer-Encoding: chunked\r\n\r\n" : "\r\n"));
  }

  void write(std::string bytes) override {
    if (!request_->is_stream) {
      request_->body.empty() ? request_->body = std::move(bytes) : request_->body += bytes;
      return;
    }
    if (!bytes.empty()) queue(chunk_head(bytes.size()) + bytes + chunk_tail());
  }

  void write(std::string before, SharedBytes shared, std::string after) override {
    queue(chunk_head(before.size() + shared->size() + after.size()) + before);
    output_.push(std::move(shared));
    queue(after + chunk_tail());
  }

  void end(const RpcStatus& status) override {
    if (!request_->is_stream) {
      queue(head_of(request_->status) + "Content-Length: " + std::to_string(request_->body.size()) +
            "\r\n\r\n");
      std::string body = std::exchange(request_->body, {});
      if (!request_->parser.is_head()) queue(std::move(body));
    } else {
      queue(is_chunked() && status.ok() ? "0\r\n\r\n" : "");
      request_->is_last = request_->is_last || !status.ok();
    }
    request_->has_ended = true;
  }

  std::string chunk_head(size_t size) const {
    if (!is_chunked()) return "";
    std::array<char, 16> digits{};
    char* end = std::to_chars(digits.begin(), digits.end(), size, 16).ptr;
    return std::string(digits.begin(), end) + "\r\n";
  }
  const char* chunk_tail() const { return is_chunked() ? "\r\n" : ""; }

  void queue(std::string bytes) {
    output_.push(std::move(bytes));
    client_->wake();
  }

  void write_output() {
    uint64_t window = client_->write_window();
    while (output_.size() != 0 && window != 0 && !client_->is_congested()) {
      const std::string_view part = output_.front().substr(0, std::min(window, kWriteBytes));
      client_->write(part);
      window -= part.size();
      output_.pop(part.size());
    }
    client_->set_throttled(output_.size() != 0 && window == 0);
  }

  // The socket's bytes count too, so memory that is freed elsewhere can end it; see tick().
  bool has_backlog() const {
    const uint64_t bytes = output_.size() + client_->stream()->unsent_bytes();
    return client_->is_congested() || output_.size() >= OutputQueue::kBacklogBytes ||
           (bytes >= OutputQueue::kSmallBacklogBytes && client_->memory()->has_space() == 0);
  }
  bool is_blocked() const override {
    const bool is_blocked = has_backlog();
    was_blocked_ = was_blocked_ || is_blocked;
    return is_blocked;
  }
  bool is_chunked() const { return !request_->parser.is_http10; }

  Client* const client_;
  OutputQueue output_;
  std::string input_;  // not parsed yet
  std::optional<Request> request_;
  bool holds_input_ = false;
  mutable bool was_blocked_ = false;  // the exchange waits for writable()
  bool is_draining_ = false;
  bool is_closing_ = false;
};

}  // namespace

std::unique_ptr<Protocol> make_http1(Client* client) {
  return std::make_unique<Http1>(client);
}

}  // namespace grey::etcd
