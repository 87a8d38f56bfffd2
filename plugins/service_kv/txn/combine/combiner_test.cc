// Shared commits through whole nodes, whose logs commit in rounds. Node 1 leads and combines.
#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "layout/placement.h"
#include "layout/slots.h"
#include "shard/txn_steps.h"
#include "testing/service_fixture.h"
#include "testing/txn_client.h"

namespace grey::kv {
namespace {

struct CombinerTest : ServiceTest {
  // Adds 1 to its keys, in one transaction after the other. The first key is in its home.
  struct Client {
    std::vector<std::string> keys;
    uint32_t server = 1;
    bool continues = true;
    bool is_open = false;
    uint64_t commits = 0;
    uint64_t doubts = 0;
    TxnClient txn = {};
  };

  void start(const char* sharing = nullptr) {
    if (sharing) settings["shared_commits"] = sharing;
    prepare = [](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = kCombineLevel;
    };
    make(3);
    join({key_in(2), key_in(3)});  // waits for the feature level
    finish_all();
    clients.clear();
  }

  // Each call returns another key.
  std::string key_in(uint32_t group) {
    for (;;) {
      std::string key = std::to_string(next_key++);
      if (group_of_shard(shard_of(view_of(key), 8)) == group) return key;
    }
  }
  Client& join(std::vector<std::string> keys, uint32_t server = 1) {
    Client& client = clients.emplace_back(Client{std::move(keys), server});
    begin(&client);
    return client;
  }
  // They have keys of their own in `home`.
  void join_crowd(uint32_t home, const std::string& hot, uint32_t server = 1) {
    for (int i = 0; i < 6; ++i) join({key_in(home), hot}, server);
  }
  void begin(Client* client) {
    static constexpr char kAmount[8] = {1};
    std::vector<KvTxnOperation> adds;
    for (const std::string& key : client->keys) {
      adds.push_back(TxnClient::operation(KvTxnVerb::add, key));
      adds.back().value = TxnClient::borrow({kAmount, sizeof(kAmount)});
    }
    KvTxnRequest request{};
    request.struct_size = sizeof(request);
    request.then_operations = adds.data();
    request.then_count = static_cast<uint32_t>(adds.size());
    request.deadline_ns = world.now_ns + 40'000'000'000;
    client->is_open = true;
    client->txn.ended = false;
    Server& at = *servers[client->server - 1];
    query_interface<KvTransactions>(at.kv.get())
        ->submit(at.loop(), &request, nullptr, &client->txn);
  }

  void run_rounds(int count, uint64_t round_ms = 40) {
    for (int i = 0; i < count; ++i) {
      decree.release_commits();
      decree.hold_commits = true;
      world.run_for(5);
      for (Client& client : clients) {
        if (!client.is_open || !client.txn.ended) continue;
        client.is_open = false;
        client.commits += client.txn.code == KvCode::ok ? 1 : 0;
        client.doubts += client.txn.code == KvCode::unknown_outcome ? 1 : 0;
        if (client.continues) begin(&client);
      }
      world.run_for(round_ms - 5);
    }
  }
  template <typename Condition>
  bool run_rounds_until(Condition condition, uint64_t round_ms = 40) {
    for (int i = 0; i < 500 && !condition(); ++i) run_rounds(1, round_ms);
    return condition();
  }
  void finish_all() {
    for (Client& client : clients) client.continues = false;
    EXPECT_TRUE(
        run_rounds_until([this] { return std::ranges::none_of(clients, &Client::is_open); }));
    decree.release_commits();
    world.run_for(100);  // for the resolves
  }
  void expect_exact_sums(uint32_t server) {
    std::map<std::string, uint64_t> sums;
    for (const Client& client : clients) {
      EXPECT_EQ(client.doubts, 0U);
      for (const std::string& key : client.keys) sums[key] += client.commits;
    }
    for (const auto& [key, sum] : sums) EXPECT_EQ(get(server, key).value, std::to_string(sum));
  }

