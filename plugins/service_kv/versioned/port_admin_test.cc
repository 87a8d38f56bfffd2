#include <gmock/gmock.h>

#include "testing/keyspace_fixture.h"
#include "versioned/listener_survey.h"

namespace grey::kv {
namespace {

struct SeenPorts final : KvKeyspacePortObserver {
  void ports_changed(const KvKeyspacePort* given, uint32_t count) noexcept override {
    ports.clear();
    for (const auto& each : std::span(given, count)) ports.emplace(each.keyspace, each.port);
  }
  KeyspacePorts ports;
};

struct PortAdminTest : KeyspaceFixture {
  JsonAnswer create(const std::string& name, const std::string& port) {
    return act("keyspaces/create", R"({"name":")" + name + R"(","port":)" + port + "}");
  }
  size_t keyspace_count() { return act("keyspaces/list").document["keyspaces"].as_array().size(); }
  // As a node other than the one that has taken the requests knows them.
  KeyspacePorts ports() {
    world.run_for(500);
    SeenPorts seen;
    const auto board = query_interface<KvKeyspacePorts>(servers[2]->kv.get());
    board->set_observer(&seen);
    board->set_observer(nullptr);
    return seen.ports;
  }
};

TEST_F(PortAdminTest, SetsChangesAndReleasesAPort) {
  start();
  EXPECT_EQ(create("a", "null").document["port"], nullptr);
  EXPECT_EQ(create("a", "7").document["changed"], true);
  EXPECT_EQ(create("a", "7").document["changed"], false);
  EXPECT_EQ(ports(), (KeyspacePorts{{"a", 7}}));
  EXPECT_EQ(create("a", "null").document["port"], 7);
  EXPECT_EQ(create("a", "8").document["previous_port"], 7);
  EXPECT_EQ(create("b", "7").status, 200U);
  EXPECT_EQ(act("keyspaces/delete", R"({"name":"a"})").document["done"], true);
  EXPECT_EQ(ports(), (KeyspacePorts{{"b", 7}}));
  EXPECT_EQ(act("keyspaces/delete", R"({"name":"a"})").status, 404U);
}

TEST_F(PortAdminTest, ARefusalCreatesNothing) {
  start();
  ASSERT_EQ(create("a", "7").status, 200U);
  EXPECT_EQ(create("b", "7").status, 409U);
  EXPECT_EQ(create("b", "1").status, 409U);  // that of the peers
  for (const char* port : {"0", "-7", "65536", "7.5", R"("9")", "true"}) {
    EXPECT_EQ(create("b", port).status, 400U) << port;
  }
  EXPECT_EQ(create("B", "9").status, 400U);
  EXPECT_EQ(keyspace_count(), 1U);
  EXPECT_EQ(ports(), (KeyspacePorts{{"a", 7}}));
}

TEST_F(PortAdminTest, OnlyOneOfTwoConcurrentRequestsGetsAPort) {
  start();
  std::array<JsonAnswer, 2> answers;
  for (size_t i = 0; i < answers.size(); ++i) {
    const std::string body = R"({"port":7,"name":"k)" + std::to_string(i) + "\"}";
    servers[i]->kv->act(servers[i]->loop(), "keyspaces/create", view_of(body),
                        world.now_ns + 5'000'000'000, &answers.at(i));
  }
  ASSERT_TRUE(world.run_until([&] { return answers[0].calls + answers[1].calls == 2; }));
  EXPECT_EQ((std::set{answers[0].status, answers[1].status}), (std::set{200U, 409U}));
  EXPECT_EQ(ports().size(), 1U);
}

TEST_F(PortAdminTest, NeedsItsFeatureLevel) {
  start(kKeyspacePortLevel - 1);
  EXPECT_EQ(create("a", "7").status, 501U);
  EXPECT_EQ(keyspace_count(), 0U);
  EXPECT_EQ(create("a", "null").status, 200U);
  EXPECT_EQ(act("keyspaces/delete", R"({"name":"a"})").status, 200U);
}

TEST(ListenerFact, SurvivesEncodingAndRefusesOtherShapes) {
  const auto decoded = decode_listeners(encode_listeners({{"k", "h:1", "in \"use\"", true}}));
  ASSERT_TRUE(decoded && decoded->size() == 1);
  const KeyspaceListener& one = decoded->front();
  EXPECT_EQ(std::tie(one.keyspace, one.address, one.error, one.is_configured),
            std::make_tuple("k", "h:1", "in \"use\"", true));
  for (const char* fact : {"", "[]", R"({"listeners":1})", R"({"listeners":[1]})"}) {
    EXPECT_FALSE(decode_listeners(fact)) << fact;
  }
}

}  // namespace
}  // namespace grey::kv
