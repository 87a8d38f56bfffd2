// Transactions across shards through whole nodes, with the coordinator stopped between its steps.
#include <map>
#include <set>

#include "grey/kv_transactions.h"
#include "layout/placement.h"
#include "layout/slots.h"
#include "shard/txn_steps.h"
#include "testing/backup_taker.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

using Texts = std::vector<std::string>;

struct TransactionAnswer final : KvTransactionDone {
  void done(const KvTxnResponse* given) noexcept override {
    ++calls;
    response = *given;
    message = given->message;
    for (uint32_t i = 0; i < given->result_count; ++i) {
      values.push_back(string_of(given->results[i].value));
    }
  }
  int calls = 0;
  KvTxnResponse response{};
  std::string message;
  Texts values;
};

// "a" is written first, so its shard is the home. Node 1 leads, and node 3 coordinates.
struct CrossShardTest : ServiceTest {
  void SetUp() override {
    prepare = [](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = kTxnLevel;
    };
    make(3, 2);
    ASSERT_NE(group_of("a"), group_of("b"));
    put(1, "a", "10");
    put(1, "b", "20");
  }

  static uint32_t group_of(std::string_view key) {
    return group_of_shard(shard_of(view_of(key), 8));
  }
  void begin(uint32_t server, KvTxnVerb verb, const KvTxnOptions& options, TransactionAnswer* out) {
    static constexpr int64_t kAmount = 1;
    const BufferRef amount{reinterpret_cast<const uint8_t*>(&kAmount), sizeof(kAmount), nullptr};
    const KvTxnOperation then[] = {{verb, 0, 0, {}, {view_of("a").data, 1, nullptr}, amount},
                                   {verb, 0, 0, {}, {view_of("b").data, 1, nullptr}, amount}};
    KvTxnRequest request{};
    request.struct_size = sizeof(request);
    request.then_operations = then;
    request.then_count = 2;
    Server& at = *servers[server - 1];
    query_interface<KvTransactions>(at.plugin.get())->submit(at.loop(), &request, &options, out);
  }
  TransactionAnswer run(uint32_t server, KvTxnVerb verb, const KvTxnOptions& options = {}) {
    TransactionAnswer answer;
    begin(server, verb, options, &answer);
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    return answer;
  }
  size_t log_size(std::string_view key) { return decree.groups[group_of(key)].committed.size(); }

  // Leaves "b" locked, and the home without a leader.
  void stop_before_commit() {
    ASSERT_EQ(run(3, KvTxnVerb::get).response.code, KvCode::ok);  // waits for the feature level
    decree.lead(group_of("a"), 0);
    const size_t before = log_size("b");
    begin(3, KvTxnVerb::add, {}, &stopped);
    ASSERT_TRUE(world.run_until([&] { return log_size("b") > before; }));
    world.run_for(10);
  }
  void kill_before_commit() {
    stop_before_commit();
    servers[2]->kill();
    decree.lead(group_of("a"), 1);
  }
  void kill_before_resolve() {
    stop_before_commit();
    decree.lead(group_of("b"), 0);
    decree.lead(group_of("a"), 1);
    ASSERT_TRUE(world.run_until([&] { return stopped.calls != 0; }));
    ASSERT_EQ(stopped.values, (Texts{"11", "21"}));
    servers[2]->kill();
    decree.lead(group_of("b"), 1);
  }
  size_t open_records() {
    return count_records(txn_record_prefix(TxnRecord::lock)) +
           count_records(txn_record_prefix(TxnRecord::decision));
  }
  // In node 1's engine.
  size_t count_records(const std::string& prefix) {
    size_t count = 0;
    for (const char* key : {"a", "b"}) {
      AllItems page;
      const ScanRequest request = everything(group_of(key));
      servers[0]->storage.real->submit_scan(servers[0]->loop(), &request, &page);
      EXPECT_TRUE(world.run_until([&] { return page.done; }));
      for (const auto& [name, value] : page.items) count += name.starts_with(prefix);
    }
    return count;
  }

  TransactionAnswer stopped;
};

