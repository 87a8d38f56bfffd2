#include <gtest/gtest.h>

#include <vector>

#include "cluster/genesis_message.h"
#include "cluster/genesis_store.h"
#include "runtime/peer_rpc.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

constexpr uint32_t kNewcomer = 4;
constexpr Uuid kLostInstance{0xEE};

class IntroductionsTest : public ServiceTest {
 protected:
  // Node 1 tells node 3 the id of its replica of the control group, as often as a node would ask.
  void assign_control_replica(uint64_t replica_id) {
    GenesisRecord record = first_record();
    record.admission = {3, replica_id};
    reply_with(record);
  }

  GenesisRecord first_record() {
    GenesisRecord record;
    EXPECT_TRUE(load_genesis_record(servers[0]->node.host->files(), &record).ok());
    return record;
  }

  void reply_with(const GenesisRecord& record) {
    Host* sender = servers[0]->node.host.get();
    GenesisMessage message;
    message.type = MessageType::members_reply;
    message.record = record;
    const std::vector<uint8_t> bytes = encode_genesis_message(message);
    for (int reply = 0; reply < 3; ++reply) {
      post(sender->loop(0), [&] { send_to_peer(sender, 3, {bytes.data(), bytes.size()}); });
      world.run_for(1000);
    }
  }

  // Node 1 tells node 3 of a member that node 3's control state does not have.
  void introduce(const Uuid& instance) {
    GenesisRecord record = first_record();
    record.admission = {.number = 3, .control_replica = 3};
    record.members.push_back({.number = kNewcomer,
                              .node_id = "node-4",
                              .instance = instance,
                              .raft_address = "host-4:1",
                              .api_address = ""});
    reply_with(record);
  }

  Uuid expected_instance() { return servers[2]->node.host->test_peers.instances[kNewcomer]; }

  uint64_t control_replica() { return servers[2]->consensus->replica_of(kControlGroup, nullptr); }
};

// As after a restart between erasing a removed replica and opening its successor.
TEST_F(IntroductionsTest, AFounderWithoutControlStateOpensItsNewReplica) {
  decree.hold_commits = true;  // of the first control state
  make(3);
  ASSERT_EQ(control_replica(), 3U);
  assign_control_replica(9);
  EXPECT_EQ(control_replica(), 9U);
}

TEST_F(IntroductionsTest, ANodeWithControlStateKeepsItsReplica) {
  make(3);
  world.run_for(5000);
  assign_control_replica(9);
  EXPECT_EQ(control_replica(), 3U);
}

// A recovery can lose the admission of a member that a peer has already introduced.
TEST_F(IntroductionsTest, TheControlStateReplacesAnIntroducedDataDirectory) {
  make(3);
  world.run_for(5000);
  introduce(kLostInstance);
  ASSERT_EQ(expected_instance(), kLostInstance);

  servers.push_back(std::make_unique<Server>(&network, &decree, kNewcomer, servers[0]->node.peers));
  servers.back()->boot(1);
  JsonAnswer added;
  servers[0]->kv->act(servers[0]->loop(), "members/add", view_of(R"({"address":"host-4:1"})"),
                      world.now_ns + 5'000'000'000, &added);
  ASSERT_TRUE(world.run_until([&] { return added.calls != 0; }));
  ASSERT_EQ(added.status, 200U) << added.document;
  world.run_for(5000);
  EXPECT_EQ(expected_instance(), uuid_of(servers.back()->node.hello(0).instance_uuid));
}

TEST_F(IntroductionsTest, ALaterIntroductionReplacesAnIntroducedDataDirectory) {
  constexpr Uuid kNewInstance{0xAA};
  make(3);
  world.run_for(5000);
  introduce(kLostInstance);
  ASSERT_EQ(expected_instance(), kLostInstance);
  introduce(kNewInstance);
  EXPECT_EQ(expected_instance(), kNewInstance);
}

}  // namespace
}  // namespace grey::kv