  double combined() { return servers[0]->node.host->metrics["grey_txn_combined_total{}"]; }
  uint64_t commits() const {
    uint64_t sum = 0;
    for (const Client& client : clients) sum += client.commits;
    return sum;
  }
  // The steps with this role in the group's log, counted by their home.
  std::map<uint32_t, size_t> steps(uint32_t group, PartRole role) {
    std::map<uint32_t, size_t> counts;
    for (const Decree::Entry& entry : decree.groups[group].committed) {
      TxnPart part;
      const ByteView command = entry.payload.view();
      if (is_txn_part(command) && decode_txn_part(command, &part).ok() && part.role == role) {
        ++counts[part.home];
      }
    }
    return counts;
  }

  // Node 2 takes over the group, and never responds to its writes.
  void stall(uint32_t group) {
    servers[1]->consensus->behind = true;
    decree.lead(group, 2);
  }
  void catch_up(uint32_t server) {
    TestConsensus& consensus = *servers[server - 1]->consensus;
    consensus.behind = false;
    for (const auto& entry : consensus.groups) entry.second->catch_up();
  }

  // Node 1 fails when it has acknowledged a shared commit to clients that do not use group 1. That
  // group continues from an outdated replica, as after a recovery. Returns how many of these
  // clients have lost a commit.
  size_t lose_group_after_commit() {
    const size_t kept = decree.groups[1].committed.size();
    servers[1]->consensus->behind = servers[2]->consensus->behind = true;
    const std::string hot = key_in(3);
    for (uint32_t i = 0; i < 12; ++i) join({key_in(i % 2 == 0 ? 2 : 1), hot});
    run_rounds(30);
    const double shared = combined();
    const uint64_t before = clients[0].commits;
    EXPECT_TRUE(run_rounds_until([&] { return clients[0].commits > before; }));
    EXPECT_GT(combined(), shared);

    servers[0]->kill();
    decree.groups[1].committed.resize(kept);
    decree.hold_commits = false;
    catch_up(2);
    catch_up(3);
    decree.lead_all(9, 2);
    world.run_for(2000);
    size_t losers = 0;
    for (size_t i = 0; i < clients.size(); i += 2) {
      const Answer stored = get(2, clients[i].keys[0]);
      EXPECT_EQ(stored.code, KvCode::ok);
      if (stored.value != std::to_string(clients[i].commits)) ++losers;
    }
    return losers;
  }