TEST_F(CrossShardTest, CommitsThroughAnyNodeAndReadsWithoutLogEntries) {
  for (const uint32_t server : {1U, 2U, 3U}) {
    const Texts expected{std::to_string(10 + server), std::to_string(20 + server)};
    EXPECT_EQ(run(server, KvTxnVerb::add).values, expected);
    EXPECT_EQ(get(1 + server % 3, "b").value, expected[1]);
  }
  world.run_for(500);
  EXPECT_EQ(open_records(), 0U);
  const size_t entries = log_size("a") + log_size("b");
  EXPECT_EQ(run(2, KvTxnVerb::get).values, (Texts{"13", "23"}));
  EXPECT_EQ(log_size("a") + log_size("b"), entries);
}

TEST_F(CrossShardTest, ARetryThroughAnotherNodeIsNotAppliedAgain) {
  KvTxnOptions options{};
  options.has_session = 1;
  options.serial = 1;
  EXPECT_EQ(run(1, KvTxnVerb::add, options).response.repeated, 0U);
  const TransactionAnswer again = run(2, KvTxnVerb::add, options);
  EXPECT_EQ(again.response.repeated, 1U);
  EXPECT_EQ(again.response.held, 1U);
  EXPECT_EQ(run(3, KvTxnVerb::get).values, (Texts{"11", "21"}));
  EXPECT_EQ(run(2, KvTxnVerb::erase, options).response.code, KvCode::bad_request);
}

TEST_F(CrossShardTest, AFailureInAParticipantAbortsOnlyIfAsked) {
  put(1, "b", "text");
  KvTxnOptions options{};
  options.abort_on_error = 1;
  const TransactionAnswer aborted = run(2, KvTxnVerb::add, options);
  EXPECT_EQ(aborted.response.aborted, 1U);
  EXPECT_EQ(aborted.response.failed_operation, 1U);
  EXPECT_EQ(get(1, "a").value, "10");
  EXPECT_EQ(run(2, KvTxnVerb::add).values, (Texts{"11", ""}));
}

