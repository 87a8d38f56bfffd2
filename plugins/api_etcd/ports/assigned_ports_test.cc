#include "ports/assigned_ports.h"

#include <gtest/gtest.h>

#include <span>

#include "grey/testkit/fake_host.h"
#include "testing/manual_host.h"

namespace grey::etcd {
namespace {

// Its clock is manual, and it has a log and a network in memory.
struct PortsHost final : testkit::Service<Host> {
  uint32_t loop_count() noexcept override { return 1; }
  Loop* loop(uint32_t /*index*/) noexcept override { return &manual_loop; }
  Object* interface_of(const char* id) noexcept override { return fake.interface_of(id); }
  Log* log() noexcept override { return fake.log(); }
  Net* net() noexcept override { return fake.net(); }

  void identity(Identity* /*out*/) noexcept override {}
  Workers* workers() noexcept override { return nullptr; }
  Clock* clock() noexcept override { return nullptr; }
  Random* random() noexcept override { return nullptr; }
  ConfigView* config() noexcept override { return nullptr; }
  Files* files() noexcept override { return nullptr; }
  Peers* peers() noexcept override { return nullptr; }
  Meter* meter() noexcept override { return nullptr; }
  MetricsHub* metrics_hub() noexcept override { return nullptr; }
  Status join_cluster(const uint8_t*, uint32_t) noexcept override { return ok_status(); }
  Status raise_level(uint32_t /*level*/) noexcept override { return ok_status(); }
  const char* plugins_json() noexcept override { return ""; }
  void request_shutdown(const char* /*reason*/) noexcept override {}

  ManualLoop manual_loop;
  testkit::FakeHost fake;
};

struct PortService final : testkit::Service<KvKeyspacePorts> {
  void set_observer(KvKeyspacePortObserver* given) noexcept override { observer = given; }
  void report(const KvKeyspaceListener* listeners, uint32_t count) noexcept override {
    reported.clear();
    for (const KvKeyspaceListener& each : std::span(listeners, count)) {
      if (each.is_configured != 0) continue;
      reported += std::string(each.keyspace) + "=" + each.address + (*each.error ? "! " : " ");
    }
  }
  KvKeyspacePortObserver* observer = nullptr;
  std::string reported;
};

struct AssignedPortsTest : ::testing::Test {
  void TearDown() override {
    for (Server* server : ports.freeze()) server->stop(completion([](Status) {}));
    pass_ms(1);
    EXPECT_EQ(service.observer, nullptr);
  }
  void pass_ms(uint64_t ms) {
    for (uint64_t ns = ms * 1'000'000; host.manual_loop.run_once(ns);) ns = 1;
  }
  void assign(const std::vector<KvKeyspacePort>& given) {
    service.observer->ports_changed(given.data(), static_cast<uint32_t>(given.size()));
    pass_ms(1);
  }
  std::unique_ptr<Server> make_server() {
    return std::make_unique<Server>(&host, [](Stream*) { return nullptr; });
  }
  bool is_free(const std::string& address) {
    return make_server()->listen("", address, nullptr).ok();
  }

  PortsHost host;
  PortService service;
  KeyspaceAddresses served;
  AssignedPorts ports{&host,
                      &service,
                      {{"default", "127.0.0.2:1"}, {"old", "127.0.0.2:2"}},
                      [this](const std::string&, const std::string&) { return make_server(); },
                      [this](const KeyspaceAddresses& addresses) { served = addresses; }};
};

TEST_F(AssignedPortsTest, APortMovesToAnotherKeyspaceInOneStep) {
  assign({{"b", 7, 0}});
  EXPECT_FALSE(is_free("127.0.0.2:7"));
  assign({{"a", 7, 0}, {"b", 8, 0}});
  EXPECT_EQ(service.reported, "a=127.0.0.2:7 b=127.0.0.2:8 ");
  EXPECT_EQ(served.at("a"), "127.0.0.2:7");
  assign({});
  EXPECT_TRUE(is_free("127.0.0.2:7") && is_free("127.0.0.2:8"));
  EXPECT_EQ(served.size(), 2U);
  for (int i = 0; i < 7; ++i) pass_ms(1000);
  EXPECT_TRUE(ports.freeze().empty());
}

TEST_F(AssignedPortsTest, APortInUseIsReportedAndTriedAgain) {
  std::unique_ptr<Server> other = make_server();
  ASSERT_TRUE(other->listen("", "127.0.0.2:7", nullptr).ok());
  assign({{"a", 7, 0}, {"b", 8, 0}});
  EXPECT_EQ(service.reported, "a=127.0.0.2:7! b=127.0.0.2:8 ");
  EXPECT_FALSE(served.contains("a"));
  other.reset();
  pass_ms(1000);
  EXPECT_EQ(service.reported, "a=127.0.0.2:7 b=127.0.0.2:8 ");
}

TEST_F(AssignedPortsTest, AConfiguredAddressStays) {
  assign({{"old", 2, 0}});
  EXPECT_EQ(service.reported, "");
  assign({{"old", 3, 0}});
  EXPECT_EQ(service.reported, "old=127.0.0.2:3 ");
  EXPECT_EQ(served.at("old"), "127.0.0.2:2");
}

}  // namespace
}  // namespace grey::etcd
