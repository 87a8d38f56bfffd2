// Expiry of keys and leases where it meets transactions, backups and failures.
#include "layout/placement.h"
#include "layout/slots.h"
#include "shard/txn_steps.h"
#include "testing/backup_taker.h"
#include "testing/lease_holder.h"

namespace grey::kv {
namespace {

// Node 1 leads all shards, and node 3 coordinates.
struct ExpiryTest : ServiceTest {
  void start(uint32_t level = kDeferredTtlLevel) {
    prepare = [level](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = level;
    };
    make(3, 2);
    ASSERT_NE(group_of("a"), group_of("b"));
    ASSERT_EQ(transact({put_for("a", 0), put_for("b", 0)}), KvCode::ok);
    world.run_for(100);
  }
  static uint32_t group_of(std::string_view key) {
    return group_of_shard(shard_of(view_of(key), 8));
  }
  static KvTxnOperation put_for(std::string_view key, uint64_t ttl_ms, uint32_t flags = 0) {
    KvTxnOperation put = TxnClient::operation(KvTxnVerb::put, key, flags);
    put.ttl_ms = ttl_ms;
    return put;
  }
  KvCode transact(const std::vector<KvTxnOperation>& then) {
    return TxnClient().run(&world, servers[1]->plugin.get(), servers[1]->loop(), {}, then);
  }
  LeaseHolder hold(uint64_t ttl_ms, const std::vector<std::string>& keys) {
    LeaseHolder holder(&world, servers[2]->plugin.get(), servers[2]->loop());
    EXPECT_EQ(holder.grant(ttl_ms, keys.front()), KvCode::ok);
    EXPECT_EQ(holder.attach(keys), KvCode::ok);
    return holder;
  }
  bool exists(std::string_view key) { return get(2, key).code == KvCode::ok; }
  size_t log_size(std::string_view key) { return decree.groups[group_of(key)].committed.size(); }

  // Prepares the operations in the shard of "b". The home shard does not respond until commit().
  void lock(std::vector<KvTxnOperation> then) {
    decree.lead(group_of("a"), 0);
    then.insert(then.begin(), put_for("a", 0));
    KvTxnRequest request{};
    request.struct_size = sizeof(request);
    request.then_operations = then.data();
    request.then_count = static_cast<uint32_t>(then.size());
    query_interface<KvTransactions>(servers[2]->plugin.get())
        ->submit(servers[2]->loop(), &request, nullptr, &locker);
    world.run_for(50);
  }
  void commit() {
    decree.lead(group_of("a"), 1);
    ASSERT_TRUE(world.run_until([this] { return locker.ended; }));
    ASSERT_EQ(locker.code, KvCode::ok) << locker.message;
  }
  // More keys than one sweep takes, in the shard of "b".
  static std::vector<std::string> many_keys() {
    std::vector<std::string> keys(kMostSwept + 50);
    for (size_t i = 0; i < keys.size(); ++i) keys[i] = "{b}" + std::to_string(i);
    return keys;
  }
  // The keys and "{b}free" are due within two seconds.
  void expect_only_locked_keys_to_stay(const std::vector<std::string>& keys) {
    std::vector<KvTxnOperation> gets;
    gets.reserve(keys.size());
    for (const auto& key : keys) gets.push_back(TxnClient::operation(KvTxnVerb::get, key));
    lock(gets);
    servers[2]->kill();
    world.run_for(3000);
    EXPECT_FALSE(exists("{b}free"));
    EXPECT_TRUE(exists(keys.front()) && exists(keys.back()));
    const size_t entries = log_size("b");
    world.run_for(3000);
    EXPECT_EQ(log_size("b"), entries) << "the shard is idle";
    decree.lead(group_of("a"), 1);
    world.run_for(2000);
    EXPECT_EQ(servers[0]->node.host->metrics["grey_kv_keys_expired_total{}"], keys.size() + 1);
  }
  // Keep-alives fail between the two calls of `set_fault`, for longer than the TTL.
  void expect_lease_to_outlast(const std::function<void(bool)>& set_fault) {
    start();
    LeaseHolder holder = hold(3000, {"a", "b"});
    set_fault(true);
    for (int i = 0; i < 10; ++i) {
      world.run_for(500);
      EXPECT_NE(holder.run(KvLeaseVerb::keep_alive), KvCode::ok);
    }
    set_fault(false);
    world.run_for(500);
    EXPECT_EQ(holder.run(KvLeaseVerb::keep_alive), KvCode::ok);
    EXPECT_TRUE(exists("a") && exists("b"));
    world.run_for(4500);
    EXPECT_FALSE(exists("a") || exists("b")) << "the clock runs again";
  }

