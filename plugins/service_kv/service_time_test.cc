// Keys with a time to live, through the whole service: time moves while somebody leads, and what
// has expired goes by itself.
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct ServiceTimeTest : ServiceTest {
  Answer put_for(uint32_t server, std::string_view key, uint64_t ttl_ms) {
    KvRequest request = request_for(KvOperation::put, key, "value");
    request.ttl_ms = ttl_ms;
    return finish(server, request);
  }
  // Records in the shards of a node's engine, but for those of the control group.
  size_t records(uint32_t server) {
    size_t all = 0;
    for (uint32_t group = 1; group <= 8; ++group) {
      AllItems items;
      const ScanRequest request = everything(group);
      servers[server - 1]->storage.real->submit_scan(servers[server - 1]->loop(), &request, &items);
      EXPECT_TRUE(world.run_until([&] { return items.done; }));
      all += items.items.size();
    }
    return all;
  }
};

TEST_F(ServiceTimeTest, AKeyGoesWhenItsTimeIsOverAndNotBefore) {
  make(3, 2);
  const uint64_t begun_ns = world.now_ns;
  ASSERT_EQ(put_for(2, "k", 10'000).code, KvCode::ok);
  EXPECT_EQ(put(1, "other", "stays").code, KvCode::ok);
  const Answer young = get(3, "k");
  EXPECT_EQ(young.value, "value");
  EXPECT_GT(young.left_ms, 9'900u);
  EXPECT_LE(young.left_ms, 10'000u);
  world.run_for(9'900 - (world.now_ns - begun_ns) / 1'000'000);
  EXPECT_EQ(get(1, "k").code, KvCode::ok);
  world.run_for(300);
  for (uint32_t server = 1; server <= 3; ++server) {
    EXPECT_EQ(get(server, "k").code, KvCode::not_found);
    EXPECT_EQ(records(server), 2u) << "the other key, and the clock";
  }
}

TEST_F(ServiceTimeTest, TimeStandsStillWhileNobodyLeads) {
  make(3);
  ASSERT_EQ(put_for(1, "k", 10'000).code, KvCode::ok);
  world.run_for(5'000);
  decree.lead_all(9, 0);
  world.run_for(60'000);
  decree.lead_all(9, 2);
  world.run_for(4'000);
  EXPECT_EQ(get(1, "k").code, KvCode::ok);
  // The clock was told every eighth of what was left; so much may have been lost, and not more.
  world.run_for(2'600);
  EXPECT_EQ(get(1, "k").code, KvCode::not_found);
}

TEST_F(ServiceTimeTest, APauseOfTheMachineDoesNotCount) {
  make(1);
  ASSERT_EQ(put_for(1, "k", 10'000).code, KvCode::ok);
  world.run_for(1'000);
  world.now_ns += 3'600'000'000'000;
  world.run_for(5'000);
  EXPECT_EQ(get(1, "k").code, KvCode::ok);
  world.run_for(5'000);
  EXPECT_EQ(get(1, "k").code, KvCode::not_found);
}

TEST_F(ServiceTimeTest, ThousandsOfKeysAreErasedAndTheirShardsFallAsleep) {
  make(1);
  std::vector<Answer> answers(3'000);
  for (size_t i = 0; i < answers.size(); ++i) {
    const std::string key = "k" + std::to_string(i);
    KvRequest request = request_for(KvOperation::put, key, "value");
    request.ttl_ms = 1'000;
    const Buffer kept = Buffer::copy_of(key);
    request.key = kept.ref();
    submit(1, request, &answers[i]);
  }
  ASSERT_TRUE(world.run_until([&] {
    return std::all_of(answers.begin(), answers.end(), [](const Answer& a) { return a.calls; });
  }));
  for (const Answer& answer : answers) ASSERT_EQ(answer.code, KvCode::ok);
  EXPECT_GT(records(1), 6'000u);
  world.run_for(5'000);
  EXPECT_EQ(records(1), 8u) << "the clocks";
  const int writes = servers[0]->storage.writes;
  world.run_for(600'000);
  EXPECT_EQ(servers[0]->storage.writes, writes);
}

// A page on which all has expired says nothing about what comes behind it.
TEST_F(ServiceTimeTest, AListGoesOnBehindWhatHasExpired) {
  make(1);
  for (const char* key : {"{t}a", "{t}b", "{t}y"})
    ASSERT_EQ(put_for(1, key, 1'000).code, KvCode::ok);
  for (const char* key : {"{t}m", "{t}z"}) ASSERT_EQ(put(1, key, "1").code, KvCode::ok);
  world.run_for(900);
  servers[0]->storage.refused_reads = 2;  // of who looks for what is to be erased
  ASSERT_TRUE(world.run_until([&] { return servers[0]->storage.refused_reads == 0; }));
  world.run_for(20);  // the clock is moved all the same
  for (const bool reverse : {false, true}) {
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of("{t}");
    request.end = view_of("{u}");
    request.limit = 1;
    request.reverse = reverse ? 1 : 0;
    request.max_bytes = 1 << 20;
    request.deadline_ns = world.now_ns + 500'000'000;
    RangeAnswer answer;
    servers[0]->kv->submit_range(servers[0]->loop(), &request, &answer);
    ASSERT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    EXPECT_EQ(answer.code, KvCode::ok);
    EXPECT_EQ(answer.keys, std::vector<std::string>{reverse ? "{t}z" : "{t}m"});
  }
  EXPECT_EQ(records(1), 9u) << "with the timers, since nothing was erased";
}

// An engine that writes slowly holds up what was renewed and the time that has passed since.
TEST_F(ServiceTimeTest, AKeyThatIsKeptAliveIsNeverMissing) {
  make(1);
  ASSERT_EQ(put_for(1, "k", 2'000).code, KvCode::ok);
  for (int i = 0; i < 40; ++i) {
    Answer renewed;
    KvRequest request = request_for(KvOperation::put, "k", "value");
    request.ttl_ms = 2'000;
    servers[0]->storage.write_faults.assign(i % 4, StatusCode::busy);
    servers[0]->kv->submit(servers[0]->loop(), &request, &renewed);
    for (int gets = 0; gets < 5; ++gets) EXPECT_EQ(get(1, "k").code, KvCode::ok);
    ASSERT_TRUE(world.run_until([&] { return renewed.calls != 0; }));
    world.run_for(700);
  }
  EXPECT_EQ(records(1), 3u) << "the key, its timer, and the clock";
}

TEST_F(ServiceTimeTest, ATransactionPutsForATimeAndTellsWhatIsLeft) {
  make(1);
  struct Done final : KvTxnDone {
    void done(KvCode answer, const char*, uint32_t, const KvTxnResult* results,
              uint32_t count) noexcept override {
      code = answer;
      all.assign(results, results + count);
      ++calls;
    }
    int calls = 0;
    KvCode code = KvCode::internal;
    std::vector<KvTxnResult> all;
  } told;
  KvTxnOperation operations[2] = {};
  for (KvTxnOperation& operation : operations) operation.key = {view_of("k").data, 1, nullptr};
  operations[0].verb = KvTxnVerb::put;
  operations[0].value = {view_of("v").data, 1, nullptr};
  operations[0].ttl_ms = 5'000;
  KvTxnRequest request{};
  request.struct_size = sizeof(request);
  request.then_operations = operations;
  request.then_count = 2;
  query_interface<KvTxns>(servers[0]->plugin.get())->submit(servers[0]->loop(), &request, &told);
  ASSERT_TRUE(world.run_until([&] { return told.calls != 0; }));
  ASSERT_EQ(told.code, KvCode::ok);
  EXPECT_EQ(told.all[1].ttl_ms, 5'000u);
  world.run_for(5'200);
  EXPECT_EQ(get(1, "k").code, KvCode::not_found);
}

TEST_F(ServiceTimeTest, NothingIsWrittenBeforeTheClusterAgreesOnItsLevel) {
  prepare = [](Server& server) { server.node.identity.level = 1; };
  make(1);
  const Answer answer = put_for(1, "k", 1'000);
  EXPECT_EQ(answer.code, KvCode::read_only);
  EXPECT_EQ(answer.message, "the cluster is changing its feature level; retry");
  EXPECT_EQ(get(1, "k").code, KvCode::not_found);
}

}  // namespace
}  // namespace grey::kv
