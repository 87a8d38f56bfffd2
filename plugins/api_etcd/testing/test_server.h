// The plugin's real sessions and memory budget, between sockets in memory and a scripted service.
#ifndef GREY_PLUGINS_API_ETCD_TESTING_TEST_SERVER_H_
#define GREY_PLUGINS_API_ETCD_TESTING_TEST_SERVER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "calls/shared_events.h"
#include "endpoint.h"
#include "grey/common/memory_budget.h"
#include "grey/glue/server.h"
#include "testing/manual_host.h"
#include "testing/scripted_service.h"

namespace grey::etcd {

// The client's end of a connection. This base class discards what it reads.
class TestConnection {
 public:
  explicit TestConnection(Loop* loop) : socket(loop) { socket.takes_all = false; }
  virtual ~TestConnection() = default;

  void write(std::string_view bytes) { output_ += bytes; }
  // These three call the session at once. deliver() returns whether it had anything for it.
  bool deliver();
  void half_close();
  void disconnect();
  // Delivers and reads. Returns whether anything happened.
  bool transfer();
  bool is_connected() const { return !has_ended_ && !socket.aborted; }

  testkit::FakeStream socket;
  uint64_t readable_bytes = UINT64_MAX;  // it stops reading the socket after so many
  uint64_t piece_bytes = 64 << 10;       // of each delivery
  uint64_t most_unsent_bytes = 0;

 protected:
  virtual void produce() {}
  virtual void consume(std::string_view /*bytes*/) {}

 private:
  std::string output_;
  bool is_half_closed_ = false;
  bool has_ended_ = false;
};

class TestServer {
 public:
  explicit TestServer(uint64_t memory_bytes = 64 << 20, const Settings& settings = {});
  ~TestServer();

  template <typename Connection = TestConnection>
  Connection& connect() {
    auto* connection = new Connection(&loop());
    connections_.emplace_back(connection);
    host_.transport.acceptor->on_accept(&connection->socket);
    return *connection;
  }

  // Runs the loop, the connections and, unless it is held, the service until all are idle.
  void settle();
  // The same while time passes.
  void pass_ms(uint64_t ms);
  // Another client now holds this much of the budget.
  void occupy(uint64_t bytes, uint64_t retained_bytes = 0);
  // As when the node stops. It begins in the next iteration of the loop.
  void drain();
  // Disconnects all clients and responds to their requests. Returns what is still held, or "".
  std::string stop();

  ManualLoop& loop() { return host_.manual_loop; }
  Ref<MemoryAccount> open_account() { return memory_.budget.open_account(); }
  uint64_t used_bytes() const { return memory_.budget.used(); }

  ScriptedService service;
  bool holds_service = false;
  bool has_drained = false;

 private:
  struct Memory final : testkit::Service<ClientMemory> {
    Memory(Loop* loop, uint64_t bytes) : budget(loop, bytes) {}
    void contribute(uint64_t /*bytes*/) noexcept override {}
    MemoryAccount* open_account(Loop* /*loop*/) noexcept override {
      return budget.open_account().detach();
    }

    MemoryBudget budget;
  };

  ManualHost host_;
  Memory memory_;
  Ref<MemoryAccount> other_client_ = memory_.budget.open_account();
  SharedEvents shared_events_{&memory_, &loop()};
  Endpoint endpoint_;
  std::vector<std::unique_ptr<TestConnection>> connections_;
  Server server_;
  bool is_draining_ = false;
};

// What the process has allocated, whether or not a budget knows of it.
uint64_t heap_bytes();

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_TESTING_TEST_SERVER_H_
