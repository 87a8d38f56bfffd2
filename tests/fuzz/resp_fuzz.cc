// What Redis clients send.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "grey/common/memory_budget.h"
#include "grey/testkit/fake_kv.h"
#include "grey/testkit/fake_server.h"
#include "session.h"
#include "testing_service.h"
#include "words.h"

namespace {

using namespace grey::resp;
using grey::testkit::FakeKv;

// Low bytes stand for these, so that made-up inputs come as far as commands do.
constexpr const char* kWords[] = {
    "\r\n",
    "GET a\r\n",
    "*2\r\n$4\r\nINCR\r\n$1\r\na\r\n",
    "MULTI\r\n",
    "EXEC\r\n",
    "WATCH a b\r\n",
    "SET a b EX 5 NX\r\n",
    "$1\r\n",
    "*3\r\n",
    "SCAN 0 MATCH ",
    "[a-\\",
    "\"\\x4",
    "HELLO 3\r\n",
    "MGET a a b\r\n",
    "EXPIRE a -1 GT\r\n",
    "RESET\r\n",
    "SELECT 1\r\n",
    "SUBSCRIBE a\r\n",
    "PUBLISH a b\r\n",
    "COPY a b DB 2\r\n",
    "BITFIELD a ",
};

void expect(bool holds) {
  if (!holds) std::abort();
}

// However its bytes are cut, a client makes this side hold no more than it may.
std::string serve(const std::string& bytes, size_t piece) {
  static grey::testkit::FakeHost host;
  FakeKv kv;
  FakeTransactions txns;
  FakeNamespaces namespaces;
  Context context(&host, {&kv, &txns, &namespaces}, {});
  context.settings.most_bytes = context.settings.value_bytes = 50'000;
  context.settings.scripting = false;  // lua_fuzz covers scripts
  grey::MemoryBudget budget(host.loop(0), 1 << 20);
  grey::testkit::FakeStream stream(host.loop(0));
  grey::testkit::FakeServer<Session> server(&host, [&](grey::Stream* from) {
    return std::make_shared<Session>(&context, budget.open_account(), from);
  });
  const auto turn = [] { (void)host.fake_loop().run_until([] { return true; }); };
  std::shared_ptr<Session> session = server.open(&stream);
  for (size_t at = 0; at < bytes.size() && !stream.closed && !stream.aborted; at += piece) {
    stream.receive(std::string_view(bytes).substr(at, piece));
    turn();
    expect(budget.used() < grey::kCopiesOfRequest * 200'000);
  }
  for (int i = 0; i < 8; ++i) turn();
  session->give_up();
  session.reset();
  bool stopped = false;
  context.stop(grey::completion([&stopped](grey::Status) { stopped = true; }));
  expect(host.fake_loop().run_until([&stopped] {
    host.fake_loop().expire_timers();  // stopping waits for the delayed renewal of a used database
    return stopped;
  }));
  expect(budget.used() == 0);
  return stream.sent;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  std::string bytes;
  for (size_t i = 1; i < size; ++i) {
    bytes += data[i] < std::size(kWords) ? std::string(kWords[data[i]])
                                         : std::string(1, static_cast<char>(data[i]));
  }
  (void)serve(bytes, 1 + data[0]);
  const std::string_view text = std::string_view(reinterpret_cast<const char*>(data), size);
  (void)split_words(text);
  const std::string_view pattern = text.substr(0, std::min(size / 2, kMostPattern));
  const std::string_view subject = text.substr(pattern.size());
  const bool is_match = matches(pattern, subject);
  expect(Glob(pattern).matches(subject) == is_match);
  expect(!is_match || subject.starts_with(literal_prefix(pattern)));
  return 0;
}
