#include "calls/watch_call.h"

#include "grey/testkit/fake_load.h"
#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

class WatchTest : public SessionFixture {};

class WatchBacklogTest : public SessionFixture {
 protected:
  WatchBacklogTest() { loop().offer(&load); }

  // Two watches are open. Three cancellations wait for the service to open a third.
  Http2Call& stream_with_backlog() {
    Http2Call& call = created(created(grpc.watch("a")).send(create_watch("b")));
    holds_service = true;
    call.send(create_watch("c")).send(cancel_watch(0)).send(cancel_watch(1)).send(cancel_watch(2));
    settle();
    return call;
  }

  testkit::FakeLoopLoad load;
};

TEST_F(WatchBacklogTest, IsServedAtOnceWhileClientsHaveTime) {
  stream_with_backlog();
  service.watches.back()->step();
  EXPECT_TRUE(service.watches.empty());
}

TEST_F(WatchBacklogTest, GetsOneRequestPerIterationWithoutTime) {
  Http2Call& call = stream_with_backlog();
  load.has_time = false;
  service.watches.back()->step();
  for (size_t open = 3; open > 0; --open) {
    ASSERT_EQ(service.watches.size(), open);
    loop().run_once();
  }
  EXPECT_EQ(responses(call),
            (Lines{"2@1 created", "0@1 canceled", "1@1 canceled", "2@1 canceled"}));
}

TEST_F(WatchBacklogTest, ContinuesAfterOtherClients) {
  stream_with_backlog();
  load.has_time = false;
  service.watches.back()->step();
  size_t open_meanwhile = 0;
  FunctionTask other_client([&] { open_meanwhile = service.watches.size(); });
  loop().defer(TurnPhase::step, &other_client);
  loop().run_once();
  EXPECT_EQ(open_meanwhile, 3U);
  EXPECT_EQ(service.watches.size(), 2U);
}

TEST_F(WatchBacklogTest, EndsWithItsConnection) {
  stream_with_backlog();
  load.has_time = false;
  service.watches.back()->step();
  ASSERT_EQ(service.watches.size(), 3U);
  grpc.disconnect();
  settle();
  EXPECT_TRUE(service.watches.empty());
}

TEST_F(WatchTest, RequestsTakeEffectInOrder) {
  holds_service = true;
  Http2Call& call = grpc.watch("a", R"(,"watch_id":1)");
  call.send(create_watch("b")).send(cancel_watch(0)).send(create_watch("c"));
  EXPECT_EQ(responses(call), Lines{});
  ASSERT_EQ(service.watches.size(), 1U);
  holds_service = false;
  EXPECT_EQ(responses(call), (Lines{"1@1 created", "0@1 created", "0@1 canceled", "2@1 created"}));
  service.commit({{"a", "1"}, {"b", "2"}, {"c", "3"}});
  EXPECT_EQ(responses(call), (Lines{"1@2 a=1", "2@2 c=3"}));
}

TEST_F(WatchTest, ARefusedWatchLeavesTheStreamOpen) {
  Http2Call& call = created(grpc.watch("a", R"(,"watch_id":7)"));
  holds_service = true;
  call.send(create_watch("b", R"(,"watch_id":7)")).send(create_watch("z", kUpToZ));
  call.send(cancel_watch(8)).send(create_watch("secret")).send(cancel_watch(7));
  settle();
  service.watches.back()->end(static_cast<KvCode>(kKvForbidden));
  const std::string refused = "-1@1 created canceled: ";
  EXPECT_EQ(responses(call),
            (Lines{refused + "mvcc: duplicate watch ID provided on the WatchStream",
                   refused + "mvcc: watcher range is empty",
                   refused + "rpc error: code = PermissionDenied desc = etcdserver: permission "
                             "denied",
                   "7@1 canceled"}));
  EXPECT_TRUE(service.watches.empty());
}

TEST_F(WatchTest, AWatchIsOpenedAgainIfTheServiceWasBusy) {
  holds_service = true;
  Http2Call& call = grpc.watch("a", R"(,"watch_id":5)").send(cancel_watch(5));
  settle();
  service.watches.at(0)->end(KvCode::busy);
  holds_service = false;
  pass_ms(1100);
  EXPECT_EQ(responses(call), (Lines{"5@1 created", "5@1 canceled"}));
}

TEST_F(WatchTest, FiltersAndPreviousValues) {
  Http2Call& call = created(grpc.watch("a", R"(,"prev_kv":true)"));
  created(call.send(create_watch("a", R"(,"filters":["NOPUT"])")));
  created(call.send(create_watch("a", R"(,"filters":["NODELETE"])")));
  service.put("a", "1");
  service.put("a", "");
  EXPECT_EQ(responses(call), (Lines{"0@2 a=1", "2@2 a=1", "0@3 a deleted(1)", "1@3 a deleted"}));
}

