// Joint polls through whole nodes. Node 1 leads, and the watches are on both loops of node 2.
#include "watch/leader_polls.h"

#include <deque>

#include "testing/service_fixture.h"
#include "testing/watch_client.h"

namespace grey::kv {
namespace {

struct JointPollTest : ServiceTest {
  void SetUp() override {
    prepare = [](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = kJointPollLevel;
    };
    make(3, 2);
  }
  void TearDown() override {
    clients.clear();
    ServiceTest::TearDown();
  }
  void watch(std::string_view prefix) {
    WatchClient& client = clients.emplace_back();
    client.open(servers[1]->plugin.get(), servers[1]->loop(clients.size() % 2), prefix,
                kKvWatchPrefix, "");
    EXPECT_EQ(client.await_start(&world), KvCode::ok) << client.message;
  }
  void write(std::string_view key, std::string_view value) {
    EXPECT_EQ(put(1, key, value).code, KvCode::ok);
  }
  double forwarded() { return servers[1]->node.host->metrics["grey_kv_forwarded_total{}"]; }

  std::deque<WatchClient> clients;
};

TEST_F(JointPollTest, TheQuietAreasOfAShardShareOnePoll) {
  for (int i = 0; i < 10; ++i) {
    watch(std::to_string(i) + "/");
    world.run_for(130);
  }
  world.run_for(5000);
  const std::string token = clients[0].token();
  const double before = forwarded();
  for (int i = 0; i < 400; ++i) {
    write("unwatched", "v");
    world.run_for(100);
    for (WatchClient& client : clients) ASSERT_LT(client.watch->behind_ms(), 1500U);
  }
  EXPECT_NEAR(forwarded() - before, 8 * 40, 24);
  EXPECT_NE(clients[0].token(), token);
}

TEST_F(JointPollTest, AnIdleShardKeepsWatchesCurrentAndItsPollsEndWithThem) {
  for (const char* prefix : {"a/", "b/", "c/"}) watch(prefix);
  world.run_for(4000);
  for (int i = 0; i < 250; ++i) {
    world.run_for(100);
    for (WatchClient& client : clients) ASSERT_LT(client.watch->behind_ms(), 1500U);
  }
  clients.clear();
  world.run_for(25'000);
  const double before = forwarded();
  world.run_for(5000);
  EXPECT_EQ(forwarded(), before);
}

TEST_F(JointPollTest, AJointPollDeliversAtOnceAndFollowsTheLeader) {
  for (const char* prefix : {"a/", "b/", "c/x"}) watch(prefix);
  world.run_for(4000);
  write("a/{1}", "v");
  write("b/{1}", std::string(300 << 10, 'v'));  // too large for a joint reply
  write("c/{1}", "v");
  world.run_for(10);
  EXPECT_EQ(clients[0].lines, Lines{"a/{1}=v"});
  EXPECT_EQ(clients[1].lines.size(), 1U);
  world.run_for(4000);
  decree.lead_all(9, 3);
  write("c/x", "v");
  world.run_for(50);
  EXPECT_EQ(clients[2].lines, Lines{"c/x=v"});
  decree.lead_all(9, 0);
  world.run_for(8000);
  EXPECT_GE(clients[0].watch->behind_ms(), 8000U);
}

TEST_F(JointPollTest, PollsKeepWaitingWhileTheEngineRefusesTheirEvents) {
  for (const char* prefix : {"a/", "b/"}) watch(prefix);
  world.run_for(4000);
  servers[0]->storage.write_faults.assign(100'000, StatusCode::busy);
  const std::string value(100 << 10, 'v');
  Answer first;
  Answer second;
  submit(1, request_for(KvOperation::put, "a/{1}", value), &first);
  submit(1, request_for(KvOperation::put, "b/{1}", value), &second);
  const double before = forwarded();
  world.run_for(5000);
  EXPECT_LT(forwarded() - before, 8 * 10);
  EXPECT_EQ(clients[0].lines.size(), 0U);
  servers[0]->storage.write_faults.clear();
  world.run_for(3000);
  for (const WatchClient& client : clients) EXPECT_EQ(client.lines.size(), 1U);
}

}  // namespace
}  // namespace grey::kv
