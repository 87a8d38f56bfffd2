// Leases through whole nodes. Node 1 leads, and the holder is a client of node 2.
#include "layout/placement.h"
#include "layout/slots.h"
#include "testing/backup_taker.h"
#include "testing/lease_holder.h"
#include "testing/watch_client.h"

namespace grey::kv {
namespace {

constexpr uint64_t kTtlMs = 3000;

struct LeaseTest : ServiceTest {
  void start(uint32_t level = kTxnLevel) {
    prepare = [level](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = level;
    };
    make(3, 2);
    ASSERT_NE(group_of("a"), group_of("b"));
  }
  static uint32_t group_of(std::string_view key) {
    return group_of_shard(shard_of(view_of(key), 8));
  }
  LeaseHolder holder_at(uint32_t server, const LeaseId& id = kNoLease) {
    return {&world, servers[server - 1]->plugin.get(), servers[server - 1]->loop(1), id};
  }
  // A lease at home with "a", which has the keys "a" and "b".
  LeaseHolder hold_both(uint64_t ttl_ms = kTtlMs) {
    LeaseHolder holder = holder_at(2);
    EXPECT_EQ(holder.grant(ttl_ms, "a"), KvCode::ok) << holder.message;
    EXPECT_EQ(holder.attach({"a", "b"}), KvCode::ok);
    return holder;
  }
  static KvTxnOptions session() {
    KvTxnOptions options{};
    options.struct_size = sizeof(options);
    options.has_session = 1;
    options.serial = 1;
    return options;
  }
  bool exists(std::string_view key) { return get(3, key).code == KvCode::ok; }
  // Those of leases and timers, in all shards of node 3.
  size_t lease_records() {
    size_t count = 0;
    for (uint32_t group = 1; group <= 8; ++group) {
      AllItems page;
      const ScanRequest request = everything(group);
      servers[2]->storage.real->submit_scan(servers[2]->loop(), &request, &page);
      EXPECT_TRUE(world.run_until([&] { return page.done; }));
      for (const auto& [key, value] : page.items) {
        const bool of_lease = key >= lease_key(kNoLease) && key <= lease_count_key();
        if (of_lease || key.starts_with(timer_bound(0).substr(0, 2))) ++count;
      }
    }
    return count;
  }
};

TEST_F(LeaseTest, KeysLastWhileTheLeaseIsKeptAliveAndThenExpireEverywhere) {
  start();
  WatchClient watcher;
  watcher.open(servers[2]->plugin.get(), servers[2]->loop(), "");
  ASSERT_EQ(watcher.await_start(&world), KvCode::ok);
  const LeaseId id = hold_both().id;
  for (uint32_t i = 0; i < 9; ++i) {
    world.run_for(kTtlMs - 200);
    decree.lead_all(9, 1 + i % 3);
    ASSERT_EQ(holder_at(1 + i % 2, id).run(KvLeaseVerb::keep_alive), KvCode::ok);
  }
  world.run_for(kTtlMs - 100);
  EXPECT_EQ(watcher.mirror.size(), 2U);
  LeaseHolder holder = holder_at(3, id);
  ASSERT_EQ(holder.run(KvLeaseVerb::inspect), KvCode::ok);
  EXPECT_EQ(holder.response.ttl_ms, kTtlMs);
  EXPECT_NEAR(static_cast<double>(holder.response.remaining_ms), 100, 10);
  world.run_for(500);
  std::ranges::sort(watcher.lines);
  EXPECT_EQ(watcher.lines, (Lines{"a=value", "b=value", "expired a", "expired b"}));
  EXPECT_EQ(holder.run(KvLeaseVerb::keep_alive), KvCode::not_found);
  EXPECT_EQ(holder.attach({"b"}), KvCode::condition_failed);
  EXPECT_EQ(lease_records(), 0U);
}

TEST_F(LeaseTest, ReadsEventsAndBackupsReportTheLeasesWholeTtl) {
  start();
  WatchClient changes;
  changes.open(servers[2]->plugin.get(), servers[2]->loop(), "b", 0);
  ASSERT_EQ(changes.await_start(&world), KvCode::ok);
  hold_both();
  world.run_for(1000);
  for (const uint32_t server : {1U, 3U}) {
    const Answer answer = get(server, "b");
    EXPECT_EQ(answer.value, "value");
    EXPECT_EQ(answer.left_ms, kTtlMs);
  }
  WatchClient listing;
  listing.open(servers[2]->plugin.get(), servers[2]->loop(), "b", kKvWatchInitial);
  Taker taker(servers[0].get());
  ASSERT_TRUE(world.run_until([&] { return taker.over && listing.is_synced; }));
  EXPECT_EQ(changes.ttl_ms["b"], kTtlMs);
  EXPECT_EQ(listing.ttl_ms["b"], kTtlMs);
  EXPECT_EQ(taker.items["b"], "value");
  EXPECT_EQ(taker.left_ms["b"], kTtlMs);
  put(1, "b", "detached");
  EXPECT_EQ(get(3, "b").left_ms, 0U);
  world.run_for(2 * kTtlMs);
  EXPECT_TRUE(exists("b"));
  EXPECT_EQ(lease_records(), 0U);
}

TEST_F(LeaseTest, KeysInOtherShardsSurviveAnOutageOfTheHome) {
  start();
  LeaseHolder holder = hold_both();
  decree.lead(group_of("a"), 0);
  world.run_for(10 * kTtlMs);
  EXPECT_TRUE(exists("b"));
  decree.lead(group_of("a"), 3);
  world.run_for(1500);
  EXPECT_EQ(holder.run(KvLeaseVerb::keep_alive), KvCode::ok);
  world.run_for(kTtlMs - 100);
  EXPECT_TRUE(exists("a") && exists("b"));
  world.run_for(500);
  EXPECT_FALSE(exists("a") || exists("b"));
}

TEST_F(LeaseTest, AShardThatMissedTheEndOfALeaseDeletesItsKeysLater) {
  start();
  hold_both();
  decree.lead(group_of("b"), 0);
  world.run_for(2 * kTtlMs);
  EXPECT_FALSE(exists("a"));
  decree.lead(group_of("b"), 2);
  world.run_for(kTtlMs + 500);
  EXPECT_FALSE(exists("b"));
  EXPECT_EQ(lease_records(), 0U);
}

TEST_F(LeaseTest, ARevokeRespondsOnceAllKeysAreDeleted) {
  start();
  LeaseHolder holder = hold_both(60'000);
  std::vector<std::string> keys;
  for (int i = 0; i < 600; ++i) {
    keys.push_back((i < 400 ? "{b}" : "") + std::to_string(i));
    if (keys.size() == 50) {
      ASSERT_EQ(holder.attach(std::exchange(keys, {})), KvCode::ok);
    }
  }
  ASSERT_EQ(holder.run(KvLeaseVerb::revoke), KvCode::ok) << holder.message;
  EXPECT_EQ(holder.response.remaining_ms, 0U);
  EXPECT_EQ(lease_records(), 0U);
  EXPECT_FALSE(exists("a") || exists("{b}99") || exists("599"));
  EXPECT_EQ(holder.run(KvLeaseVerb::revoke), KvCode::not_found);
}

TEST_F(LeaseTest, AShardThatMissedARevokeDeletesItsKeysWithinAMinute) {
  start();
  LeaseHolder holder = hold_both(kMaxLeaseTtlMs);
  decree.lead(group_of("b"), 0);
  EXPECT_EQ(holder.run(KvLeaseVerb::revoke), KvCode::unknown_outcome);
  EXPECT_EQ(holder.run(KvLeaseVerb::keep_alive), KvCode::not_found);
  world.run_for(500);
  EXPECT_FALSE(exists("a"));
  EXPECT_EQ(holder.run(KvLeaseVerb::revoke), KvCode::not_found);
  decree.lead(group_of("b"), 1);
  world.run_for(61'000);
  EXPECT_FALSE(exists("b"));
  EXPECT_EQ(lease_records(), 0U);
}

TEST_F(LeaseTest, ARetryWithASessionGetsItsFirstResultAfterTheLeaseHasEnded) {
  start();
  LeaseHolder holder = hold_both();
  KvTxnOptions options = session();
  ASSERT_EQ(holder.attach({"a", "b"}, &options), KvCode::ok);
  ASSERT_EQ(holder.run(KvLeaseVerb::revoke), KvCode::ok);
  EXPECT_EQ(holder.attach({"a", "b"}, &options), KvCode::ok);
  ++options.serial;
  EXPECT_EQ(holder.attach({"a", "b"}, &options), KvCode::condition_failed);
  EXPECT_FALSE(exists("a") || exists("b"));
}

TEST_F(LeaseTest, ASessionDoesNotLetAnEndedLeaseWrite) {
  start();
  LeaseHolder holder = hold_both(kMaxLeaseTtlMs);
  decree.lead(group_of("b"), 0);
  ASSERT_EQ(holder.run(KvLeaseVerb::revoke), KvCode::unknown_outcome);
  decree.lead(group_of("b"), 1);  // its reference is still alive
  const KvTxnOptions options = session();
  EXPECT_EQ(holder.attach({"{b}new"}, &options), KvCode::condition_failed);
  EXPECT_FALSE(exists("{b}new"));
}

TEST_F(LeaseTest, ATransactionWithAnUnusableLeaseWritesNothing) {
  start();
  LeaseHolder holder = hold_both();
  const auto transact = [&](const KvTxnOperation& operation) {
    return TxnClient().run(&world, holder.service, holder.loop, {},
                           {TxnClient::operation(KvTxnVerb::put, "witness"), operation});
  };
  KvTxnOperation operation = holder.leased_put("c");
  operation.ttl_ms = 1000;
  EXPECT_EQ(transact(operation), KvCode::bad_request);
  operation = holder.leased_put("c");
  operation.verb = KvTxnVerb::erase;
  EXPECT_EQ(transact(operation), KvCode::bad_request);
  holder.id.back() ^= 1;
  EXPECT_EQ(transact(holder.leased_put("c")), KvCode::condition_failed);
  EXPECT_FALSE(exists("witness") || exists("c"));
}

TEST_F(LeaseTest, GrantsAreLimitedInTtlAndNumber) {
  settings["max_leases"] = "16";
  start();
  LeaseHolder holder = holder_at(2);
  EXPECT_EQ(holder.grant(kMinLeaseTtlMs - 1), KvCode::bad_request);
  EXPECT_EQ(holder.grant(kMaxLeaseTtlMs + 1), KvCode::bad_request);
  EXPECT_EQ(holder.run(KvLeaseVerb{4}), KvCode::bad_request);
  EXPECT_EQ(holder.grant(kMinLeaseTtlMs, "a"), KvCode::ok);
  EXPECT_EQ(holder.grant(kMaxLeaseTtlMs, "a"), KvCode::ok);
  EXPECT_EQ(holder.grant(kTtlMs, "a"), KvCode::busy);
  EXPECT_NE(holder.message.find("max_leases"), std::string::npos);
  EXPECT_EQ(holder.grant(kTtlMs, "b"), KvCode::ok);
  world.run_for(kMinLeaseTtlMs + 500);
  EXPECT_EQ(holder.grant(kTtlMs, "a"), KvCode::ok);
  EXPECT_EQ(servers[1]->node.host->metrics["grey_kv_leases_granted_total{}"], 4);
}

TEST_F(LeaseTest, ConcurrentKeepAlivesShareLogEntries) {
  start();
  std::vector<LeaseHolder> holders(300, holder_at(2));
  for (LeaseHolder& holder : holders) ASSERT_EQ(holder.grant(60'000, "a"), KvCode::ok);
  const auto& log = decree.groups[group_of("a")].committed;
  const size_t before = log.size();
  for (LeaseHolder& holder : holders) holder.submit(KvLeaseVerb::keep_alive);
  for (LeaseHolder& holder : holders) EXPECT_EQ(holder.await(), KvCode::ok);
  EXPECT_EQ(log.size() - before, 2U);
}

TEST_F(LeaseTest, AKeepAliveOutlastsAFullProposalQueue) {
  start();
  const LeaseId id = hold_both().id;
  for (const uint32_t server : {1, 2}) {
    LeaseHolder holder = holder_at(server, id);
    decree.refuse = make_status(StatusCode::busy);
    holder.submit(KvLeaseVerb::keep_alive);
    EXPECT_EQ(put(server, "a", "shed").code, KvCode::busy);
    world.run_for(200);
    decree.refuse = ok_status();
    EXPECT_EQ(holder.await(), KvCode::ok) << holder.message;
  }
}

TEST_F(LeaseTest, AStoppingNodeRespondsToARevokeInFlight) {
  start();
  LeaseHolder holder = hold_both();
  decree.hold_commits = true;
  holder.submit(KvLeaseVerb::revoke);
  world.run_for(10);
  Stopped stopped;
  servers[1]->plugin->stop(&stopped);
  ASSERT_TRUE(world.run_until([&] { return stopped.done; }));
  EXPECT_TRUE(holder.ended);
  EXPECT_EQ(holder.response.code, KvCode::unknown_outcome);
  servers[1]->kv = {};
  servers[1]->service = {};
  servers[1]->plugin = {};
}

TEST_F(LeaseTest, LeasesNeedFeatureLevelThree) {
  start(kTimeLevel);
  LeaseHolder holder = holder_at(2, make_lease_id(1, kTtlMs, 1, 1));
  EXPECT_EQ(holder.grant(kTtlMs), KvCode::not_implemented);
  EXPECT_EQ(holder.attach({"a"}), KvCode::not_implemented);
}

}  // namespace
}  // namespace grey::kv
