#include "visitor.h"

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <string>
#include <string_view>

#include "grey/glue/blocked_loop.h"

namespace grey::prometheus {
namespace {

namespace beast = boost::beast::http;

constexpr char kPlainText[] = "text/plain; charset=utf-8";
constexpr char kJson[] = "application/json";
constexpr char kMetricsText[] = "text/plain; version=0.0.4; charset=utf-8";

std::string head_of(const char* status, const char* type, uint64_t size) {
  return std::string("HTTP/1.1 ") + status + "\r\nContent-Type: " + type +
         "\r\nContent-Length: " + std::to_string(size) + "\r\nConnection: close\r\n\r\n";
}

}  // namespace

// Deletes itself when the service responds, which may be after the visitor has gone.
class Visitor::ReadinessQuery final : public KvDocumentDone {
 public:
  explicit ReadinessQuery(std::weak_ptr<ServerSession> visitor) : visitor_(std::move(visitor)) {}

  void done(uint32_t http_status, ByteView json) noexcept override {
    if (const auto visitor = visitor_.lock()) {
      static_cast<Visitor&>(*visitor).answer(
          http_status == 200 ? "200 OK" : "503 Service Unavailable", kJson,
          Buffer::copy_of(view_of(string_of(json) + "\n")));
    }
    delete this;
  }

 private:
  const std::weak_ptr<ServerSession> visitor_;
};

void Visitor::received(ByteView bytes) {
  if (asked_) return;
  const size_t checked = head_.size() - std::min<size_t>(head_.size(), 3);
  head_.append(text_of(bytes).substr(0, kMaxHeadBytes + 1 - head_.size()));
  const size_t end = head_.find("\r\n\r\n", checked);
  if (end != std::string::npos) {
    head_.resize(end + 4);
    asked_ = true;
    ask();
  } else if (head_.size() > kMaxHeadBytes) {
    asked_ = true;
    refuse("431 Request Header Fields Too Large");
  }
}

void Visitor::ask() {
  beast::request_parser<beast::empty_body> parser;
  boost::beast::error_code error;
  parser.put(boost::asio::buffer(head_), error);
  if (!parser.is_header_done()) return refuse("400 Bad Request");
  const beast::verb method = parser.get().method();
  const std::string_view target(parser.get().target().data(), parser.get().target().size());
  head_only_ = method == beast::verb::head;
  const std::string_view path = target.substr(0, target.find('?'));
  const bool known = path == "/metrics" || path == "/healthz" || (path == "/readyz" && kv_);
  if (!known) return refuse("404 Not Found");
  if (method != beast::verb::get && !head_only_) return refuse("405 Method Not Allowed");
  if (path == "/readyz") return ask_readiness(target.substr(path.size()));
  if (path == "/healthz") return report_liveness();
  source_->ask(loop(), [weak = weak_from_this()](const Buffer& text) {
    const auto self = weak.lock();
    if (self) static_cast<Visitor&>(*self).answer("200 OK", kMetricsText, text);
  });
}

void Visitor::report_liveness() {
  const auto blocked = find_blocked_loop(host_);
  if (blocked && !blocked->waits_for_disk) {
    return answer("503 Service Unavailable", kJson, Buffer::copy_of("{\"alive\":false}\n"));
  }
  answer("200 OK", kJson, Buffer::copy_of("{\"alive\":true}\n"));
}

void Visitor::ask_readiness(std::string_view query) {
  const bool of_node = query == "?scope=node";
  if (!of_node && query.size() > 1 && query != "?scope=cluster") return refuse("400 Bad Request");
  kv_->document(loop(), of_node ? "readyz/node" : "readyz", new ReadinessQuery(weak_from_this()));
}

void Visitor::refuse(const char* status) {
  constexpr char kHelp[] = "This port serves /metrics, /healthz, /readyz and /readyz?scope=node.\n";
  answer(status, kPlainText, Buffer::copy_of(view_of(kHelp)));
}

// What is not taken is bounded by its size.
void Visitor::answer(const char* status, const char* type, const Buffer& body) {
  if (!stream()) return;
  (void)write(head_of(status, type, body.size()));
  const BufferRef ref = body.ref();
  if (!head_only_) (void)stream()->write_buffer(&ref);
  since_ns_ = loop()->now_ns();
  answered_ = true;
  close();
}

void Visitor::check_time(uint64_t now_ns) {
  if (now_ns - since_ns_ >= (asked_ ? kTakeNs : kAskNs)) give_up();
}

std::shared_ptr<Visitor> admit(Server& house, size_t most, TextSource* source, KvService* kv,
                               Stream* stream, Host* host) {
  const auto there = house.sessions(stream->loop());
  if (there.size() >= most) {
    const auto leaves =
        std::max_element(there.begin(), there.end(), [](const auto& a, const auto& b) {
          return static_cast<Visitor&>(*a).dispensable() < static_cast<Visitor&>(*b).dispensable();
        });
    (*leaves)->give_up();
  }
  return std::make_shared<Visitor>(source, kv, stream, host);
}

}  // namespace grey::prometheus
