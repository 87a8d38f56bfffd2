// What clients send: the bytes of a connection up to its answers, and the texts that are parsed by
// themselves.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "batch_exchange.h"
#include "cursor.h"
#include "grey/common/text.h"
#include "grey/testkit/fake_kv.h"
#include "json_text.h"
#include "preconditions.h"
#include "target.h"
#include "testing_leases.h"
#include "testing_sessions.h"
#include "testing_watches.h"
#include "txn_exchange.h"

namespace {

using namespace grey::http;
using grey::testkit::FakeKv;
using grey::testkit::FakeStream;

// Low bytes stand for these, so that made-up inputs come as far as requests do. The first eight are
// the most frequent.
constexpr const char* kWords[] = {
    "GET /v1/kv/a HTTP/1.1\r\n",
    "PUT /v1/kv/a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n",
    "\r\n",
    "1\r\nx\r\n",
    "0\r\n",
    "If-None-Match: \"12\"\r\n",
    "\r\n\r\n",
    "\"12\", ",
    "POST /v1/batch HTTP/1.1\r\nContent-Length: 29\r\n\r\n{\"ops\":[{\"get\":{\"key\":\"a\"}}]}",
    "GET /v1/kv?prefix=%ff&cursor=a HTTP/1.1\r\n",
    "PUT /v1/kv/b HTTP/1.0\r\nContent-Length: 3\r\n",
    "Expect: 100-continue\r\n",
    "If-Match: ",
    "Connection: close\r\n",
    "Host: x\r\n",
    ";a=\"b\"",
    "DELETE /v1/kv?prefix=a HTTP/1.1\r\n",
    "GET /v1/kv?count_only=true HTTP/1.1\r\n",
    "GET /v1/kv?separator=%ff&limit=20 HTTP/1.1\r\n",
    "GET /v1/watch?prefix=%ff&initial=true HTTP/1.1\r\n",
    "Accept: text/event-stream",
    "Last-Event-ID: ",
    "POST /v1/leases?ttl=15s HTTP/1.1\r\n",
    "PUT /v1/kv/a?lease=0123456789abcdef0123456789abcdef HTTP/1.1\r\n",
};

void expect(bool holds) {
  if (!holds) std::abort();
}

// However they are cut, the bytes of a client make this side hold no more than it may, and every
// answer is UTF-8, as the values here are.
void serve(const std::string& bytes, size_t piece) {
  static grey::testkit::FakeHost host;
  static FakeKv kv;
  static RequestMetrics metrics(&host);
  ApiContext context;
  context.host = &host;
  context.kv = &kv;
  FakeWatches watches;
  FakeLeases leases;
  FakeLeaseTxns txns;
  const auto memory = std::make_shared<WatchMemory>(1 << 20);
  context.watches = &watches;
  context.leases = &leases;
  context.txns = &txns;
  context.watch_memory = {&memory, 1};
  SessionLimits limits;
  limits.parser = {.header_bytes = 1000, .body_bytes = 1000};
  limits.held_bytes = 50'000;
  grey::MemoryBudget budget(host.loop(0), 1 << 20);
  FakeStream stream(host.loop(0));
  TestingSessions sessions(&host, &context, &metrics, &limits, &budget);
  {
    const std::shared_ptr<Session> session = sessions.open(&stream);
    const auto turn = [] { (void)host.fake_loop().run_until([] { return true; }); };
    for (size_t at = 0; at < bytes.size() && !stream.closed; at += piece) {
      stream.receive(std::string_view(bytes).substr(at, piece));
      turn();
      expect(budget.used() < grey::kCopiesOfRequest * 100'000);
    }
    for (int i = 0; i < 8; ++i) turn();
    for (FakeWatch& watch : watches.all) {
      if (watch.released) continue;
      watch.watcher->opened();
      (void)watch.put(watch.key, bytes);
    }
    for (int i = 0; i < 8; ++i) turn();
    session->give_up();
  }
  (void)host.fake_loop().run_until([] { return true; });
  expect(budget.used() == 0);
  for (const FakeWatch& watch : watches.all) expect(watch.released);
  expect(grey::is_utf8(stream.sent));
  kv = FakeKv();
}

// What a connection's parser makes of its bytes: its requests and what was wrong in the end.
std::string requests_in(std::string_view bytes, size_t first_piece) {
  RequestParser parser({.header_bytes = 1000, .body_bytes = 1000});
  std::string seen;
  for (size_t piece = first_piece; !bytes.empty(); piece = bytes.size()) {
    uint64_t taken = 0;
    const auto outcome = parser.feed(grey::view_of(bytes.substr(0, piece)), &taken);
    if (outcome == RequestParser::Outcome::fault) {
      return seen + std::to_string(parser.fault().status);
    }
    bytes.remove_prefix(taken);
    if (outcome != RequestParser::Outcome::request) continue;
    const Request request = parser.take_request();
    seen += std::to_string(static_cast<int>(request.method)) + request.target + "\n" +
            request.host.value_or("none") + "\n" + request.authorization.value_or("none") + "\n" +
            request.accept.value_or("none") + "\n" + std::string(request.body.text()) + "\n" +
            (request.keep_alive ? "kept" : "closed") + (request.takes_chunks ? "1.1\n" : "1.0\n");
  }
  return seen;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  std::string bytes;
  for (size_t i = 1; i < size; ++i) {
    if (data[i] < std::size(kWords)) {
      bytes += kWords[data[i]];
    } else {
      bytes += static_cast<char>(data[i]);
    }
  }
  serve(bytes, 1 + data[0]);
  // The short way and Beast's grammar, to which a request is left whose first byte comes alone.
  expect(requests_in(bytes, bytes.size()) == requests_in(bytes, 1));

  const std::string text(reinterpret_cast<const char*>(data), size);
  (void)parse_target(text);
  (void)parse_lease_id(text);
  (void)decode_cursor("", text);
  (void)states_of_if_match(text);
  expect(grey::is_utf8(grey::to_utf8(text)));
  std::string error;
  bool too_many = false;
  expect(parse_batch({data, size}, &error, &too_many) || too_many || !error.empty());
  error.clear();
  expect(parse_txn({data, size}, &error, &too_many) || too_many || !error.empty());
  return 0;
}