TEST_F(WatchTest, OnlyAWatchThatAsksGetsFragments) {
  Http2Call& whole = created(grpc.watch("a", kUpToZ));
  Http2Call& split = created(grpc.watch("a", std::string(kUpToZ) + R"(,"fragment":true)"));
  const std::string value(600'000, 'x');
  service.commit({{"a", value}, {"b", value}, {"c", value}});
  EXPECT_EQ(responses(whole), Lines{"0@2 a=600000*x b=600000*x c=600000*x"});
  EXPECT_EQ(responses(split), (Lines{"0@2 a=600000*x b=600000*x fragment", "0@2 c=600000*x"}));
}

TEST_F(WatchTest, CompactionCancelsOneWatch) {
  Http2Call& call = created(created(grpc.watch("a")).send(create_watch("b")));
  service.status.revision = 9;
  service.status.compacted = 5;
  service.watches[0]->end(static_cast<KvCode>(kKvCompacted));
  service.put("b", "1");
  EXPECT_EQ(responses(call), (Lines{"0@9 canceled compacted at 5", "1@10 b=1"}));
}

TEST_F(WatchTest, AnUnavailableShardEndsTheStream) {
  Http2Call& call = created(created(grpc.watch("a")).send(create_watch("b")));
  service.watches[0]->end(KvCode::no_quorum);
  EXPECT_TRUE(service.watches.empty());
  settle();
  EXPECT_EQ(call.grpc_status, 14);
  EXPECT_EQ(call.grpc_message, "scripted");
}

TEST_F(WatchTest, OnlyAStreamThatRequiresALeaderEndsWithoutOne) {
  Http2Call& patient = created(grpc.watch("a"));
  Http2Call& strict =
      created(grpc.open("Watch/Watch", {{"hasleader", "true"}}).send(create_watch("a")));
  service.leader_silent_ms = 5000;
  pass_ms(1100);
  EXPECT_FALSE(patient.is_complete);
  EXPECT_EQ(strict.grpc_message, "etcdserver: no leader");
}

TEST_F(WatchTest, AProgressResponseWaitsForEveryWatch) {
  Http2Call& call = created(created(grpc.watch("a")).send(create_watch("b")));
  holds_service = true;
  service.put("b", "1");
  call.send(kRequestProgress);
  settle();
  EXPECT_EQ(service.requests.at(0).consistency, KvConsistency::linearizable);
  service.respond();
  service.watches[0]->step();
  pass_ms(100);
  EXPECT_EQ(responses(call), Lines{});
  holds_service = false;
  pass_ms(100);
  EXPECT_EQ(responses(call), (Lines{"1@2 b=1", "-1@2"}));
}

TEST_F(WatchTest, AnIdleWatchIsNotifiedOfProgressIfItAsks) {
  Http2Call& call = created(grpc.watch("a"));
  created(call.send(create_watch("a", R"(,"progress_notify":true)")));
  service.put("b", "1");
  pass_ms(4000);
  EXPECT_EQ(responses(call), Lines{});
  pass_ms(2500);
  EXPECT_EQ(responses(call), Lines{"1@2"});
}

TEST_F(WatchTest, AStalledStreamPausesAloneAndLosesNothing) {
  Http2Call& stalled = created(grpc.watch("a"));
  Http2Call& reading = created(grpc.watch("a"));
  stalled.stall();
  Lines expected;
  for (int revision = 2; revision < 500; ++revision) {
    service.put("a", std::string(1000, 'x'));
    expected.push_back("0@" + std::to_string(revision) + " a=1000*x");
  }
  EXPECT_EQ(responses(reading), expected);
  EXPECT_LE(stalled.body.size(), 65'535U);
  EXPECT_TRUE(service.watches[0]->is_paused);
  stalled.resume();
  EXPECT_EQ(responses(stalled), expected);
}

TEST_F(WatchTest, MoreWatchesThanOneRoundResumeEvenIfSomeEnd) {
  Http2Call& call = created(grpc.watch("large"));
  for (int i = 0; i < 100; ++i) created(call.send(create_watch("a")));
  call.stall();
  service.put("large", std::string(400'000, 'x'));
  settle();
  service.put("a", "small");
  settle();
  ASSERT_TRUE(service.watches.back()->is_paused);
  service.watches.back()->end(static_cast<KvCode>(kKvCompacted));
  call.resume();
  EXPECT_EQ(responses(call).size(), 101U);
}

TEST_F(WatchTest, ACongestedSocketPausesAJsonWatch) {
  auto& client = connect<Http1Client>();
  Reply& watch = created(client.watch("a"));
  client.readable_bytes = 0;
  for (int i = 0; i < 20; ++i) service.put("a", std::string(100'000, 'x'));
  settle();
  EXPECT_TRUE(service.watches[0]->is_paused);
  EXPECT_LT(used_bytes(), 2 * kMiB);
  client.readable_bytes = UINT64_MAX;
  EXPECT_EQ(responses(watch).size(), 20U);
}

TEST_F(WatchTest, QueuedRequestsAreChargedAndLimited) {
  holds_service = true;
  grpc.set_window(0);  // so that the stream cannot end
  Http2Call& call = grpc.watch("a");
  const std::string request =
      grpc_frame(protobuf_of(Message::watch_request, create_watch(std::string(100 * kKiB, 'k'))));
  settle();
  const uint64_t before = heap_bytes();
  for (int i = 0; i < 40; ++i) call.send_bytes(request);
  settle();
  EXPECT_GT(used_bytes(), 4000 * kKiB);
  call.send_bytes(request);
  settle();
  EXPECT_LT(used_bytes(), 4 * kKiB);
  EXPECT_LT(heap_bytes(), before + 512 * kKiB);
  grpc.set_window(1000);
  settle();
  EXPECT_EQ(call.grpc_message, "etcdserver: too many requests");
}

TEST_F(WatchTest, FewRequestsAreQueuedWithoutMemory) {
  holds_service = true;
  Http2Call& call = grpc.watch("a");
  settle();
  occupy(200 * kMiB);
  for (int i = 0; i < 1200 && !call.is_complete; ++i) {
    call.send(create_watch(std::string(1000, 'k')));
    settle();
  }
  EXPECT_EQ(call.grpc_status, 8);
}

}  // namespace
}  // namespace grey::etcd
