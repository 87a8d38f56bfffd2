// Watches through whole nodes.
#include <random>

#include "layout/placement.h"
#include "layout/slots.h"
#include "testing/txn_client.h"
#include "testing/watch_fixture.h"
#include "watch/watch_token.h"

namespace grey::kv {
namespace {

constexpr uint32_t kListing = kKvWatchPrefix | kKvWatchInitial;

struct WatchTest : WatchFixture {};

TEST_F(WatchTest, WatchersOnAllNodesAndLoopsGetTheirKeysOnly) {
  start();
  write("k/1", "before");
  for (uint32_t i = 0; i < 6; ++i) watch(1 + i / 2, "k/");
  WatchClient& key = watch(2, "k/1", 0);
  WatchClient& narrow = watch(2, "k/1");
  WatchClient& all = watch(3, "");
  const Lines expected = sorted(write_many(20, "v"));
  write("other", "v");
  world.run_for(10);
  for (size_t i = 0; i < 6; ++i) EXPECT_EQ(sorted(clients[i].lines), expected);
  EXPECT_EQ(narrow.lines.size(), 11U);
  EXPECT_EQ(all.lines.size(), 21U);
  EXPECT_EQ(metric(1, "grey_kv_watch_events_total"), 40);
  erase("k/1");
  world.run_for(10);
  EXPECT_EQ(key.lines, (Lines{"k/1=v", "erase k/1"}));
  EXPECT_EQ(metric(2, "grey_kv_watches"), 4);
  clients.clear();
  EXPECT_EQ(metric(2, "grey_kv_watches"), 0);
}

TEST_F(WatchTest, TheLoopsOfANodeShareTheirPolls) {
  start();
  const auto forwarded_in_ten_seconds = [this] {
    world.run_for(3000);
    const double before = metric(2, "grey_kv_forwarded_total");
    world.run_for(10'000);
    return metric(2, "grey_kv_forwarded_total") - before;
  };
  watch(2, "k/a");
  watch(2, "k/b");
  EXPECT_NEAR(forwarded_in_ten_seconds(), 80, 8);
  clients.clear();
  EXPECT_EQ(forwarded_in_ten_seconds(), 0);
}

TEST_F(WatchTest, AListingOfSmallPagesReadsManyShardsAtOnce) {
  settings["storage.shards"] = "64";
  start();
  decree.lead_all(65, 1);
  write_many(300, "v");
  WatchClient& client = begin(2, "k/", kListing);
  std::vector<double> forwarded;  // at the opening, and at each page
  client.on_call = [&](auto&) { forwarded.push_back(metric(2, "grey_kv_forwarded_total")); };
  ASSERT_TRUE(world.run_until([&] { return client.is_synced; }));
  EXPECT_GE(forwarded.at(10) - forwarded[0], 32);
  EXPECT_EQ(client.mirror, data);
}

TEST_F(WatchTest, ATokenResumesOnAnotherNodeAfterALeaderChange) {
  start();
  WatchClient& first = watch(2, "k/");
  const std::string at_start = first.token();
  write_many(20, "1");
  world.run_for(10);
  first.watch = {};
  const Lines missed = sorted(write_many(20, "2"));
  world.run_for(5000);  // only the engine has them now
  decree.lead_all(9, 2);
  WatchClient& resumed = watch(3, "k/", kKvWatchPrefix, first.batch_token);
  WatchClient& one_key = watch(1, "k/7", 0, at_start);
  world.run_for(100);
  EXPECT_EQ(sorted(resumed.lines), missed);
  write("k/7", "3");
  world.run_for(10);
  EXPECT_EQ(resumed.mirror, data);
  EXPECT_EQ(one_key.lines, (Lines{"k/7=1", "k/7=2", "k/7=3"}));
}

TEST_F(WatchTest, AnOutageDelaysAWatchAndShowsInItsAge) {
  start();
  WatchClient& client = watch(3, "k/");
  world.run_for(5000);
  EXPECT_LT(client.watch->behind_ms(), 2500U);
  EXPECT_EQ(metric(1, "grey_kv_waiting_operations"), 0) << "polls are not delayed requests";
  decree.lead_all(9, 0);
  world.run_for(8000);
  EXPECT_GE(client.watch->behind_ms(), 8000U);
  EXPECT_EQ(start_code("k/", kKvWatchPrefix), KvCode::no_quorum);
  decree.lead_all(9, 2);
  world.run_for(100);
  const Lines expected = sorted(write_many(20, "v"));
  world.run_for(2000);
  EXPECT_EQ(sorted(client.lines), expected);
  EXPECT_LT(client.watch->behind_ms(), 2500U);
}

TEST_F(WatchTest, ThePartsOfATransactionHaveOneId) {
  start();
  ASSERT_NE(shard_of(view_of("a"), 8), shard_of(view_of("b"), 8));
  WatchClient& client = watch(2, "");
  const auto put_of = [](const char* key) { return TxnClient::operation(KvTxnVerb::put, key); };
  ASSERT_EQ(TxnClient().run(&world, servers[2]->plugin.get(), servers[2]->loop(), {},
                            {put_of("a"), put_of("b")}),
            KvCode::ok);
  world.run_for(500);
  ASSERT_EQ(client.txns.size(), 2U);
  EXPECT_EQ(client.txns[0], client.txns[1]);
  EXPECT_EQ(client.txns[0].second, 2U);
}

TEST_F(WatchTest, AListingOfManyPagesMissesNoConcurrentWrite) {
  start();
  const std::string padding(8000, '.');
  write_many(400, padding);
  std::mt19937 random(1);
  WatchClient& client = watch(2, "k/", kListing);
  client.refuses = [&random] { return random() % 3 == 0; };
  EXPECT_EQ(client.token(), "");
  for (int round = 0; round < 1000 && !client.is_synced; ++round) {
    for (int i = 0; i < 4; ++i) {
      const std::string key = "k/" + std::to_string(random() % 450);
      random() % 4 == 0 ? erase(key) : write(key, std::to_string(round) + padding);
    }
    if (client.paused) client.resume();
  }
  ASSERT_TRUE(client.is_synced) << client.message;
  EXPECT_GT(client.changes_while_listing, 0);
  client.refuses = nullptr;
  client.resume();
  world.run_for(100);
  EXPECT_TRUE(client.mirror == data);
  EXPECT_NE(client.token(), "");
}

TEST_F(WatchTest, AListingLeavesOutExpiredKeysAndMayBeEmpty) {
  start();
  for (const auto& [key, ttl_ms] : {std::pair("k/brief", 500), std::pair("k/long", 60'000)}) {
    KvRequest request = request_for(KvOperation::put, key, "v");
    request.ttl_ms = ttl_ms;
    ASSERT_EQ(finish(1, request).code, KvCode::ok);
  }
  WatchClient& early = watch(2, "k/brief", kKvWatchInitial);
  world.run_for(1000);
  EXPECT_EQ(early.lines, (Lines{"k/brief=v", "expired k/brief"}));
  WatchClient& late = watch(3, "k/", kListing);
  WatchClient& empty = watch(3, "none/", kListing);
  world.run_for(100);
  EXPECT_EQ(late.lines, Lines{"k/long=v"});
  EXPECT_NEAR(static_cast<double>(late.ttl_ms["k/long"]), 59'000, 200);
  EXPECT_EQ(empty.calls, (Lines{"opened", "synced"}));
}

TEST_F(WatchTest, ARefusedBatchIsOfferedAgainAndDelaysNobodyElse) {
  start();
  WatchClient& slow = watch(2, "k/");
  watch(2, "unrelated/");
  WatchClient& fast = watch(2, "k/");
  slow.refuses = [] { return true; };
  const Lines expected = sorted(write_many(30, "1"));
  world.run_for(5000);
  EXPECT_EQ(sorted(fast.lines), expected);
  EXPECT_EQ(slow.calls, (Lines{"opened", "events"}));
  WatchClient& twin = watch(3, "k/", kKvWatchPrefix, slow.token());
  int offers = 0;
  slow.refuses = [&offers] { return ++offers % 3 == 0; };
  for (int round = 0; round < 100; ++round) {
    slow.resume();
    write("k/" + std::to_string(round % 30), std::to_string(round));
  }
  slow.refuses = nullptr;
  slow.resume();
  world.run_for(100);
  EXPECT_EQ(fast.lines.size(), 130U);
  EXPECT_EQ(sorted(slow.lines), sorted(fast.lines));
  EXPECT_EQ(sorted(twin.lines), sorted(fast.lines)) << "the token was before the refused batch";
}

TEST_F(WatchTest, AWatcherMayResumeInsideTheCallThatRefuses) {
  start();
  WatchClient& client = watch(2, "k/");
  int offers = 0;
  client.refuses = [&] {
    if (++offers > 1) return false;
    client.watch->resume();
    return true;
  };
  client.on_call = [&client](const std::string&) { client.paused = false; };
  write("k/1", "v");
  world.run_for(10);
  EXPECT_EQ(client.lines, Lines{"k/1=v"});
}

TEST_F(WatchTest, LargeValuesAreReadFromTheEngineWhole) {
  start();
  const std::string since = watch(2, "{k}/").token();
  clients.clear();
  world.run_for(5000);
  for (const size_t size : {10, 700'000, 200'000, 200'000, 10}) {
    write("{k}/" + std::to_string(data.size()), std::string(size, 'x'));
  }
  WatchClient& client = watch(3, "{k}/", kKvWatchPrefix, since);
  world.run_for(100);
  EXPECT_TRUE(client.mirror == data);
}

TEST_F(WatchTest, OnlyAWatcherThatFallsBehindTheHistoryIsCompacted) {
  settings["watch_history"] = "16000";
  start();
  WatchClient& slow = watch(2, "k/1", 0);
  WatchClient& fast = watch(3, "k/1", 0);
  const std::string since = slow.token();
  slow.refuses = [] { return true; };
  world.run_for(10);
  std::vector<Answer> burst(100);
  const std::string value(200, 'x');
  for (Answer& each : burst) submit(1, request_for(KvOperation::put, "k/1", value), &each);
  world.run_for(5000);
  EXPECT_EQ(fast.lines.size(), burst.size());
  slow.resume();
  world.run_for(100);
  EXPECT_EQ(slow.end, kCompacted);
  EXPECT_EQ(slow.token(), since);
  EXPECT_EQ(start_code("k/1", 0, since), kCompacted);
  EXPECT_EQ(metric(2, "grey_kv_watches_compacted_total"), 2);
  EXPECT_EQ(start_code("k/1", 0, fast.token()), KvCode::ok);
}

TEST_F(WatchTest, AnOpenWatchKeepsItsAreaAndAClosedOneDoesNot) {
  settings["watch_retention"] = "2000000000";
  start();
  WatchClient& stays = watch(2, "k/");
  WatchClient& leaves = watch(2, "gone/");
  const std::string since = leaves.token();
  leaves.watch = {};
  for (int i = 0; i < 40; ++i) {
    decree.timestamp_ms += 250;
    world.run_for(250);
  }
  write("k/1", "v");
  world.run_for(10);
  EXPECT_EQ(stays.lines, Lines{"k/1=v"});
  EXPECT_EQ(start_code("gone/", kKvWatchPrefix, since), kCompacted);
}

TEST_F(WatchTest, ANewWatchRevivesALongUnusedArea) {
  settings["watch_retention"] = "2000000000";
  start();
  watch(2, "k/").watch = {};
  world.run_for(10'000);
  decree.timestamp_ms += 10'000;
  WatchClient& client = watch(2, "k/");
  const Lines expected = sorted(write_many(20, "v"));
  world.run_for(2000);
  EXPECT_EQ(client.end, std::nullopt);
  EXPECT_EQ(sorted(client.lines), expected);
}

TEST_F(WatchTest, AStuckTransactionOnAnotherKeyDoesNotPreventAWatch) {
  start();
  watch(2, "k/{b}other", 0).watch = {};
  const uint32_t home = group_of_shard(shard_of(view_of("a"), 8));
  decree.lead(home, 0);
  const KvTxnOperation puts[] = {TxnClient::operation(KvTxnVerb::put, "k/{a}"),
                                 TxnClient::operation(KvTxnVerb::put, "k/{b}")};
  KvTxnRequest request{};
  request.struct_size = sizeof(request);
  request.then_operations = puts;
  request.then_count = 2;
  request.deadline_ns = world.now_ns + 20'000'000'000;
  TxnClient stuck;
  query_interface<KvTransactions>(servers[2]->plugin.get())
      ->submit(servers[2]->loop(), &request, nullptr, &stuck);
  world.run_for(100);
  EXPECT_EQ(get(1, "k/{b}").code, KvCode::no_quorum) << "it is locked";
  EXPECT_EQ(start_code("k/{b}other", 0), KvCode::ok);
  decree.lead(home, 1);
  EXPECT_TRUE(world.run_until([&] { return stuck.ended; }, 30'000));
}

TEST_F(WatchTest, AListingOfUnreadableDataEndsTheWatch) {
  start();
  write("k", "v");
  const WriteOp truncated{WriteKind::put, 0, view_of("\x01k"), view_of("\x01")};
  WriteBatch batch{};
  batch.struct_size = sizeof(batch);
  batch.partition = group_of_shard(shard_of(view_of("k"), 8));
  batch.applied_index = decree.groups[batch.partition].committed.size();
  batch.applied_term = decree.groups[batch.partition].term;
  batch.ops = &truncated;
  batch.op_count = 1;
  ASSERT_TRUE(servers[0]->storage.real->try_write(&batch).ok());
  WatchClient& client = begin(2, "k", kKvWatchInitial);
  world.run_for(5000);
  EXPECT_EQ(client.end, KvCode::internal);
}

TEST_F(WatchTest, ManyListingsAtOnceAllComplete) {
  start();
  write_many(20, "v");
  for (int i = 0; i < 40; ++i) begin(2, "k/", kListing);
  ASSERT_TRUE(world.run_until([this] { return !clients[10].lines.empty(); }));
  for (size_t i = 0; i < 20; ++i) clients[i].watch = {};  // with reads in flight or queued
  world.run_for(400);
  for (size_t i = 20; i < 40; ++i) EXPECT_EQ(clients[i].mirror, data);
}

TEST_F(WatchTest, MoreThanSixteenAreasAreAllServed) {
  start();
  for (int i = 0; i < 20; ++i) watch(2, std::to_string(i) + "/");
  const std::string since = clients.back().token();
  for (int i = 0; i < 20; ++i) write(std::to_string(i) + "/k", "v");
  watch(3, "19/", kKvWatchPrefix, since);
  world.run_for(100);
  for (size_t i = 0; i < clients.size(); ++i) {
    EXPECT_EQ(clients[i].lines, Lines{std::to_string(std::min<size_t>(i, 19)) + "/k=v"});
  }
}

TEST_F(WatchTest, BadRequestsAndForeignTokensAreRefused) {
  start();
  const std::string since = watch(2, "k/1", 0).token();
  EXPECT_EQ(start_code("", 0), KvCode::bad_request);
  EXPECT_EQ(start_code("k/1", 4), KvCode::bad_request);
  EXPECT_EQ(start_code(std::string(40'000, 'k'), 0), KvCode::too_large);
  EXPECT_EQ(start_code("k/1", kKvWatchInitial, since), KvCode::bad_request);
  EXPECT_EQ(start_code("k/1", 0, since.substr(1)), KvCode::bad_request);
  EXPECT_EQ(start_code("k/", kKvWatchPrefix, since), KvCode::bad_request) << "other shards";
  WatchToken token;
  ASSERT_TRUE(decode_watch_token(since, &token));
  WatchToken foreign = token;
  ++foreign.cluster;
  EXPECT_EQ(start_code("k/1", 0, encode_watch_token(foreign)), kCompacted);
  token.positions[0] += history_position(1000, 0);
  EXPECT_EQ(start_code("k/1", 0, encode_watch_token(token)), kCompacted);
  EXPECT_EQ(metric(2, "grey_kv_watches"), 1);
}

TEST_F(WatchTest, WatchesNeedFeatureLevelThree) {
  start(kTimeLevel);
  EXPECT_EQ(start_code("k", 0), KvCode::not_implemented);
}

TEST_F(WatchTest, TheLimitCountsTheWatchesOfAllLoops) {
  settings["max_watches"] = "2";
  start();
  watch(2, "a/");
  watch(2, "b/");
  EXPECT_EQ(start_code("c/", kKvWatchPrefix), KvCode::busy);
  EXPECT_NE(clients.back().message.find("max_watches"), std::string::npos);
  watch(3, "c/");
  clients.front().watch = {};
  EXPECT_EQ(start_code("c/", kKvWatchPrefix), KvCode::ok);
  EXPECT_EQ(start_code("d/", kKvWatchPrefix), KvCode::busy);
}

TEST_F(WatchTest, AWatchCanBeReleasedInsideEachOfItsCalls) {
  start();
  write_many(20, "1");
  const auto release_in = [](WatchClient& client, const std::string& where) {
    client.on_call = [&client, where](const std::string& method) {
      if (method == where) client.watch = {};
    };
  };
  for (const char* where : {"opened", "events", "synced"})
    release_in(begin(2, "k/", kListing), where);
  release_in(begin(2, "k/"), "events");
  release_in(begin(2, "", 0), "ended");
  begin(2, "k/").watch = {};
  world.run_for(100);
  write_many(20, "2");
  world.run_for(2000);
  for (const WatchClient& client : clients) EXPECT_FALSE(client.watch);
  EXPECT_EQ(metric(2, "grey_kv_watches"), 0);
}

TEST_F(WatchTest, AWatcherCanReleaseOthersThatWaitForTheSameEvent) {
  start();
  for (int i = 0; i < 6; ++i) watch(2, "k", 0);
  for (WatchClient& client : clients) {
    client.on_call = [this](const std::string&) {
      for (WatchClient& each : clients) each.watch = {};
    };
  }
  write("k", "v");
  world.run_for(2000);
  const auto was_called = [](const WatchClient& client) { return !client.lines.empty(); };
  EXPECT_EQ(std::ranges::count_if(clients, was_called), 1);
}

TEST_F(WatchTest, ABatchsTokenStaysValidWhenTheWatcherAsksForTheToken) {
  start();
  WatchClient& client = watch(2, "k/");
  std::string asked;
  client.on_call = [&](const std::string&) { asked = client.token(); };
  write("k/1", "v");
  world.run_for(10);
  EXPECT_EQ(client.batch_token, asked);
}

TEST_F(WatchTest, AStoppingNodeEndsItsWatchesWithAUsableToken) {
  start();
  WatchClient& streaming = watch(2, "k/");
  WatchClient& paused = watch(2, "k/");
  paused.refuses = [] { return true; };
  write("k/1", "v");
  world.run_for(10);
  watch(2, "k/", kListing);
  begin(2, "new/");
  Stopped stopped;
  servers[1]->plugin->stop(&stopped);
  ASSERT_TRUE(world.run_until([&] { return stopped.done; }, 500));
  for (const WatchClient& client : clients) EXPECT_EQ(client.end, KvCode::starting);
  write("k/2", "v");
  WatchClient& first = watch(3, "k/", kKvWatchPrefix, streaming.token());
  WatchClient& second = watch(3, "k/", kKvWatchPrefix, paused.token());
  world.run_for(100);
  EXPECT_EQ(first.lines, Lines{"k/2=v"});
  EXPECT_EQ(second.mirror, data);
  clients.clear();
  servers[1]->kv = {};
  servers[1]->service = {};
  servers[1]->plugin = {};
}

}  // namespace
}  // namespace grey::kv
