// Ordinary keys under the prefix of versioned keyspaces: how they are recognized, found and
// renamed.
#include "reserved/stray_rename.h"

#include "grey/common/reserved_keys.h"
#include "shard/command.h"
#include "testing/keyspace_fixture.h"
#include "testing/lease_holder.h"

namespace grey::kv {
namespace {

TEST(ReservedKeysTest, NamesAndReleases) {
  EXPECT_EQ(renamed_key("__keyspace__/{tag}/a"), "__renamed__/{tag}/a");
  EXPECT_EQ(keyspace_root_of("__keyspace__/{k}/a}"), "__keyspace__/{k}");
  for (const char* key : {"k}", "__keyspace__/{k", "__keyspace__/{}", "__keyspace__/{K}/a"}) {
    EXPECT_EQ(keyspace_root_of(key), "") << key;
  }
  const std::string root = "__keyspace__/{k}", state = "\1\1" + std::string(88, '\0');
  EXPECT_FALSE(BackupKeyspaces("0.2.0").is_record(root, state));
  for (const char* version : {"0.3.0", "0.20.0"}) {
    BackupKeyspaces keyspaces(version);
    EXPECT_FALSE(keyspaces.is_record(root + "#followed", "")) << "it has no root";
    EXPECT_TRUE(keyspaces.is_record(root, state));
    EXPECT_TRUE(keyspaces.is_record(root + "#followed", ""));
  }
}

TEST(ReservedKeysTest, TextIsNeverAKeyspaceRecord) {
  const std::string root = "__keyspace__/{k}";
  const std::string version("\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0", 16);
  EXPECT_TRUE(may_be_keyspace_record(root + "/a", version));
  EXPECT_TRUE(may_be_keyspace_record(root + "#12345678", ""));
  EXPECT_TRUE(may_be_keyspace_record(root, "\1\1" + version));
  EXPECT_FALSE(may_be_keyspace_record(root + "/a", version.substr(0, 15)));
  EXPECT_FALSE(may_be_keyspace_record(root + ":a", version));
  for (const char* rest : {"", "/a", "#12345678"}) {
    for (char c = ' '; c <= '~'; ++c) {
      EXPECT_FALSE(may_be_keyspace_record(root + rest, std::string(16, c))) << rest << c;
    }
  }
}

struct StrayKeysTest : KeyspaceFixture {
  // All nodes run this release, but the cluster is not finalized.
  void start_upgraded() {
    start(kKeyspaceLevel - 1);
    for (auto& server : servers) server->node.identity.highest_level = kKeyspaceLimitsLevel;
  }
  // As a client of release 0.3.0 has left it, at any feature level.
  void store_hidden(const std::string& key) {
    Command command;
    command.key = view_of(key);
    command.value = view_of("hidden");
    Decree::Truth& shard = decree.groups[1];
    shard.committed.push_back({encode_command(command), shard.term, decree.timestamp_ms});
    ASSERT_EQ(put(1, "applies-the-log", "").code, KvCode::ok);
  }
  boost::json::object rename(const std::string& body = "{}") {
    JsonAnswer answer = act("reserved-keys/rename", body);
    EXPECT_EQ(answer.status, 200U) << answer.document;
    return answer.document;
  }
};

TEST_F(StrayKeysTest, ARestartedNodeHidesThemUntilItHasConfirmedALowerLevel) {
  start_upgraded();
  ASSERT_EQ(put(1, "__keyspace__/{k}/a", "1").code, KvCode::ok);
  servers[2]->kill();
  servers[2]->node.identity.level = kKeyspaceLevel;
  decree.lead(kControlGroup, 0);
  servers[2]->boot(1);
  world.run_for(10'000);
  ASSERT_EQ(get(3, "other").code, KvCode::not_found);
  EXPECT_EQ(get(3, "__keyspace__/{k}/a").code, KvCode::starting);
  decree.lead(kControlGroup, 1);
  world.run_for(3000);
  EXPECT_EQ(get(3, "__keyspace__/{k}/a").value, "1");
}

TEST_F(StrayKeysTest, FinalizingIsRefusedByALeaderWhoseLevelIsInDoubt) {
  start_upgraded();
  ASSERT_EQ(put(1, "__keyspace__/{k}/a", "1").code, KvCode::ok);
  decree.readable = false;
  servers[2]->kill();
  servers[2]->node.identity.level = kKeyspaceLevel;
  servers[2]->boot(1);
  decree.lead(kControlGroup, 3);
  world.run_for(10'000);
  decree.readable = true;
  EXPECT_GE(act("finalize").status, 400U);
  world.run_for(3000);
  EXPECT_EQ(get(3, "__keyspace__/{k}/a").value, "1");
}

TEST_F(StrayKeysTest, FinalizingIsRefusedUntilTheKeysAreRenamed) {
  start_upgraded();
  ASSERT_EQ(put(1, "__keyspace__/{k}/a", "1").code, KvCode::ok);
  ASSERT_EQ(put(1, "__keyspace__/|", "2").code, KvCode::ok);
  const JsonAnswer refusal = act("finalize");
  ASSERT_EQ(refusal.status, 409U);
  EXPECT_NE(serialize(refusal.document).find("__keyspace__/{k}/a"), std::string::npos);
  EXPECT_EQ(rename(R"({"plan":true})")["found"], 1);
  EXPECT_EQ(get(1, "__keyspace__/{k}/a").value, "1");
  EXPECT_EQ(rename()["renamed"], 1);
  EXPECT_EQ(get(1, "__keyspace__/{k}/a").code, KvCode::not_found);
  EXPECT_EQ(get(1, "__renamed__/{k}/a").value, "1");
  EXPECT_EQ(get(1, "__keyspace__/|").value, "2");
  for (auto& server : servers) server->node.identity.level = kKeyspaceLimitsLevel;
  EXPECT_LT(act("finalize").status, 300U);
}

TEST_F(StrayKeysTest, ACopyKeepsTheRemainingTtlAndExpiredKeysAreSkipped) {
  start_upgraded();
  for (const auto& [key, ttl_ms] :
       {std::pair{"__keyspace__/{a", 60'000}, {"__keyspace__/{b", 500}}) {
    KvRequest request = request_for(KvOperation::put, key, "v");
    request.ttl_ms = static_cast<uint64_t>(ttl_ms);
    ASSERT_EQ(finish(1, request).code, KvCode::ok);
  }
  world.run_for(10'000);
  EXPECT_EQ(rename()["found"], 1);
  EXPECT_NEAR(static_cast<double>(get(1, "__renamed__/{a").left_ms), 50'000, 1000);
}

TEST_F(StrayKeysTest, ACopyOfALeasedKeyDoesNotOutliveTheLease) {
  start_upgraded();
  LeaseHolder holder(&world, caller.get(), entry().loop());
  ASSERT_EQ(holder.grant(10'000U, "__keyspace__/{k}/lock"), KvCode::ok);
  ASSERT_EQ(holder.attach({"__keyspace__/{k}/lock"}), KvCode::ok);
  EXPECT_EQ(rename()["renamed"], 1);
  EXPECT_EQ(get(1, "__renamed__/{k}/lock").value, "value");
  world.run_for(20'000);
  EXPECT_EQ(get(1, "__keyspace__/{k}/lock").code, KvCode::not_found);
  EXPECT_EQ(get(1, "__renamed__/{k}/lock").code, KvCode::not_found);
}

TEST_F(StrayKeysTest, AnotherValueIsAConflictAndTheSameOneIsAnInterruptedRename) {
  start_upgraded();
  for (const char* key : {"__keyspace__/{a", "__keyspace__/{b", "__renamed__/{a"}) put(1, key, "1");
  put(1, "__renamed__/{b", "2");
  boost::json::object result = rename();
  EXPECT_EQ(result["renamed"], 1);
  EXPECT_EQ(serialize(result["conflicts"]), R"(["__keyspace__/{b"])");
  EXPECT_EQ(get(1, "__keyspace__/{a").code, KvCode::not_found);
  EXPECT_EQ(get(1, "__keyspace__/{b").value, "1");
  EXPECT_EQ(get(1, "__renamed__/{b").value, "2");
}

TEST_F(StrayKeysTest, TheSameValueIsAConflictIfItExpiresSooner) {
  start_upgraded();
  put(1, "__keyspace__/{a", "1");
  KvRequest request = request_for(KvOperation::put, "__renamed__/{a", "1");
  request.ttl_ms = 60'000;
  ASSERT_EQ(finish(1, request).code, KvCode::ok);
  EXPECT_EQ(rename()["renamed"], 0);
  EXPECT_EQ(get(1, "__keyspace__/{a").value, "1");
}

TEST_F(StrayKeysTest, AKeyThatAClientChangesDuringItsRenameStays) {
  start_upgraded();
  put(1, "__keyspace__/{a", "old");
  JsonAnswer renamed;
  Answer changed;
  decree.hold_commits = true;
  entry().kv->act(entry().loop(), "reserved-keys/rename", view_of("{}"),
                  world.now_ns + 5'000'000'000, &renamed);
  world.run_for(500);
  submit(1, request_for(KvOperation::put, "__keyspace__/{a", "new"), &changed);
  world.run_for(10);
  decree.release_commits();
  ASSERT_TRUE(world.run_until([&] { return renamed.calls != 0 && changed.calls != 0; }));
  EXPECT_EQ(serialize(renamed.document["conflicts"]), R"(["__keyspace__/{a"])");
  EXPECT_EQ(get(1, "__keyspace__/{a").value, "new");
}

TEST_F(StrayKeysTest, ManyKeysAreRenamedInPages) {
  start_upgraded();
  for (size_t i = 0; i < kMaxStrayKeys + 10; ++i) put(1, "__keyspace__/{" + std::to_string(i), "");
  boost::json::object page = rename();
  EXPECT_EQ(page["renamed"], kMaxStrayKeys);
  ASSERT_TRUE(page.contains("next"));
  page = rename(serialize(boost::json::object{{"cursor", page["next"]}}));
  EXPECT_EQ(page["renamed"], 10);
  EXPECT_FALSE(page.contains("next"));
  EXPECT_EQ(rename()["found"], 0);
  for (const char* body : {R"({"cursor":"YQ=="})", R"({"plan":1})", R"({"other":true})"}) {
    EXPECT_EQ(act("reserved-keys/rename", body).status, 400U) << body;
  }
}

TEST_F(StrayKeysTest, HiddenKeysAreRenamedAndTheKeyspaceAroundThemStays) {
  start();
  must(ops::verb(ops::Verb::grant, 60'000, 7));
  must(ops::put("leased", "1", 7));
  must(ops::put("plain", "2"));
  store_hidden("__keyspace__/{k}/old");
  EXPECT_EQ(serialize(act("reserved-keys/count").document), R"({"hidden_keys":1,"complete":true})");
  EXPECT_EQ(rename()["renamed"], 1);
  EXPECT_EQ(get(1, "__renamed__/{k}/old").value, "hidden");
  EXPECT_EQ(all_items(), (Lines{"leased=1", "plain=2"}));
  must(ops::verb(ops::Verb::keep_alive, 0, 7));
}

}  // namespace
}  // namespace grey::kv