  TxnClient locker;
};

TEST_F(ExpiryTest, LockedKeysDoNotStopTheSweep) {
  start();
  const auto keys = many_keys();
  std::vector<KvTxnOperation> puts;
  puts.reserve(keys.size());
  for (const auto& key : keys) puts.push_back(put_for(key, 1000));
  ASSERT_EQ(transact(puts), KvCode::ok);
  hold(2000, {"{b}free"});
  expect_only_locked_keys_to_stay(keys);
}

TEST_F(ExpiryTest, LockedKeysDoNotKeepTheOtherKeysOfTheirLease) {
  start();
  ASSERT_EQ(hold(1000, many_keys()).attach({"{b}free"}), KvCode::ok);
  expect_only_locked_keys_to_stay(many_keys());
}

TEST_F(ExpiryTest, LeasesWithLockedKeysDoNotStopTheSweep) {
  start();
  for (const auto& key : many_keys()) hold(1900, {key});
  hold(2000, {"{b}free"});
  expect_only_locked_keys_to_stay(many_keys());
}

TEST_F(ExpiryTest, ANewTtlStartsWhenItsTransactionTakesEffect) {
  start();
  ASSERT_EQ(transact({put_for("{b}kept", 60'000)}), KvCode::ok);
  lock({put_for("b", 500), put_for("{b}kept", 0, kKeepTtl)});
  world.run_for(1000);
  commit();
  world.run_for(450);
  EXPECT_TRUE(exists("b"));
  world.run_for(150);
  EXPECT_FALSE(exists("b"));
  EXPECT_LT(get(1, "{b}kept").left_ms, 58'500U);
}

TEST_F(ExpiryTest, ALeaseOutlastsTheLossOfTheWriteQuorum) {
  expect_lease_to_outlast([this](bool fails) { decree.writable = !fails; });
}

TEST_F(ExpiryTest, ALeaseOutlastsAFullLogDisk) {
  expect_lease_to_outlast([this](bool fails) {
    decree.refuse = fails ? make_status(StatusCode::no_space) : ok_status();
  });
}

TEST_F(ExpiryTest, ALeaseOutlastsStalledCommits) {
  expect_lease_to_outlast([this](bool fails) {
    decree.hold_commits = fails;
    if (!fails) decree.release_commits();
  });
}

TEST_F(ExpiryTest, ATtlPausesWhileItsPutCannotCommit) {
  start();
  ASSERT_EQ(transact({put_for("b", 1)}), KvCode::ok);  // starts the shard's clock
  world.run_for(2000);
  decree.hold_commits = true;
  ASSERT_EQ(transact({put_for("b", 500)}), KvCode::unknown_outcome);
  decree.hold_commits = false;
  decree.release_commits();
  world.run_for(300);
  EXPECT_TRUE(exists("b"));
  world.run_for(500);
  EXPECT_FALSE(exists("b"));
}

TEST_F(ExpiryTest, KeysExpireAfterABackupHasAbandonedItsHold) {
  start();
  ASSERT_EQ(transact({put_for("b", 1000)}), KvCode::ok);
  const size_t entries = log_size("b");
  const Taker taker(servers[2].get());
  ASSERT_TRUE(world.run_until([&] { return log_size("b") > entries; }));
  servers[2]->kill();
  world.run_for(10'000);
  EXPECT_FALSE(exists("b"));
}

TEST_F(ExpiryTest, TheHomeFinishesARevokeWhoseCoordinatorHasCrashed) {
  start();
  LeaseHolder holder = hold(600'000, {"a", "b", "d"});
  world.run_for(100);
  decree.lead(group_of("d"), 0);
  const size_t entries = log_size("a");
  holder.submit(KvLeaseVerb::revoke);
  ASSERT_TRUE(world.run_until([&] { return log_size("a") > entries; }));
  servers[2]->kill();
  world.run_for(100);
  ASSERT_TRUE(exists("a") && exists("b"));
  world.run_for(500);
  EXPECT_FALSE(exists("a") || exists("b"));
  world.run_for(5000);
  decree.lead(group_of("d"), 1);
  world.run_for(2500);
  EXPECT_FALSE(exists("d"));
  LeaseHolder retry(&world, servers[1]->plugin.get(), servers[1]->loop(), holder.id);
  EXPECT_EQ(retry.run(KvLeaseVerb::revoke), KvCode::ok);
  EXPECT_EQ(retry.run(KvLeaseVerb::revoke), KvCode::not_found);
}

TEST_F(ExpiryTest, TheHomeFinishesARevokeThatHasTimedOut) {
  start();
  LeaseHolder holder = hold(600'000, {"a", "b"});
  decree.lead(group_of("b"), 0);
  ASSERT_EQ(holder.run(KvLeaseVerb::revoke), KvCode::unknown_outcome);
  world.run_for(500);
  EXPECT_FALSE(exists("a"));
  decree.lead(group_of("b"), 1);
  world.run_for(2500);
  EXPECT_FALSE(exists("b"));
}

TEST_F(ExpiryTest, LevelThreeGetsOnlyCommandsThatItsReplicasKnow) {
  start(kTxnLevel);
  ASSERT_EQ(transact({put_for("a", 0), put_for("b", 5000)}), KvCode::ok);
  ASSERT_EQ(hold(5000, {"{b}leased"}).run(KvLeaseVerb::revoke), KvCode::ok);
  for (const Decree::Entry& entry : decree.groups[group_of("b")].committed) {
    const ByteView command = entry.payload.view();
    TxnPart part;
    TxnList list;
    std::vector<LeaseStep> steps;
    EXPECT_FALSE(decode_txn_part(command, &part).ok() && part.defers_ttls);
    EXPECT_FALSE(decode_txn_list(command, &list).ok() && list.stamp != 0);
    if (ShardTime stamp = 0; !decode_lease_steps(command, &stamp, &steps).ok()) continue;
    EXPECT_FALSE(steps.front().verb == LeaseVerb::close && steps.front().amount != 0);
  }
}

}  // namespace
}  // namespace grey::kv
