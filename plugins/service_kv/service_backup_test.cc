// Backups of a whole cluster under load, while its nodes come and go.
#include <gtest/gtest.h>

#include "backup/view_message.h"
#include "layout/slots.h"
#include "testing/backup_taker.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct BackupTest : ServiceTest {
  // Writes "a" and "b" in turn, each when the one before is acknowledged.
  struct Writer final : KvDone {
    Writer(BackupTest* test, uint32_t server) : test_(test), server_(server) { write(); }
    void done(const KvResponse* response) noexcept override {
      if (response->code == KvCode::ok) ++written;
      if (!stopped) write();
    }
    void write() {
      KvRequest request = request_for(KvOperation::put, written % 2 == 0 ? "a" : "b", "");
      text_ = std::to_string(written / 2);
      request.value = {view_of(text_).data, text_.size(), nullptr};
      request.deadline_ns = test_->world.now_ns + 20'000'000'000;
      Server& at = *test_->servers[server_ - 1];
      at.kv->submit(at.loop(), &request, this);
    }
    int written = 0;
    bool stopped = false;

   private:
    BackupTest* test_;
    const uint32_t server_;
    std::string text_;
  };
  void lead_where_replicas_are() {
    for (uint32_t group = 1; group < 9; ++group) decree.lead(group, (group - 1) % 3 + 1);
    world.run_for(50);
  }
  void finish(Taker* taker) {
    EXPECT_TRUE(world.run_until([&] { return taker->over; }, 60'000));
  }
};

TEST_F(ServiceTest, ABackupHasWhatIsLeftOfAKeysTime) {
  make(1);
  for (const auto& [key, ttl_ms] : {std::pair("over", 1'000), std::pair("young", 10'000)}) {
    KvRequest request = request_for(KvOperation::put, key, "value");
    request.ttl_ms = ttl_ms;
    ASSERT_EQ(finish(1, request).code, KvCode::ok);
  }
  EXPECT_EQ(put(1, "stays", "value").code, KvCode::ok);
  world.run_for(2'000);
  Taker taker(servers[0].get());
  ASSERT_TRUE(world.run_until([&] { return taker.over; }));
  EXPECT_EQ(taker.code, KvCode::ok) << taker.message;
  EXPECT_EQ(taker.items.size(), 2u);
  ASSERT_EQ(taker.left_ms.size(), 1u);
  EXPECT_NEAR(static_cast<double>(taker.left_ms["young"]), 8'000, 100);
}

TEST_F(ServiceTest, ALongTtlDoesNotGrowInABackup) {
  make(1);
  KvRequest request = request_for(KvOperation::put, "key", "value");
  request.ttl_ms = 1'000'000;
  ASSERT_EQ(finish(1, request).code, KvCode::ok);
  world.run_for(20'000);
  Taker taker(servers[0].get());
  ASSERT_TRUE(world.run_until([&] { return taker.over; }));
  EXPECT_NEAR(static_cast<double>(taker.left_ms["key"]), 980'000, 500);
}

TEST_F(BackupTest, IsOneMomentOfAllShards) {
  make(3, 2);
  // The fence of one shard comes much later than that of the other: what is written in between goes
  // through both.
  const uint32_t groups[] = {shard_of(view_of("a"), 8) + 1, shard_of(view_of("b"), 8) + 1};
  ASSERT_NE(groups[0], groups[1]);
  for (const uint32_t i : {0, 1}) decree.lead(groups[i], i + 1);
  network.slow[{"host-3:1", "host-2:1"}] = 5'000'000;
  Writer writer(this, 2);
  world.run_for(10);
  for (uint32_t i = 0; i < 30; ++i) {
    const int before = writer.written;
    Taker taker(servers[2].get(), i % 2);
    finish(&taker);
    ASSERT_EQ(taker.code, KvCode::ok) << taker.message;
    const int a = std::stoi(taker.items["a"]), b = std::stoi(taker.items["b"]);
    ASSERT_TRUE(a == b || a == b + 1) << a << " " << b;
    ASSERT_GE(a + b + 2, before) << "what was acknowledged before is in it";
    world.run_for(i);
  }
  writer.stopped = true;
  world.run_for(100);
}

TEST_F(BackupTest, HoldsEverythingAndSaysWhatItIs) {
  make(3);
  std::map<std::string, std::string> written;
  for (int i = 0; i < 300; ++i) {
    const std::string key = "key-" + std::to_string(i);
    written[key] = std::string(static_cast<size_t>(i) * 50, 'v');
    ASSERT_EQ(put(1, key, written[key]).code, KvCode::ok);
  }
  written["large"] = std::string(3 << 20, 'x');
  ASSERT_EQ(put(1, "large", written["large"]).code, KvCode::ok);
  Taker taker(servers[1].get());
  finish(&taker);
  EXPECT_EQ(taker.code, KvCode::ok) << taker.message;
  EXPECT_EQ(taker.items, written);
  EXPECT_EQ(taker.head.shards, 8u);
  EXPECT_EQ(taker.head.replication_factor, 3u);
  EXPECT_NE(taker.head.cluster_id, backup::Id{});
}

TEST_F(BackupTest, GoesOnWithAnotherReplicaWhenOneIsLost) {
  make(3, 1, "2");
  lead_where_replicas_are();
  for (int i = 0; i < 400; ++i) {
    ASSERT_EQ(put(1, "key-" + std::to_string(i), std::string(20'000, 'v')).code, KvCode::ok);
  }
  Taker taker(servers[0].get());
  taker.paused = true;
  ASSERT_TRUE(world.run_until([&] { return taker.pieces == 1; }));
  servers[2]->kill();
  network.thaw();
  taker.paused = false;
  taker.backup->next();
  finish(&taker);
  EXPECT_EQ(taker.code, KvCode::ok) << taker.message;
  EXPECT_EQ(taker.items.size(), 400u);
}

TEST_F(BackupTest, FailsWhenNobodyHasAShardAnyMore) {
  make(3, 1, "1");
  lead_where_replicas_are();
  for (int i = 0; i < 400; ++i) {
    ASSERT_EQ(put(1, "key-" + std::to_string(i), std::string(20'000, 'v')).code, KvCode::ok);
  }
  Taker taker(servers[0].get());
  taker.paused = true;
  ASSERT_TRUE(world.run_until([&] { return taker.pieces == 1; }));
  servers[2]->kill();
  taker.paused = false;
  taker.backup->next();
  finish(&taker);
  EXPECT_EQ(taker.code, KvCode::no_quorum);
  EXPECT_NE(taker.message.find("no reachable node has"), std::string::npos) << taker.message;
}

TEST_F(BackupTest, WritesWaitOnlyForTheCut) {
  make(3);
  decree.hold_commits = true;  // the fences are not committed
  Taker taker(servers[0].get());
  world.run_for(20);
  Answer here, there;
  submit(1, request_for(KvOperation::put, "here", "1"), &here);
  submit(2, request_for(KvOperation::put, "there", "1"), &there);
  world.run_for(100);
  for (auto& [group, truth] : decree.groups) {
    EXPECT_TRUE(group == kControlGroup || truth.committed.empty());
  }
  EXPECT_EQ(here.calls + there.calls, 0);
  decree.release_commits();
  ASSERT_TRUE(world.run_until([&] { return here.calls + there.calls == 2; }, 50));
  EXPECT_EQ(here.code, KvCode::ok);
  EXPECT_EQ(there.code, KvCode::ok);
  finish(&taker);
  EXPECT_EQ(taker.code, KvCode::ok) << taker.message;
  EXPECT_TRUE(taker.items.empty());
  EXPECT_GE(taker.head.held_us, 100'000u);
  EXPECT_LT(taker.head.held_us, 150'000u);
}

// Whoever was to release them may have gone.
TEST_F(BackupTest, WritesGoOnWithoutARelease) {
  make(3);
  decree.hold_commits = true;
  Taker taker(servers[1].get());
  world.run_for(20);
  servers[1]->kill();
  Answer answer;
  submit(1, request_for(KvOperation::put, "key", "1"), &answer);
  decree.release_commits();
  world.run_for(100);
  EXPECT_EQ(answer.calls, 0);
  world.run_for(150);
  EXPECT_EQ(answer.code, KvCode::ok);
  testing::bury(std::move(taker.backup));
}

TEST_F(BackupTest, ALeaderThatChangesAmidTheCutCostsAnotherAttempt) {
  make(3);
  Writer writer(this, 1);
  decree.hold_commits = true;
  Taker taker(servers[0].get());
  world.run_for(20);
  decree.lead_all(9, 2);
  decree.release_commits();
  finish(&taker);
  EXPECT_EQ(taker.code, KvCode::ok) << taker.message;
  writer.stopped = true;
  world.run_for(100);
}

TEST_F(BackupTest, OnlySoManyAtATime) {
  make(1);
  Taker first(servers[0].get()), second(servers[0].get());
  first.paused = second.paused = true;
  world.run_for(100);
  Taker third(servers[0].get());
  finish(&third);
  EXPECT_EQ(third.code, KvCode::busy);
  for (Taker* paused : {&first, &second}) {
    paused->paused = false;
    paused->backup->next();
    finish(paused);
  }
  EXPECT_EQ(first.code, KvCode::ok);
  Taker fourth(servers[0].get());
  finish(&fourth);
  EXPECT_EQ(fourth.code, KvCode::ok);
}

TEST_F(BackupTest, ANodeThatStopsEndsItsBackups) {
  make(3);
  Taker taker(servers[0].get());
  taker.paused = true;
  ASSERT_TRUE(world.run_until([&] { return taker.pieces == 1; }));
  Stopped stopped;
  servers[0]->plugin->stop(&stopped);
  ASSERT_TRUE(world.run_until([&] { return stopped.done; }));
  EXPECT_EQ(taker.code, KvCode::starting);
  taker.backup = {};
  world.run_for(1);
  servers[0]->kv = {};
  servers[0]->service = {};
  servers[0]->plugin = {};
}

TEST_F(BackupTest, MessagesAreReadAsTheyWereWritten) {
  const std::string request = encode_view_page_request({7, {1, 2}, 3, "key"});
  ViewPageRequest read;
  ASSERT_TRUE(decode_view_page_request(view_of(request), &read));
  EXPECT_EQ(read.id, 7u);
  EXPECT_EQ(read.group, 3u);
  EXPECT_EQ(read.after, "key");
  const std::string reply = encode_view_page_reply(8, {ViewPageStatus::ok, true, "last", "part"});
  uint64_t id = 0;
  ViewPage page;
  ASSERT_TRUE(decode_view_page_reply(view_of(reply), &page));
  EXPECT_EQ(page.last + page.part, "lastpart");
  for (const std::string& message : {request, reply, encode_view_lease({1}, 5)}) {
    for (size_t size = 2; size < message.size(); ++size) {
      const ByteView cut = view_of(std::string_view(message).substr(0, size));
      FenceId fence;
      EXPECT_FALSE(decode_view_page_request(cut, &read) ||
                   decode_view_page_reply(cut, &page) || decode_view_lease(cut, &fence, &id));
    }
  }
  const std::string endless = encode_view_page_reply(8, {ViewPageStatus::ok, true, "", "part"});
  EXPECT_FALSE(decode_view_page_reply(view_of(endless), &page));
}

struct VerifyTest : BackupTest {
  JsonAnswer verify(uint32_t server) {
    Server& at = *servers[server - 1];
    JsonAnswer begun;
    at.kv->act(at.loop(), "verify", view_of("{}"), world.now_ns + 1'000'000'000, &begun);
    EXPECT_TRUE(world.run_until([&] { return begun.calls != 0; }));
    while (document(server, "cluster/verify").document["state"] == "running") world.run_for(100);
    return document(server, "cluster/verify");
  }
  bool is_rebuilt(uint32_t server, uint32_t group) {
    return servers[server - 1]->consensus->groups[group]->rebuild->state() != RebuildState::intact;
  }
  void write_some() {
    for (int i = 0; i < 50; ++i) {
      ASSERT_EQ(put(1, "key-" + std::to_string(i), "value").code, KvCode::ok);
    }
    world.run_for(50);
  }
  // Changes what a node's engine holds, as a fault of its memory would.
  void spoil(uint32_t server, uint32_t group) {
    const uint64_t index = decree.groups[group].committed.size();
    uint8_t record[kValueHeaderBytes + 1];
    encode_value_record({1, 0, view_of("x")}, record);
    const WriteOp op{WriteKind::put, 0, view_of("\x01spoilt"), {record, sizeof(record)}};
    WriteBatch batch{};
    batch.struct_size = sizeof(batch);
    batch.partition = group;
    batch.applied_index = index;
    batch.applied_term = decree.groups[group].term;
    batch.ops = &op;
    batch.op_count = 1;
    EXPECT_TRUE(servers[server - 1]->storage.real->try_write(&batch).ok());
  }
};

TEST_F(VerifyTest, EqualReplicasAreEqual) {
  make(3);
  write_some();
  const std::string text = boost::json::serialize(verify(2).document);
  EXPECT_NE(text.find(R"("total":8,"checked":8,"equal":8,"different":0,"unknown":0)"),
            std::string::npos)
      << text;
}

TEST_F(VerifyTest, AReplicaThatDiffersIsFoundAndFilledAnew) {
  make(3);
  write_some();
  spoil(3, 4);
  const std::string text = boost::json::serialize(verify(1).document);
  EXPECT_NE(text.find(R"("equal":7,"different":1,"unknown":0)"), std::string::npos) << text;
  EXPECT_NE(text.find(R"({"shard":3,"result":"different","nodes":["node-3"])"), std::string::npos)
      << text;
  world.run_for(100);
  EXPECT_TRUE(is_rebuilt(3, 4)) << text;
  EXPECT_FALSE(is_rebuilt(2, 4) || servers[2]->node.host->shutdown);
}

TEST_F(VerifyTest, AMajorityWithBadChecksumsReplacesNothing) {
  make(3);
  write_some();
  spoil(3, 4);
  servers[1]->storage.fails_verify = true;
  const std::string text = boost::json::serialize(verify(1).document);
  EXPECT_NE(text.find("did not confirm their checksums"), std::string::npos) << text;
  EXPECT_FALSE(is_rebuilt(3, 4));
}

TEST_F(VerifyTest, AScheduledRunOnlyReportsADifference) {
  settings["verify_period"] = "20000000000";  // in nanoseconds
  make(3);
  write_some();
  spoil(3, 4);
  world.run_for(45'000);
  const std::string text = boost::json::serialize(document(2, "cluster/status").document);
  EXPECT_NE(text.find("node-3, shard 3: the replica differs"), std::string::npos) << text;
  EXPECT_NE(text.find(R"("state":"degraded")"), std::string::npos) << text;
  EXPECT_FALSE(is_rebuilt(3, 4));
}

TEST_F(VerifyTest, WithoutAMajorityNothingIsThrownAway) {
  make(2);
  write_some();
  spoil(2, 4);
  const std::string text = boost::json::serialize(verify(1).document);
  EXPECT_NE(text.find("no majority agrees"), std::string::npos) << text;
  world.run_for(100);
  EXPECT_FALSE(is_rebuilt(1, 4) || is_rebuilt(2, 4));
}

TEST_F(VerifyTest, GoesOnWhenTheClusterChanges) {
  make(3);
  write_some();
  Server& at = *servers[0];
  servers[2]->consensus->behind = true;
  const auto act = [&](const char* name, std::string_view body) {
    JsonAnswer answer;
    at.kv->act(at.loop(), name, view_of(body), world.now_ns + 5'000'000'000, &answer);
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    EXPECT_EQ(answer.status, 200) << answer.document;
  };
  act("verify", "{}");
  act("settings", R"({"replication_factor":2})");
  const uint64_t changed_ns = world.now_ns;
  servers[2]->consensus->behind = false;
  write_some();  // its replicas apply again
  while (document(1, "cluster/verify").document["state"] == "running") world.run_for(100);
  EXPECT_LT(world.now_ns - changed_ns, 5'000'000'000u) << "it has waited for its schedule";
}

TEST_F(VerifyTest, AReplicaThatIsNotReachedIsUnknown) {
  make(3);
  write_some();
  servers[2]->kill();
  world.run_for(100);
  const std::string text = boost::json::serialize(verify(1).document);
  EXPECT_NE(text.find(R"("equal":0,"different":0,"unknown":8)"), std::string::npos) << text;
}

}  // namespace
}  // namespace grey::kv
