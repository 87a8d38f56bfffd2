#include "testing_clients.h"

namespace grey::http {
namespace {

class WatchBackpressure : public ClientsTest {
 protected:
  Client& start_stalled_watch() {
    Client& client = start_watch();
    client.stream.takes_all = false;
    return client;
  }

  const std::string large_ = std::string(kWatchBudgetBytes / 4, 'v');
};

TEST_F(WatchBackpressure, AStalledClientPausesItsWatchUntilItReads) {
  Client& client = start_stalled_watch();
  int accepted = 0;
  for (; accepted < 1000 && last_watch().put("a", std::string(1000, 'v')); ++accepted) turn();
  EXPECT_LT(accepted, 300);
  turn();
  EXPECT_EQ(last_watch().resumes, 0);
  EXPECT_LT(budget_.used(), 1000U) << "other requests would get 429";
  client.stream.take();
  EXPECT_TRUE(until([&] { return last_watch().resumes == 1; }));
  EXPECT_TRUE(last_watch().put("a", "1"));
}

TEST_F(WatchBackpressure, ALargeValueIsHeldOnceAndSentInWindows) {
  for (int i = 0; i < 100; ++i) {
    start_stalled_watch();
    EXPECT_TRUE(last_watch().put("a", large_)) << "with another serial";
    turn();
  }
  uint64_t unsent = 0;
  for (const Client& client : clients_) unsent += client.stream.aborted ? 0 : client.stream.unsent;
  EXPECT_LT(unsent, 2 * kWatchBudgetBytes);
  EXPECT_LT(memory_->used_bytes(), kWatchBudgetBytes + large_.size());

  Client& reader = clients_.back();
  EXPECT_TRUE(until([&] {
    reader.stream.take();
    return reader.stream.sent.ends_with("\n");
  }));
  EXPECT_TRUE(reader.has(R"("key":"a","value":")" + large_ + R"(","revision":"7"}],"token":"T"})"));
}

TEST_F(WatchBackpressure, TwoValuesOfOneKeyAndRevisionStayApart) {
  const Client& client = start_watch();
  const std::string other(large_.size(), 'w');
  last_watch().offer(
      {fake_event(KvEventType::put, "a", large_), fake_event(KvEventType::put, "a", other)});
  EXPECT_TRUE(until([&] { return client.stream.sent.ends_with("\"token\":\"T\"}\n"); }));
  EXPECT_TRUE(client.has("vvv\",") && client.has("www\","));
}

TEST_F(WatchBackpressure, AFullBudgetPassesSmallEventsAndDisconnectsStalledClients) {
  const Client& healthy = start_watch();
  FakeWatch& watch = last_watch();
  for (int i = 0; i < 4; ++i) start_stalled_watch();
  for (size_t i = 1; i <= 4; ++i) EXPECT_TRUE(watches_.all[i].put(std::to_string(i), large_));
  EXPECT_TRUE(watch.put("small", "1"));
  EXPECT_FALSE(watch.put("large", large_));
  EXPECT_TRUE(until([&] { return watch.resumes == 1; }));
  EXPECT_TRUE(healthy.has("small"));
  EXPECT_GE(std::count_if(clients_.begin(), clients_.end(),
                          [](const Client& client) { return client.stream.aborted; }),
            3);
  EXPECT_TRUE(watch.put("large", large_));
}

TEST_F(WatchBackpressure, WaitingWatchesResumeOnlyAsManyAsFit) {
  memory_->charge(0, kWatchBudgetBytes);
  for (int i = 0; i < 10; ++i) {
    start_watch();
    EXPECT_FALSE(last_watch().put("a", large_));
  }
  memory_->charge(kWatchBudgetBytes, 0);
  const auto resumed = [&] {
    return std::count_if(watches_.all.begin(), watches_.all.end(),
                         [](const FakeWatch& watch) { return watch.resumes != 0; });
  };
  const uint64_t all_polled_ns = host_.loop(0)->now_ns() + 300'000'000;
  EXPECT_TRUE(until([&] { return resumed() > 0 && host_.loop(0)->now_ns() > all_polled_ns; }));
  EXPECT_LE(resumed(), 3);
}

TEST_F(WatchBackpressure, AClientThatAcceptsNothingIsDisconnected) {
  context_.watch_write_timeout_ns = 1'000'000;
  const Client& client = start_stalled_watch();
  last_watch().put("a", large_);
  EXPECT_TRUE(until([&] { return client.stream.aborted; }));
  EXPECT_TRUE(last_watch().released);
}

// A half-close interrupts it as a drain does, but has no time limit that would hide a failure.
TEST_F(WatchBackpressure, AnInterruptedStreamDoesNotWaitForAStalledClient) {
  Client& client = start_stalled_watch();
  last_watch().put("a", "1");
  turn();
  client.stream.end();
  EXPECT_TRUE(until([&] { return client.stream.aborted; }));
}

}  // namespace
}  // namespace grey::http
