// Pipelined writes to one key take effect in submission order.
#include <array>

#include "request/write_order.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct OrderTest : ServiceTest {
  void send(uint32_t server, size_t index, uint64_t ttl_ms = 0, const char* key = "key") {
    const std::string value = std::to_string(index);
    KvRequest request = request_for(KvOperation::put, key, value);
    request.ttl_ms = ttl_ms;
    request.deadline_ns = world.now_ns + 5'000'000'000;
    submit(server, request, &answers.at(index));
  }
  void expect_both_in_order() {
    ASSERT_TRUE(world.run_until([&] { return answers[0].calls != 0 && answers[1].calls != 0; }));
    EXPECT_EQ(answers[0].code, KvCode::ok) << answers[0].message;
    EXPECT_EQ(answers[1].code, KvCode::ok) << answers[1].message;
    EXPECT_LT(answers[0].revision, answers[1].revision);
    EXPECT_EQ(get(2, "key").value, "1");
  }
  void write_across_paused_leader(uint32_t successor) {
    make(3);
    network.frozen.insert("host-1:1");
    send(2, 0);
    world.run_for(100);
    decree.lead_all(9, successor);
    send(2, 1);
    send(2, 2, 0, "{key}other");
    world.run_for(100);
    EXPECT_EQ(answers[2].code, KvCode::ok) << "other keys of the shard do not wait";
    network.thaw();
    expect_both_in_order();
  }
  std::array<Answer, 3> answers;
};

TEST_F(OrderTest, HoldsWhenAnotherNodeReplacesAPausedLeader) {
  write_across_paused_leader(3);
}

TEST_F(OrderTest, HoldsWhenThisNodeReplacesAPausedLeader) {
  write_across_paused_leader(2);
}

TEST_F(OrderTest, TheFirstTtlOfAShardIsNeitherOvertakenNorRefused) {
  make(3);
  world.run_for(3000);
  send(2, 0, 60'000);
  send(2, 1);
  expect_both_in_order();
}

TEST_F(OrderTest, WritesToOneKeyShareARoundTrip) {
  make(3);
  decree.hold_commits = true;
  send(2, 0);
  send(2, 1);
  world.run_for(20);
  decree.release_commits();
  decree.hold_commits = true;
  world.run_for(20);
  EXPECT_EQ(answers[1].calls, 1);
  decree.release_commits();
  expect_both_in_order();
}

TEST(WriteOrderTest, ARefusedWriteIsRetriedOnlyIfNoLaterOneExecuted) {
  for (const KvCode later : {KvCode::ok, KvCode::unknown_outcome, KvCode::busy}) {
    WriteOrder order;
    std::array<Operation, 2> writes{Operation(OperationKind::put), Operation(OperationKind::put)};
    uint64_t sequence = 0;
    for (Operation& write : writes) {
      write.sequence = ++sequence;
      ASSERT_TRUE(order.add(&write));
      order.sent(write, 1);
    }
    order.attempt_ended(writes[0]);
    EXPECT_FALSE(order.may_send(writes[0], 1));
    order.attempt_ended(writes[1]);
    order.remove(writes[1], later);
    EXPECT_EQ(order.superseded(writes[0]), later != KvCode::busy);
  }
}

// A restarted node accepts requests before its own link to their sender is verified.
TEST_F(ServiceTest, AReplyWaitsForTheLinkBackToTheRequester) {
  make(3);
  testing::TestPeers& leader = servers[0]->node.host->test_peers;
  leader.send_result = make_status(StatusCode::unreachable);
  Answer write;
  submit(2, request_for(KvOperation::put, "key", "1"), &write);
  world.run_for(100);
  ASSERT_EQ(write.calls, 0);
  leader.send_result = ok_status();
  world.run_for(100);
  EXPECT_EQ(write.calls, 1);
  EXPECT_EQ(write.code, KvCode::ok);
}

}  // namespace
}  // namespace grey::kv