  std::deque<Client> clients;
  uint32_t next_key = 0;
};

TEST_F(CombinerTest, EachHomeDecidesItsOwnTransactions) {
  start();
  const std::string hot = key_in(1);
  for (const uint32_t home : {2U, 3U, 4U}) join_crowd(home, hot, home - 1);
  run_rounds(60);
  finish_all();
  EXPECT_GT(combined(), 0.7 * static_cast<double>(commits()));
  for (const uint32_t home : {2U, 3U, 4U}) {
    const auto holds = steps(home, PartRole::hold);
    EXPECT_EQ(holds.size(), 1U);
    EXPECT_TRUE(holds.contains(home));
  }
  expect_exact_sums(2);
}

TEST_F(CombinerTest, TheLossOfAShardDropsNoTransactionOfOtherShards) {
  start();
  EXPECT_EQ(lose_group_after_commit(), 0U);
}

TEST_F(CombinerTest, WithAnyHomeTheLossOfAShardCanDropThem) {
  start("any_home");
  EXPECT_GT(lose_group_after_commit(), 0U);
}

TEST_F(CombinerTest, CanBeTurnedOff) {
  start("none");
  join_crowd(2, key_in(1));
  run_rounds(40);
  finish_all();
  EXPECT_TRUE(steps(1, PartRole::hold).empty());
  EXPECT_TRUE(steps(1, PartRole::combinable).empty());
  expect_exact_sums(2);
}

// Without shared commits, each would lock the key for two rounds.
TEST_F(CombinerTest, TransactionsThatCannotShareAreNotSlowedDown) {
  start();
  const std::string hot = key_in(1);
  for (uint32_t home = 2; home <= 8; ++home) join({key_in(home), hot});
  run_rounds(20);
  const uint64_t before = commits();
  run_rounds(100);
  EXPECT_GE(commits() - before, 48U);
  finish_all();
  expect_exact_sums(2);
}

// The counter is in the home, so the transactions would not lock it.
TEST_F(CombinerTest, CombiningEndsWithTheConflict) {
  start();
  const std::string counter = key_in(3);
  const std::string hot = key_in(2);
  for (int i = 0; i < 10; ++i) join({counter, key_in(1), hot});
  join_crowd(4, counter);
  run_rounds(40);
  ASSERT_GT(combined(), 20);

  for (Client& client : clients) {
    client.continues = client.keys.size() == 3;
    client.keys.resize(2);
  }
  run_rounds(50);
  const auto holds = steps(3, PartRole::hold);
  const uint64_t before = commits();
  run_rounds(40);
  EXPECT_EQ(steps(3, PartRole::hold), holds);
  EXPECT_GE(commits() - before, 10U * 19);
  finish_all();
}

TEST_F(CombinerTest, AGracefulStopLeavesNothingInDoubt) {
  start();
  const std::string hot = key_in(1);
  for (const uint32_t home : {2U, 3U, 4U}) join_crowd(home, hot, 2);
  run_rounds(30);
  const double shared = combined();
  ASSERT_TRUE(run_rounds_until([&] { return combined() > shared; }));
  Stopped drained;
  servers[0]->plugin->drain(&drained);
  for (int i = 1; !drained.done; ++i) {
    ASSERT_LT(i, 1000);
    i % 45 == 0 ? run_rounds(1, 10) : static_cast<void>(world.run_for(10));
  }
  servers[0]->kill();
  decree.lead_all(9, 3);
  finish_all();
  expect_exact_sums(2);
}

TEST_F(CombinerTest, ABatchOutlastsALeaderTransfer) {
  start();
  const std::string hot = key_in(1);
  for (const uint32_t home : {2U, 3U}) join_crowd(home, hot, 2);
  run_rounds(30);
  const auto holds = steps(1, PartRole::hold);
  ASSERT_TRUE(run_rounds_until([&] { return steps(1, PartRole::hold) != holds; }));
  run_rounds(1);
  decree.lead(1, 3);
  world.run_for(4000);  // while its commit is pending
  finish_all();
  expect_exact_sums(2);
}

TEST_F(CombinerTest, BatchesCommitWithSlowRounds) {
  start();
  join_crowd(2, key_in(1));
  run_rounds(15, 700);
  const double shared = combined();
  run_rounds(12, 700);
  EXPECT_GE(combined() - shared, 8);
  finish_all();
  expect_exact_sums(2);
}

TEST_F(CombinerTest, AStalledBatchDoesNotKeepOtherKeysWaiting) {
  start();
  const std::string first = key_in(3);
  const std::string second = key_in(4);
  join_crowd(5, second);
  join_crowd(2, first);
  for (int i = 0; i < 6; ++i) join({key_in(6), first, second});
  run_rounds(40);
  const auto stages = steps(2, PartRole::stage);
  ASSERT_TRUE(run_rounds_until([&] { return steps(2, PartRole::stage) != stages; }));
  stall(2);
  run_rounds(100);
  const uint64_t before = clients[0].commits;
  run_rounds(100);
  EXPECT_GT(clients[0].commits, before);
  catch_up(2);
  finish_all();
}

TEST_F(CombinerTest, WithAnyHomeAnUnavailableHomeKeepsNoKeyOfAnotherShardLocked) {
  start("any_home");
  // After this contention, writers of the hot key go straight to the combiner of group 1.
  const std::string hot = key_in(2);
  join_crowd(1, hot);
  run_rounds(20);
  finish_all();
  ASSERT_GT(combined(), 2);

  decree.hold_commits = true;
  join({key_in(1), hot});
  const Client& bystander = join({key_in(3), hot});
  world.run_for(20);
  stall(1);
  decree.release_commits();
  world.run_for(1500);
  EXPECT_TRUE(bystander.txn.ended);
  EXPECT_EQ(bystander.txn.code, KvCode::ok);
  catch_up(2);
  finish_all();
}

}  // namespace
}  // namespace grey::kv
