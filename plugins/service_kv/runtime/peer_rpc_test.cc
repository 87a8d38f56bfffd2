#include "runtime/peer_rpc.h"

#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

// Calls from the first of two linked nodes. The service of the second does not know the request,
// so only the replies that a test injects arrive.
struct PeerRpcTest : ServiceTest {
  void SetUp() override {
    make(2);
    rpc = std::make_unique<PeerRpc>(servers[0]->node.host.get());
  }
  void TearDown() override {
    rpc->stop();
    rpc.reset();
    ServiceTest::TearDown();
  }

  PeerRpc::Call call(uint32_t node) {
    return rpc->call({node, MessageType::verb_reply, world.now_ns + 1'000'000'000,
                      [this](uint64_t id) { return rpc_head(MessageType::refill, last_id = id); },
                      [this](ByteView bytes) {
                        events.emplace_back(text_of(bytes).substr(kRpcHeadBytes));
                        return true;
                      },
                      [this](RpcFailure failure) {
                        events.emplace_back(failure == RpcFailure::timed_out ? "timeout" : "lost");
                      }});
  }
  bool reply(uint32_t from, const std::string& body, MessageType type = MessageType::verb_reply) {
    return rpc->on_message({from, nullptr, view_of(rpc_head(type, last_id) + body)});
  }

  std::unique_ptr<PeerRpc> rpc;
  uint64_t last_id = 0;
  std::vector<std::string> events;
};

TEST_F(PeerRpcTest, OnlyTheFirstReplyOfTheCalledNodeCounts) {
  const PeerRpc::Call pending = call(2);
  EXPECT_TRUE(reply(3, "impostor"));
  EXPECT_FALSE(reply(2, "other type", MessageType::report_reply));
  EXPECT_TRUE(reply(2, "first"));
  EXPECT_TRUE(reply(2, "second"));
  world.run_for(2000);
  EXPECT_EQ(events, std::vector<std::string>{"first"});
}

TEST_F(PeerRpcTest, ACallEndsAtItsDeadline) {
  const PeerRpc::Call pending = call(2);
  world.run_for(900);
  EXPECT_TRUE(events.empty());
  world.run_for(200);
  reply(2, "late");
  EXPECT_EQ(events, std::vector<std::string>{"timeout"});
}

TEST_F(PeerRpcTest, ACallEndsWithItsLink) {
  const PeerRpc::Call pending = call(2);
  servers[1]->kill();
  world.run_for(2000);
  EXPECT_EQ(events, std::vector<std::string>{"lost"});
  EXPECT_FALSE(call(2)) << "it cannot be sent";
}

TEST_F(PeerRpcTest, ACancelledCallReportsNothing) {
  EXPECT_TRUE(call(2));
  reply(2, "unwanted");
  world.run_for(2000);
  EXPECT_TRUE(events.empty());
}

}  // namespace
}  // namespace grey::kv