TEST_F(CrossShardTest, AnUndecidedLockBlocksNoReadAndNoWriteForLong) {
  kill_before_commit();
  const uint64_t began_ns = world.now_ns;
  EXPECT_EQ(get(2, "b").value, "20");
  EXPECT_EQ(run(2, KvTxnVerb::get).values, (Texts{"10", "20"}));
  EXPECT_EQ(open_records(), 1U) << "the reads did not wait for the lock";
  EXPECT_EQ(put(2, "b", "30").code, KvCode::ok);
  EXPECT_LT(world.now_ns - began_ns, 1'100'000'000U);
  EXPECT_EQ(run(2, KvTxnVerb::get).values, (Texts{"10", "30"}));
}

TEST_F(CrossShardTest, AReadCompletesACommittedTransaction) {
  kill_before_resolve();
  EXPECT_EQ(get(2, "b").value, "21");
  world.run_for(7000);
  EXPECT_EQ(open_records(), 0U);
}

TEST_F(CrossShardTest, AReadNamesTheHomeThatItCannotReach) {
  stop_before_commit();
  servers[2]->kill();
  const Answer answer = get(1, "b");
  EXPECT_EQ(answer.code, KvCode::no_quorum);
  EXPECT_NE(answer.message.find(group_name(group_of("a"))), std::string::npos) << answer.message;
  KvRequest stale = request_for(KvOperation::get, "b", "");
  stale.consistency = KvConsistency::stale;
  const Answer old = finish(1, stale);
  EXPECT_EQ(old.value, "20");
  EXPECT_GE(old.age_ms, 1000U) << "its age counts from the lock";
  EXPECT_EQ(put(2, "b", "30").code, KvCode::busy);
}

TEST_F(CrossShardTest, AWriteThatWaitsForALockDoesNotDelayAnotherConnectionsRead) {
  stop_before_commit();
  KvCredentials credentials{};
  credentials.struct_size = sizeof(credentials);
  credentials.remote_address = "127.0.0.1:40000";
  Loop* loop = servers[0]->loop();
  const auto access = query_interface<KvAccess>(servers[0]->kv.get());
  const auto caller = Ref<KvCaller>::adopt(access->sign_in(loop, &credentials));
  Answer write;
  Answer read;
  submit(1, request_for(KvOperation::put, "b", "30"), &write);
  KvRequest stale = request_for(KvOperation::get, "b", "");
  stale.consistency = KvConsistency::stale;
  query_interface<KvService>(caller.get())->submit(loop, &stale, &read);
  world.run_for(100);
  EXPECT_EQ(read.value, "20");
  EXPECT_EQ(write.calls, 0);
  EXPECT_TRUE(world.run_until([&] { return write.calls != 0 && read.calls != 0; }));
}

TEST_F(CrossShardTest, AnExpiredTimeoutIsNotBlamedOnTheQuorum) {
  KvRequest request = request_for(KvOperation::put, "b", "30");
  request.deadline_ns = world.now_ns;
  const Answer answer = finish(2, request);
  EXPECT_EQ(answer.code, KvCode::read_only);
  EXPECT_TRUE(answer.message.starts_with("the timeout expired")) << answer.message;
}

TEST_F(CrossShardTest, AKeyThatExpiredUnderALockIsSweptAfterwards) {
  for (const auto& [key, ttl_ms] : {std::pair{"b", 300}, {"{b}later", 500}, {"{b}last", 700}}) {
    KvRequest request = request_for(KvOperation::put, key, "20");
    request.ttl_ms = static_cast<uint64_t>(ttl_ms);
    ASSERT_EQ(finish(1, request).code, KvCode::ok);
  }
  stop_before_commit();
  servers[2]->kill();
  world.run_for(1000);
  EXPECT_EQ(count_records("\1b"), 1U);
  decree.lead(group_of("a"), 1);
  world.run_for(5000);
  EXPECT_EQ(count_records("\1b"), 0U);
}

TEST_F(CrossShardTest, ABackupIncludesACommittedTransactionThatIsStillLocked) {
  kill_before_resolve();
  Taker taker(servers[0].get());
  ASSERT_TRUE(world.run_until([&] { return taker.over; }));
  EXPECT_EQ(taker.items, (std::map<std::string, std::string>{{"a", "11"}, {"b", "21"}}));
}

TEST_F(CrossShardTest, ALargeTransactionIsPreparedOverSeveralIterations) {
  const Buffer keys = Buffer::copy_of("abcdefghijklmnop");
  const Buffer value = Buffer::copy_of(std::string(512 << 10, 'v'));
  std::vector<KvTxnOperation> then;
  std::map<uint32_t, size_t> unprepared;  // log sizes by group
  ASSERT_EQ(run(1, KvTxnVerb::get).response.code, KvCode::ok);
  for (size_t i = 0; i < keys.size(); ++i) {
    then.push_back({KvTxnVerb::put, 0, 0, {}, {keys.view().data + i, 1, nullptr}, value.ref()});
    unprepared[group_of(keys.text().substr(i, 1))] = log_size(keys.text().substr(i, 1));
  }
  unprepared.erase(group_of("a"));
  KvTxnRequest request{};
  request.struct_size = sizeof(request);
  request.then_operations = then.data();
  request.then_count = static_cast<uint32_t>(then.size());
  const KvTxnOptions options{};
  TransactionAnswer answer;
  query_interface<KvTransactions>(servers[0]->plugin.get())
      ->submit(servers[0]->loop(), &request, &options, &answer);
  std::set<uint64_t> times_ns;
  const auto has_grown = [this](const auto& log) {
    return decree.groups[log.first].committed.size() > log.second;
  };
  ASSERT_TRUE(world.run_until([&] {
    if (std::erase_if(unprepared, has_grown) != 0) times_ns.insert(world.now_ns);
    return answer.calls != 0;
  }));
  EXPECT_EQ(answer.response.code, KvCode::ok) << answer.message;
  EXPECT_TRUE(unprepared.empty());
  EXPECT_GE(times_ns.size(), 3U);
}

TEST_F(CrossShardTest, AFullDiskRefusesNewTransactionsButResolvesOpenOnes) {
  kill_before_resolve();
  decree.no_space = true;
  EXPECT_EQ(run(2, KvTxnVerb::add).response.code, KvCode::no_space);
  EXPECT_EQ(run(2, KvTxnVerb::get).values, (Texts{"11", "21"}));
  EXPECT_EQ(run(2, KvTxnVerb::erase).response.code, KvCode::ok);
}

}  // namespace
}  // namespace grey::kv
