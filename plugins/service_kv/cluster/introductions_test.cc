#include <gtest/gtest.h>

#include <vector>

#include "cluster/genesis_message.h"
#include "cluster/genesis_store.h"
#include "runtime/peer_rpc.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

class IntroductionsTest : public ServiceTest {
 protected:
  // Node 1 tells node 3 the id of its replica of the control group, as often as a node would ask.
  void assign_control_replica(uint64_t replica_id) {
    Host* sender = servers[0]->node.host.get();
    GenesisMessage message;
    message.type = MessageType::members_reply;
    ASSERT_TRUE(load_genesis_record(sender->files(), &message.record).ok());
    message.record.admission = {3, replica_id};
    const std::vector<uint8_t> bytes = encode_genesis_message(message);
    for (int reply = 0; reply < 3; ++reply) {
      post(sender->loop(0), [&] { send_to_peer(sender, 3, {bytes.data(), bytes.size()}); });
      world.run_for(1000);
    }
  }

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

}  // namespace
}  // namespace grey::kv
