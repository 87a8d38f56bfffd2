#include <gtest/gtest.h>

#include <thread>

#include "grey/testkit/fake_kv.h"
#include "session.h"
#include "testing_sessions.h"

namespace grey::http {
namespace {

// Gives the budget a loop that is always busy. Nothing in these tests makes the budget wait.
struct BusyLoop final : testkit::Service<Loop> {
  struct Load final : testkit::Service<LoopLoad> {
    uint64_t lag_ns() noexcept override { return 0; }
    uint32_t busy_percent() noexcept override { return 100; }
    uint32_t has_client_time() noexcept override { return 1; }
  } load;
  uint64_t time_ns = 1;

  Object* query(const char* /*id*/) noexcept override { return &load; }
  uint32_t index() noexcept override { return 0; }
  bool is_current() noexcept override { return true; }
  uint64_t now_ns() noexcept override { return time_ns; }
  void post(Task* /*task*/) noexcept override { ADD_FAILURE(); }
  void defer(TurnPhase /*phase*/, Task* /*task*/) noexcept override { ADD_FAILURE(); }
  Timer* make_timer(Task* /*task*/) noexcept override { return nullptr; }
};

// Returns the responses to three requests that all start late, beside other clients' pipelines.
std::string late_responses(int other_pipelines, std::vector<std::string>* read_keys) {
  testkit::FakeHost host;
  testkit::FakeKv kv;
  ApiContext context;
  context.host = &host;
  context.kv = &kv;
  const SessionLimits limits;
  BusyLoop loop;
  MemoryBudget budget(&loop, 64 << 20);
  std::vector<Ref<MemoryAccount>> others(other_pipelines);
  for (auto& other : others) (other = budget.open_account())->may_pipeline(1, nullptr);
  for (; loop.time_ns < 5'000'000'000; loop.time_ns += 100'000'000) others[0]->is_overloaded();
  RequestMetrics metrics(&host);
  testkit::FakeStream stream(host.loop(0));
  TestingSessions sessions(&host, &context, &metrics, &limits, &budget);
  const auto session = sessions.open(&stream);
  stream.receive(
      "GET /v1/kv/first?timeout=10ms HTTP/1.1\r\n\r\n"
      "GET /v1/kv/second?timeout=10ms HTTP/1.1\r\n\r\n"
      "GET /healthz HTTP/1.1\r\n\r\n");
  std::this_thread::sleep_for(std::chrono::milliseconds(5));
  EXPECT_TRUE(host.fake_loop().run_until([&] { return stream.answers("HTTP/1.1") == 3; }));
  session->give_up();
  for (int i = 0; i < 5; ++i) (void)host.fake_loop().run_until([] { return true; });
  read_keys->assign(kv.keys.begin(), kv.keys.end());
  return stream.sent;
}

TEST(SessionOverload, RefusesOnlyPipelinedDataRequests) {
  std::vector<std::string> keys;
  const std::string responses = late_responses(20, &keys);
  EXPECT_EQ(keys, std::vector<std::string>{"first"});
  EXPECT_NE(responses.find("Retry-After: 1"), std::string::npos);
  EXPECT_NE(responses.find("alive"), std::string::npos);
}

TEST(SessionOverload, AFewPipelinesMayWait) {
  std::vector<std::string> keys;
  late_responses(3, &keys);
  EXPECT_EQ(keys.size(), 2U);
}

}  // namespace
}  // namespace grey::http
