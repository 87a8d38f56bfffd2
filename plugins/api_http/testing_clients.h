// A test fixture with any number of connections to fake services.
#ifndef GREY_PLUGINS_API_HTTP_TESTING_CLIENTS_H_
#define GREY_PLUGINS_API_HTTP_TESTING_CLIENTS_H_

#include <gtest/gtest.h>

#include <deque>

#include "grey/testkit/fake_kv.h"
#include "testing_leases.h"
#include "testing_sessions.h"
#include "testing_watches.h"

namespace grey::http {

class ClientsTest : public testing::Test {
 protected:
  struct Client {
    explicit Client(Loop* loop) : stream(loop) {}
    bool has(std::string_view text) const { return stream.sent.find(text) != std::string::npos; }
    std::string body() const { return stream.sent.substr(stream.sent.find("\r\n\r\n") + 4); }
    int status() const { return std::stoi(stream.sent.substr(std::size("HTTP/1.1"))); }

    testkit::FakeStream stream;
    std::shared_ptr<Session> session;
  };

  static constexpr uint64_t kWatchBudgetBytes = 4 << 20;

  ClientsTest() {
    context_.host = &host_;
    context_.kv = &kv_;
    context_.txns = &txns_;
    context_.watches = &watches_;
    context_.leases = &leases_;
    context_.watch_memory = {&memory_, 1};
  }
  ~ClientsTest() override {
    for (Client& client : clients_) std::exchange(client.session, nullptr)->give_up();
    turn();
    for (const FakeWatch& watch : watches_.all) EXPECT_TRUE(watch.released);
    EXPECT_EQ(memory_->used_bytes(), 0U);
    EXPECT_EQ(budget_.used(), 0U);
  }

  void turn() {
    for (int i = 0; i < 5; ++i) (void)until([] { return true; });
  }
  bool until(const std::function<bool()>& done) { return host_.fake_loop().run_until(done); }

  Client& connect(const std::string& bytes) {
    Client& client = clients_.emplace_back(host_.loop(0));
    client.session = sessions_.open(&client.stream);
    client.stream.receive(bytes);
    turn();
    return client;
  }
  // With HTTP/1.0, so that streams have no chunk framing.
  Client& send(const std::string& method_and_target, const std::string& fields = "",
               const std::string& body = "") {
    return connect(method_and_target + " HTTP/1.0\r\nContent-Length: " +
                   std::to_string(body.size()) + "\r\n" + fields + "\r\n" + body);
  }
  // Opens a watch, which is then last_watch().
  Client& start_watch(const std::string& query = "prefix=", const std::string& fields = "") {
    Client& client = send("GET /v1/watch?" + query, fields);
    last_watch().watcher->opened();
    turn();
    return client;
  }
  FakeWatch& last_watch() { return watches_.all.back(); }

  testkit::FakeHost host_;
  testkit::FakeKv kv_;
  FakeLeaseTxns txns_;
  FakeWatches watches_;
  FakeLeases leases_;
  std::shared_ptr<WatchMemory> memory_ = std::make_shared<WatchMemory>(kWatchBudgetBytes);
  ApiContext context_;
  SessionLimits limits_;
  MemoryBudget budget_{host_.loop(0), 256 << 20};
  RequestMetrics metrics_{&host_};
  std::deque<Client> clients_;
  TestingSessions sessions_{&host_, &context_, &metrics_, &limits_, &budget_};
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_TESTING_CLIENTS_H_
