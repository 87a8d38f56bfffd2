#include "runtime/peer_rpc.h"

#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

// A second PeerRpc on the first of two linked nodes, which serves its own requests. Replies from
// the other node go to the service, so only those that a test injects arrive.
struct PeerRpcTest : ServiceTest {
  void SetUp() override {
    make(2);
    Host* host = servers[0]->node.host.get();
    scope = std::make_unique<Scope>(host->loop(0));
    rpc = std::make_unique<PeerRpc>(host);
    rpc->set_own_number(1);
    rpc->serve(MessageType::report_request, [this](PeerCaller from, ByteView /*body*/) {
      caller = from;
      return true;
    });
  }
  void TearDown() override {
    rpc->stop();
    scope->stop();
    ServiceTest::TearDown();
  }

  void call(uint32_t node) {
    scope->spawn(rpc->ask_peer(scope.get(), node, request, world.now_ns + 1'000'000'000, accept),
                 [this](RpcOutcome result) { outcome = result; });
    world.run_for(10);
  }
  bool reply(uint32_t from, const std::string& body, MessageType type = MessageType::report_reply) {
    return rpc->on_message({from, nullptr, view_of(rpc_head(type, caller.id) + body)});
  }

  const std::string request = rpc_head(MessageType::report_request);
  const PeerRpc::Accept accept = [this](uint32_t /*node*/, ByteView bytes) {
    replies += text_of(rpc_body(bytes));
    return replies != "malformed";
  };
  std::unique_ptr<Scope> scope;
  std::unique_ptr<PeerRpc> rpc;
  PeerCaller caller{};
  std::string replies;
  std::optional<RpcOutcome> outcome;
};

TEST_F(PeerRpcTest, OnlyTheFirstReplyOfTheCalledNodeCounts) {
  call(1);
  EXPECT_TRUE(reply(3, "impostor"));
  EXPECT_FALSE(reply(1, "other type", MessageType::verb_reply));
  EXPECT_TRUE(reply(1, "first"));
  EXPECT_TRUE(reply(1, "second"));
  EXPECT_EQ(replies, "first");
  EXPECT_EQ(outcome, RpcOutcome::replied);
}

TEST_F(PeerRpcTest, AMalformedReplyEndsTheCall) {
  call(1);
  EXPECT_FALSE(reply(1, "malformed"));
  EXPECT_EQ(outcome, RpcOutcome::link_lost);
}

TEST_F(PeerRpcTest, ACallEndsAtItsDeadline) {
  call(1);
  world.run_for(900);
  EXPECT_FALSE(outcome);
  world.run_for(200);
  reply(1, "late");
  EXPECT_EQ(replies, "");
  EXPECT_EQ(outcome, RpcOutcome::timed_out);
}

TEST_F(PeerRpcTest, ACallEndsWithItsLink) {
  call(2);
  servers[1]->kill();
  world.run_for(2000);
  EXPECT_EQ(outcome, RpcOutcome::link_lost);
  call(2);
  EXPECT_EQ(outcome, RpcOutcome::not_sent);
}

TEST_F(PeerRpcTest, ACallEndsWithItsScope) {
  call(1);
  scope->stop();
  reply(1, "unwanted");
  EXPECT_EQ(replies, "");
  EXPECT_EQ(outcome, RpcOutcome::stopped);
}

TEST_F(PeerRpcTest, ASilentMemberDelaysOnlyTheEndOfARound) {
  scope->spawn(
      rpc->ask_members(scope.get(), {2, 1}, request, world.now_ns + 1'000'000'000, accept));
  world.run_for(10);
  rpc->reply(caller, MessageType::report_reply, "own");
  world.run_for(10);
  EXPECT_EQ(replies, "own");
  EXPECT_FALSE(scope->idle());
  world.run_for(1100);
  EXPECT_TRUE(scope->idle());
}

}  // namespace
}  // namespace grey::kv
