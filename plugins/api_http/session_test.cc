#include "session.h"

#include <gtest/gtest.h>

#include <deque>

#include "grey/testkit/fake_kv.h"
#include "testing_requests.h"
#include "testing_sessions.h"

namespace grey::http {
namespace {

using testkit::FakeKv;
using testkit::FakeStream;

constexpr uint64_t kMiB = 1 << 20;

class SessionTest : public testing::Test {
 protected:
  SessionTest() {
    context_.host = &host_;
    context_.kv = &kv_;
  }
  ~SessionTest() override {
    if (session_) session_->give_up();
    session_.reset();
    turn();
    EXPECT_EQ(budget_.used(), 0u);
  }
  void open() { session_ = sessions_.open(&stream_); }
  void turn() {
    for (int i = 0; i < 5; ++i) (void)host_.fake_loop().run_until([] { return true; });
  }
  bool until(const std::function<bool()>& done) { return host_.fake_loop().run_until(done); }

  testkit::FakeHost host_;
  FakeKv kv_;
  ApiContext context_;
  SessionLimits limits_;
  MemoryBudget budget_{host_.loop(0), 256 * kMiB};
  RequestMetrics metrics_{&host_};
  FakeStream stream_{host_.loop(0)};
  TestingSessions sessions_{&host_, &context_, &metrics_, &limits_, &budget_};
  std::shared_ptr<Session> session_;
};

// This service reserves nothing for its results, so they are refused when they arrive.
TEST_F(SessionTest, AClientThatTakesNothingHoldsNoMoreThanTheBudget) {
  budget_.set_limit(16 * kMiB);
  open();
  kv_.value = std::string(kMiB, 'v');
  stream_.takes_all = false;
  stream_.receive(pipelined_gets(128));
  turn();
  EXPECT_LE(budget_.used(), 18 * kMiB);
  EXPECT_LE(stream_.unsent, 4 * kMiB) << "answers wait with the session, not in the stream";
  EXPECT_TRUE(until([&] {
    stream_.take();
    return stream_.answers() + stream_.answers("HTTP/1.1 429") == 128;
  }));
  EXPECT_GE(stream_.answers(), 15U);
  // Each answer in its place.
  for (int i = 0; i < 128; ++i) EXPECT_EQ(kv_.keys[i], "k" + std::to_string(i));
}

TEST_F(SessionTest, AReadDoesNotStartBeforeAnEarlierRead) {
  open();
  kv_.hold = true;
  stream_.receive("DELETE /v1/kv/k0 HTTP/1.1\r\nHost: x\r\n\r\n" + pipelined_gets(2));
  turn();
  ASSERT_EQ(kv_.held.size(), 1U);
  kv_.hold = false;
  kv_.held.front()();
  EXPECT_TRUE(until([&] { return stream_.answers() == 2; }));
}

TEST_F(SessionTest, SmallPipelinedReadsRunAllAtOnceOnceTheirSizeIsKnown) {
  open();
  stream_.receive(pipelined_gets(64));
  EXPECT_TRUE(until([&] { return stream_.answers() == 64; }));
  kv_.requests.clear();
  kv_.hold = true;
  stream_.receive(pipelined_gets(100));
  turn();
  EXPECT_EQ(kv_.requests.size(), 100u);
  for (auto& answer : kv_.held) answer();
  EXPECT_TRUE(until([&] { return stream_.answers() == 164; }));
}

TEST_F(SessionTest, AClientThatHasEndedItsSideStillGetsItsAnswers) {
  open();
  kv_.hold = true;
  stream_.receive(pipelined_gets(2) + "GET /v1/kv/half HTTP/1.1\r\n");
  turn();
  EXPECT_TRUE(stream_.end());
  turn();
  EXPECT_FALSE(stream_.closed);
  EXPECT_EQ(stream_.sent, "");
  for (auto& answer : kv_.held) answer();
  EXPECT_TRUE(until([&] { return stream_.closed; }));
  EXPECT_EQ(stream_.answers(), 2u);
  EXPECT_EQ(stream_.answers("HTTP/1.1"), 2u) << "half a request gets no answer";
  EXPECT_EQ(stream_.answers("Connection: close"), 1u) << stream_.sent;
}

TEST_F(SessionTest, RequestsBehindAFullPipelineSurviveAHalfClose) {
  limits_.max_pipelined = 2;
  open();
  stream_.receive(pipelined_gets(9) + "GET /v1/kv/half HTTP/1.1\r\n");
  EXPECT_TRUE(stream_.end());
  EXPECT_TRUE(until([&] { return stream_.closed; }));
  EXPECT_EQ(stream_.answers(), 9U);
}

// What is posted runs before what is deferred.
TEST_F(SessionTest, AClientThatGoesInTheTurnOfItsRequestLeavesNothingToRunOn) {
  open();
  const std::weak_ptr<ServerSession> session = std::exchange(session_, nullptr);
  stream_.receive(pipelined_gets(1));
  stream_.break_off();
  bool there = false;
  post(host_.loop(0), [&] { there = !session.expired(); });
  turn();
  EXPECT_TRUE(there);
  EXPECT_TRUE(session.expired());
}

TEST_F(SessionTest, AClientThatEndsItsSideAndWaitsForNothingIsGone) {
  open();
  EXPECT_FALSE(stream_.end());
  stream_.receive(pipelined_gets(1));
  EXPECT_TRUE(until([&] { return stream_.answers() == 1; }));
  EXPECT_FALSE(stream_.end());
}

TEST_F(SessionTest, AClientThatEndsItsSideStillTakesWhatIsOnItsWay) {
  open();
  stream_.takes_all = false;
  stream_.receive(pipelined_gets(1));
  EXPECT_TRUE(until([&] { return stream_.answers() == 1; }));
  EXPECT_GT(stream_.unsent, 0u);
  EXPECT_TRUE(stream_.end());
  EXPECT_TRUE(until([&] { return stream_.closed; })) << "closing sends what is queued";
}

TEST_F(SessionTest, BodiesThatWaitForTheSameKeyStopTheReading) {
  open();
  kv_.hold = true;
  std::string text;
  for (int i = 0; i < 64; ++i) {
    text += "PUT /v1/kv/same HTTP/1.1\r\nHost: x\r\nContent-Length: 1048576\r\n\r\n";
    text.append(kMiB, static_cast<char>('a' + i % 26));
  }
  size_t sent = 0;
  const auto feed = [&] {
    while (!stream_.paused && sent < text.size()) {
      const auto piece = std::string_view(text).substr(sent, 64 << 10);
      stream_.receive(piece);
      sent += piece.size();
      turn();
    }
  };
  feed();
  EXPECT_EQ(kv_.requests.size(), 1u);
  EXPECT_GT(sent, limits_.held_bytes - kMiB);
  EXPECT_LE(sent, limits_.held_bytes + 2 * kMiB);
  EXPECT_LE(budget_.used(), kCopiesOfRequest * (limits_.held_bytes + 2 * kMiB));
  EXPECT_TRUE(until([&] {
    if (!kv_.held.empty()) {
      const auto answer = std::move(kv_.held.front());
      kv_.held.pop_front();
      answer();
    }
    feed();
    return stream_.answers() == 64;
  }));
  for (int i = 0; i < 64; ++i) EXPECT_EQ(kv_.values[i][0], 'a' + i % 26);
}

TEST_F(SessionTest, ALargeBodyIsNotReadUntilThereIsMemoryForIt) {
  open();
  const Ref<MemoryAccount> other = budget_.open_account();
  MemoryHold hold;
  hold.open(other.get());
  ASSERT_TRUE(hold.try_resize(257 * kMiB));
  stream_.receive("PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nsmall");
  EXPECT_TRUE(until([&] { return stream_.answers() == 1; }));
  stream_.receive("PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1048576\r\n\r\n");
  turn();
  EXPECT_TRUE(stream_.paused);
  hold.close();
  ASSERT_TRUE(until([&] { return !stream_.paused; }));
  EXPECT_GE(budget_.used(), kCopiesOfRequest * kMiB);
  stream_.receive(std::string(kMiB, 'b'));
  EXPECT_TRUE(until([&] { return stream_.answers() == 2; }));
  EXPECT_LT(budget_.used(), 10'000U);
}

TEST_F(SessionTest, ABodyIsRefusedWhenTooManyRequestsWait) {
  budget_.set_limit(kMiB);
  open();
  std::deque<MemoryHold> holds;
  for (const uint64_t bytes : {2 * kMiB, kMiB, kMiB}) {
    holds.emplace_back().open(budget_.open_account().get());
    if (!holds.back().try_resize(bytes)) holds.back().resize(bytes);
  }
  stream_.receive("PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1048576\r\n\r\n");
  EXPECT_TRUE(until([&] { return stream_.closed; }));
  EXPECT_EQ(stream_.answers("HTTP/1.1 429"), 1U);
  EXPECT_TRUE(kv_.requests.empty());
}

TEST_F(SessionTest, AHundredContinueComesBehindTheAnswersBeforeIt) {
  open();
  kv_.hold = true;
  stream_.receive(pipelined_gets(1) +
                  "PUT /v1/kv/b HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\n"
                  "Content-Length: 2\r\n\r\n");
  turn();
  EXPECT_EQ(stream_.sent, "");
  kv_.held.front()();
  turn();
  EXPECT_TRUE(stream_.sent.starts_with("HTTP/1.1 200"));
  EXPECT_TRUE(stream_.sent.ends_with("bytesHTTP/1.1 100 Continue\r\n\r\n")) << stream_.sent;
  kv_.hold = false;
  stream_.receive("ok");
  EXPECT_TRUE(until([&] { return stream_.answers() == 2; }));
  EXPECT_EQ(stream_.answers("HTTP/1.1 100"), 1u);
}

TEST_F(SessionTest, ARequestThatStaysHalfIsAnsweredInTime) {
  limits_.request_timeout_ns = 2'000'000'000;
  open();
  stream_.receive("GET /v1/kv/k HTTP/1.1\r\n");
  const uint64_t now_ns = host_.loop(0)->now_ns();
  session_->check_time(now_ns + 1'000'000'000);
  turn();
  EXPECT_EQ(stream_.sent, "");
  session_->check_time(now_ns + 2'100'000'000);
  EXPECT_TRUE(until([&] { return stream_.closed; }));
  EXPECT_TRUE(stream_.sent.starts_with("HTTP/1.1 408"));
  EXPECT_NE(stream_.sent.find("2000 ms"), std::string::npos) << stream_.sent;
}

TEST_F(SessionTest, AnEmptyLineBehindABodyBeginsNoRequest) {
  open();
  stream_.receive("PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi\r\n");
  EXPECT_TRUE(until([&] { return stream_.answers() == 1; }));
  session_->check_time(host_.loop(0)->now_ns() + 2 * limits_.request_timeout_ns);
  turn();
  EXPECT_EQ(stream_.answers("HTTP/1.1"), 1u) << stream_.sent;
  stream_.receive(pipelined_gets(1));
  EXPECT_TRUE(until([&] { return stream_.answers() == 2; }));
}

// Copied into the text of a turn's answers, it would leave that as large for the connection's life.
TEST_F(SessionTest, ALargeAnswerIsSentWithoutACopy) {
  open();
  kv_.value = std::string(kMiB, 'v');
  const std::string body = R"({"ops":[{"get":{"key":"a"}}]})";
  stream_.receive("POST /v1/batch HTTP/1.1\r\nHost: x\r\nContent-Length: " +
                  std::to_string(body.size()) + "\r\n\r\n" + body);
  EXPECT_TRUE(until([&] { return stream_.answers() == 1; }));
  EXPECT_EQ(stream_.buffers, 1u);
  EXPECT_GT(stream_.sent.size(), kMiB);
}

TEST_F(SessionTest, WhatWaitingRequestsHoldIsCountedThoughTheyHaveNoBodies) {
  open();
  kv_.hold = true;
  std::string text;
  for (int i = 0; i < 100; ++i) {
    text += "DELETE /v1/kv/same" + std::string(30'000, 'k') + " HTTP/1.1\r\nHost: x\r\n\r\n";
  }
  stream_.receive(text);
  turn();
  EXPECT_GE(budget_.used(), 3'000'000u);
  for (size_t answered = 0; answered < 100; ++answered) {
    ASSERT_TRUE(until([&] { return kv_.held.size() > answered; }));
    kv_.held[answered]();
  }
  EXPECT_TRUE(until([&] { return stream_.answers("HTTP/1.1 204") == 100; }));
  EXPECT_LT(budget_.used(), 10'000u);
}

TEST_F(SessionTest, TheTimeBehindAFullPipelineIsNotTheClients) {
  limits_.max_pipelined = 1;
  open();
  kv_.hold = true;
  stream_.receive("GET /v1/kv/a HTTP/1.1\r\nHost: x\r\n\r\nGET /v1/kv/" +
                  std::string(Session::kSmallRequestBytes, 'b') + " HTT");
  turn();
  EXPECT_TRUE(stream_.paused);
  session_->check_time(host_.loop(0)->now_ns() + 10 * limits_.request_timeout_ns);
  turn();
  EXPECT_EQ(stream_.sent, "");
  kv_.held.front()();
  turn();
  EXPECT_FALSE(stream_.paused);
  kv_.hold = false;
  stream_.receive("P/1.1\r\nHost: x\r\n\r\n");
  EXPECT_TRUE(until([&] { return stream_.answers() == 2; }));
}

constexpr uint64_t kMs = 1'000'000;

TEST_F(SessionTest, WhileTheNodeStopsTheNextRequestIsAnsweredAndIsTheLast) {
  open();
  const uint64_t now_ns = host_.loop(0)->now_ns();
  session_->drain();
  turn();
  session_->check_time(now_ns + 200 * kMs);
  EXPECT_FALSE(stream_.closed) << "a request may be on its way";
  stream_.receive(pipelined_gets(1));
  turn();
  EXPECT_EQ(stream_.answers(), 1u);
  EXPECT_NE(stream_.sent.find("Connection: close"), std::string::npos);
  EXPECT_TRUE(stream_.closed);
}

TEST_F(SessionTest, WhileTheNodeStopsEverythingReceivedIsAnswered) {
  limits_.max_pipelined = 2;
  open();
  stream_.receive(pipelined_gets(7));
  session_->drain();
  EXPECT_TRUE(until([&] { return stream_.closed; }));
  EXPECT_EQ(stream_.answers(), 7u);
  const size_t end = stream_.sent.find("Connection: close");
  EXPECT_GT(end, stream_.sent.rfind("HTTP/1.1 200")) << "only in the last answer";
  EXPECT_EQ(stream_.sent.find("Connection: close", end + 1), std::string::npos);
}

TEST_F(SessionTest, WhileTheNodeStopsAnIdleConnectionIsKeptForAMoment) {
  open();
  const uint64_t now_ns = host_.loop(0)->now_ns();
  session_->drain();
  session_->check_time(now_ns + 300 * kMs);
  EXPECT_TRUE(stream_.closed);
  EXPECT_TRUE(stream_.sent.empty());
}

TEST_F(SessionTest, WhileTheNodeStopsHalfARequestIsWaitedForNotForLong) {
  open();
  const uint64_t now_ns = host_.loop(0)->now_ns();
  stream_.receive("GET /v1/kv/k HTTP/1.1\r\n");
  session_->drain();
  session_->check_time(now_ns + 1000 * kMs);
  turn();
  EXPECT_FALSE(stream_.closed);
  session_->check_time(now_ns + 2100 * kMs);
  turn();
  EXPECT_EQ(stream_.answers("HTTP/1.1 503"), 1u);
  EXPECT_TRUE(stream_.closed);
}

// What is led here is handed over when all clients have gone.
TEST_F(SessionTest, WhileTheNodeStopsAClientThatTakesNothingIsWaitedForNotForLong) {
  open();
  stream_.takes_all = false;
  stream_.receive(pipelined_gets(1));
  turn();
  const uint64_t now_ns = host_.loop(0)->now_ns();
  session_->drain();
  session_->check_time(now_ns + 3000 * kMs);
  EXPECT_EQ(sessions_.count(), 1u);
  session_->check_time(now_ns + 4100 * kMs);
  EXPECT_EQ(sessions_.count(), 0u);
}

}  // namespace
}  // namespace grey::http
