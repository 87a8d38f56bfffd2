#include <gtest/gtest.h>

#include "grey/glue/api_plugin.h"
#include "grey/testkit/fake_kv_access.h"
#include "grey/testkit/fake_load.h"
#include "grey/testkit/fake_server.h"

namespace grey::testkit {
namespace {

constexpr size_t kMaxBytes = 1 << 20;
constexpr size_t kLargeBytes = 100'000;

// Requests end with ';', except that '#' starts a put of kLargeBytes. The first byte is the
// command.
class TestProtocol final : public ApiSession {
 public:
  TestProtocol(Stream* client, ApiContext* shared) : ApiSession(client, shared, kMaxBytes) {}

  using ApiSession::respond;

  size_t searched_bytes = 0;

 private:
  static std::string encode(KvCode code) { return "!" + std::to_string(static_cast<int>(code)); }

  size_t request_size(std::string_view input, size_t searched) override {
    if (input[0] == '#') return kLargeBytes;
    searched_bytes += input.size() - searched;
    return input.find(';', searched) + 1;
  }
  void handle(std::string_view request) override {
    const std::string_view argument = request.substr(1, request.size() - 2);
    const auto done = [this](const KvResponse& result) {
      respond(result.code == KvCode::ok ? string_of(view_of(result.value)) : encode(result.code));
    };
    if (request[0] == 'g') return get(argument, done);
    if (request[0] == 'p' || request[0] == '#') return put("key", argument, done);
    if (request[0] == 'l') return;  // the test responds later
    if (request[0] == 'q') return respond_and_close("bye");
    const auto error = request[0] == 'a' ? login().authenticate(argument)
                                         : login().authorize(KvPermission::connect, "ping");
    respond(error ? encode(error->code) : "+");
  }
  std::string refusal(const ApiError& error) override { return encode(error.code); }
};

struct SummingInstrument final : Service<Instrument> {
  void add(double value) noexcept override { sum += value; }
  void set(double value) noexcept override { sum = value; }
  double sum = 0;
};

class ApiSessionTest : public ::testing::Test {
 protected:
  ApiSessionTest() {
    context_.metrics.connections = Ref<Instrument>::share(&connections_);
    context_.metrics.too_slow = Ref<Instrument>::share(&evictions_);
    session_ = server_.open(&stream_);
  }
  void TearDown() override {
    disconnect();
    EXPECT_EQ(connections_.sum, 0);
    EXPECT_EQ(account().claimed_bytes(), 0u);
    EXPECT_TRUE(node_.budgets.opened[0].is_released());
    for (const FakeKvCaller& each : node_.access.callers) EXPECT_TRUE(each.is_released());
  }
  void disconnect() {
    if (session_) std::exchange(session_, nullptr)->give_up();
    settle();
  }
  void settle() {
    for (int i = 0; i < 8; ++i) until([] { return true; });
  }
  bool until(const std::function<bool()>& done) { return host_.fake_loop().run_until(done); }
  std::string ask(const std::string& requests) {
    stream_.receive(requests);
    settle();
    return std::exchange(stream_.sent, "");
  }
  void pass_seconds(int count) {
    for (int i = 0; i < count && !stream_.aborted; ++i) {
      base().check_time(loop_.now_ns() + (skipped_ns_ += 1'000'000'000));
    }
  }
  void block_on_responses() {
    stream_.takes_all = false;
    node_.kv.value.assign(kLargeBytes, 'v');
    ask("ga;gb;");
  }
  void enforce() {
    node_.access.rules = {
        KvAccessMode::enforced, {{"secret", "app"}}, {{"token:app", {KvPermission::read_key}}}};
  }
  ServerSession& base() { return *session_; }
  FakeMemoryAccount& account() { return node_.budgets.opened[0].account; }
  FakeKvCaller& caller() { return node_.access.callers.back(); }

  FakeHost host_;
  FakeKvNode node_{&host_};
  SummingInstrument connections_, evictions_;
  ApiContext context_{&host_, "test"};
  LoopWithLoad loop_{host_.loop(0)};
  FakeStream stream_{&loop_};
  FakeServer<TestProtocol> server_{
      &host_, [this](Stream* stream) { return std::make_shared<TestProtocol>(stream, &context_); }};
  std::shared_ptr<TestProtocol> session_;
  uint64_t skipped_ns_ = 0;
};

TEST_F(ApiSessionTest, RespondsInOrderAndRecordsMetrics) {
  EXPECT_EQ(ask("ga;x;gb;g"), "bytes+bytes");
  EXPECT_EQ(ask("c;"), "bytes");
  EXPECT_EQ(node_.kv.keys, (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(node_.kv.most_under_way, 1u);
  EXPECT_EQ(node_.latency.latencies_ns.size(), 4u);
  EXPECT_EQ(connections_.sum, 1);
  EXPECT_EQ(account().load.bytes, 0u);
}

TEST_F(ApiSessionTest, APipelineYieldsTheLoopAndPausesReading) {
  std::string pipeline;
  for (int i = 0; i < 10'000; ++i) pipeline += "x;";
  stream_.receive(pipeline);
  EXPECT_EQ(stream_.sent.size(), ApiSession::kRequestsPerIteration);
  EXPECT_TRUE(stream_.paused);
  EXPECT_GE(account().load.bytes, pipeline.size());
  EXPECT_TRUE(until([&] { return stream_.sent.size() == 10'000; }));
  EXPECT_FALSE(stream_.paused);
}

TEST_F(ApiSessionTest, ABusyLoopRunsOneRequestPerIteration) {
  loop_.load.has_time = false;
  stream_.receive("x;x;x;");
  EXPECT_EQ(stream_.sent, "+");
  EXPECT_TRUE(until([&] { return stream_.sent == "+++"; }));
}

TEST_F(ApiSessionTest, ReservesAheadOfAGrowingRequestAndSearchesItOnce) {
  constexpr size_t kPiece = 64 << 10;
  for (size_t size = kPiece; size < kMaxBytes; size += kPiece) {
    ask(std::string(kPiece, 'p'));
    EXPECT_GE(account().claimed_bytes(), 3 * (size + kPiece));
    EXPECT_EQ(session_->searched_bytes, size);
  }
  EXPECT_EQ(ask(std::string(kPiece - 1, 'p') + ";"), "bytes");
  EXPECT_EQ(account().claimed_bytes() + account().load.bytes, 0u);
}

TEST_F(ApiSessionTest, RefusesAnOversizedRequest) {
  EXPECT_EQ(ask(std::string(kMaxBytes, 'p')), "!4");
  EXPECT_TRUE(stream_.closed);
  EXPECT_EQ(account().load.bytes, 0u);
}

TEST_F(ApiSessionTest, ReadsALargeRequestOnlyWithItsMemory) {
  account().state = {.is_full = true, .starves_others = true};
  EXPECT_EQ(ask("ga;#"), "bytes");
  pass_seconds(5);
  EXPECT_TRUE(stream_.paused && !stream_.aborted);
  ASSERT_TRUE(account().end_wait(true));
  EXPECT_FALSE(stream_.paused);
  EXPECT_EQ(account().claimed_bytes(), 3 * kLargeBytes);
  EXPECT_EQ(ask(std::string(kLargeBytes - 1, 'v') + "#"), "bytes");
  ASSERT_TRUE(account().end_wait(false));
  EXPECT_EQ(stream_.sent, "!5");
  EXPECT_TRUE(stream_.closed);
}

TEST_F(ApiSessionTest, DisconnectingCancelsAWait) {
  account().state.is_full = true;
  ask("#");
  session_->give_up();
  EXPECT_FALSE(account().end_wait(true));
}

TEST_F(ApiSessionTest, ARequestInFlightKeepsItsReservationAfterADisconnect) {
  node_.kv.hold = true;
  ask(std::string(kLargeBytes, '#'));
  EXPECT_FALSE(base().can_be_spared(loop_.now_ns() + 2 * ServerSession::kIdleNs));
  disconnect();
  EXPECT_EQ(account().claimed_bytes(), 3 * kLargeBytes);
  node_.kv.held.front()();
  EXPECT_EQ(stream_.sent, "");
}

TEST_F(ApiSessionTest, UnreadResponsesAreChargedAndStopThePipeline) {
  block_on_responses();
  EXPECT_EQ(node_.kv.keys.size(), 1u);
  EXPECT_GE(account().load.bytes, kLargeBytes);
  EXPECT_EQ(account().load.is_blocked, 1u);
  stream_.take();
  EXPECT_TRUE(until([&] { return stream_.unsent != 0; }));
  stream_.take();
  EXPECT_TRUE(until([&] { return account().load.bytes == 0; }));
}

TEST_F(ApiSessionTest, DropsAResponseToAClientThatHasGone) {
  ask("l;");
  stream_.break_off();
  session_->respond("late");
  EXPECT_EQ(stream_.sent, "");
}

TEST_F(ApiSessionTest, APartlySentResponseIsChargedWhole) {
  stream_.takes_all = false;
  node_.kv.value.assign(kLargeBytes, 'v');
  ask("ga;");
  stream_.unsent = 1;
  pass_seconds(1);
  EXPECT_GE(account().load.bytes, kLargeBytes);
  stream_.take();
  EXPECT_TRUE(until([&] { return account().load.bytes == 0; }));
}

TEST_F(ApiSessionTest, EvictsAStalledReaderOnlyWhenOthersStarve) {
  block_on_responses();
  pass_seconds(10);
  EXPECT_FALSE(stream_.aborted);
  account().state.starves_others = true;
  pass_seconds(1);
  EXPECT_TRUE(stream_.aborted);
  EXPECT_EQ(evictions_.sum, 1);
}

TEST_F(ApiSessionTest, EvictsATricklingWriterButNotAFastOne) {
  account().state.starves_others = true;
  for (int i = 0; i < 5; ++i) {
    ask(std::string(kMaxBytes - 2, 'p') + ";p");
    pass_seconds(1);
  }
  for (int i = 0; i < 3; ++i) {
    ASSERT_FALSE(stream_.aborted);
    ask("p");
    pass_seconds(1);
  }
  EXPECT_TRUE(stream_.aborted);
}

TEST_F(ApiSessionTest, AStalledReaderDoesNotDelayShutdown) {
  block_on_responses();
  base().drain();
  pass_seconds(3);
  EXPECT_TRUE(stream_.aborted);
}

TEST_F(ApiSessionTest, ALongPipelineDoesNotDelayShutdown) {
  node_.kv.hold = true;
  ask("ga;gb;gc;");
  base().drain();
  std::exchange(node_.kv.held, {}).front()();
  pass_seconds(2);
  EXPECT_FALSE(stream_.closed);
  std::exchange(node_.kv.held, {}).front()();
  EXPECT_EQ(stream_.sent, "bytesbytes");
  EXPECT_TRUE(stream_.closed && node_.kv.held.empty());
}

TEST_F(ApiSessionTest, AWaitForMemoryDoesNotDelayShutdown) {
  account().state.is_full = true;
  ask("#");
  base().drain();
  pass_seconds(2);
  EXPECT_TRUE(stream_.closed && account().claims.empty());
}

TEST_F(ApiSessionTest, AHalfClosedClientGetsItsResponses) {
  stream_.receive("ga;gb;g");
  EXPECT_TRUE(stream_.end());
  EXPECT_EQ(account().load.is_half_closed, 1u);
  EXPECT_TRUE(until([&] { return stream_.closed; }));
  EXPECT_EQ(stream_.sent, "bytesbytes");
}

TEST_F(ApiSessionTest, ClosingDiscardsLaterRequests) {
  EXPECT_EQ(ask("q;ga;"), "bye");
  EXPECT_TRUE(stream_.closed && node_.kv.keys.empty());
}

TEST_F(ApiSessionTest, OnlyAValidTokenChangesTheIdentity) {
  EXPECT_EQ(ask("awrong;"), "!14");
  enforce();
  EXPECT_EQ(ask("ga;x;asecret;ga;pa;"), "!14!14+bytes!15");
  EXPECT_EQ(caller().admission.account, &node_.budgets.opened[0]);
  EXPECT_EQ(caller().remote_address, stream_.remote_address());
  EXPECT_EQ(ask("awrong;a;ga;"), "!14!14bytes");
  node_.access.rules.tokens.clear();
  EXPECT_EQ(ask("ga;"), "!14");
}

TEST_F(ApiSessionTest, AnUnauthenticatedClientReservesNothing) {
  enforce();
  EXPECT_EQ(ask("#"), "!14");
  EXPECT_TRUE(stream_.closed && account().claims.empty());
}

TEST_F(ApiSessionTest, RateLimitsAndQuotasApply) {
  node_.access.rules.is_over_quota = true;
  caller().admission.allowed_requests = 2;
  EXPECT_EQ(ask("pa;x;x;ga;"), "!81+!5!5");
}

TEST_F(ApiSessionTest, ThePluginAppliesItsOptions) {
  FakeTransport transport;
  host_.interfaces[Transport::kInterfaceId] = &transport;
  const auto plugin = make_ref<ApiPluginOf<TestProtocol>>(&host_, "test");
  EXPECT_EQ(plugin->start(nullptr).code, StatusCode::invalid_argument);
  host_.settings = {{"address", "127.0.0.1:1"}, {"max_connections", "1"}, {"buffer_limit", "2MiB"}};
  ASSERT_TRUE(plugin->start(nullptr).ok());
  EXPECT_EQ(node_.budgets.contributed_bytes, 2u << 20);
  FakeStream first(&loop_), second(&loop_);
  for (FakeStream* each : {&first, &second}) transport.acceptor->on_accept(each);
  EXPECT_TRUE(!first.closed && second.closed);
  EXPECT_EQ(second.sent, "!5");
  bool stopped = false;
  plugin->stop(completion([&](Status) { stopped = true; }));
  EXPECT_TRUE(until([&] { return stopped; }));
}

}  // namespace
}  // namespace grey::testkit
