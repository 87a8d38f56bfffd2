// Reads of large values by many clients, through whole nodes.
#include "request/result_memory.h"

#include <deque>

#include "layout/placement.h"
#include "testing/service_fixture.h"
#include "testing/txn_client.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLargeValueBytes = 2 << 20;
constexpr uint64_t kBudgetBytes = 4 * kLargeValueBytes;

// Like a connection, it holds a response until the test lets it send that.
struct MemoryClient final : KvDone, KvRangeDone, KvTransactionDone {
  explicit MemoryClient(Server* server) : loop(server->loop()) {
    account = Ref<MemoryAccount>::adopt(
        query_interface<ClientMemory>(server->kv.get())->open_account(loop));
    KvCredentials credentials{};
    credentials.struct_size = sizeof(credentials);
    credentials.remote_address = "client:1";
    caller = Ref<KvCaller>::adopt(
        query_interface<KvAccess>(server->kv.get())->sign_in(loop, &credentials));
    charge_caller_to(caller.get(), account.get());
  }

  void get(std::string_view key) {
    const KvRequest request = ServiceTest::request_for(KvOperation::get, key, "");
    query_interface<KvService>(caller.get())->submit(loop, &request, this);
  }
  void list() {
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.limit = 1;
    request.max_bytes = kLargeValueBytes;
    query_interface<KvService>(caller.get())->submit_range(loop, &request, this);
  }
  void transact(const std::vector<KvTxnOperation>& operations,
                const std::vector<KvCompare>& compares = {},
                const std::vector<KvTxnOperation>& otherwise = {}) {
    KvTxnRequest request{};
    request.struct_size = sizeof(request);
    request.then_operations = operations.data();
    request.then_count = static_cast<uint32_t>(operations.size());
    request.compares = compares.data();
    request.compare_count = static_cast<uint32_t>(compares.size());
    request.else_operations = otherwise.data();
    request.else_count = static_cast<uint32_t>(otherwise.size());
    query_interface<KvTransactions>(caller.get())->submit(loop, &request, nullptr, this);
  }
  void report(const ConnectionLoad& load) const { account->report(&load); }

  void done(const KvResponse* response) noexcept override {
    keep(response->code, response->value.size);
  }
  void done(KvCode result, const char* /*message*/, const KvItem* items, uint32_t count,
            bool /*more*/, uint64_t /*age_ms*/) noexcept override {
    keep(result, count == 0 ? 0 : items[0].value.size);
  }
  void done(const KvTxnResponse* response) noexcept override {
    uint64_t total = 0;
    for (uint32_t i = 0; i < response->result_count; ++i) {
      total += response->results[i].value.size;
      results.push_back(response->results[i].code);
    }
    keep(response->code, total);
  }
  void keep(KvCode result, uint64_t size) {
    code = result;
    bytes = size;
    report({.bytes = size});
  }

  Loop* loop;
  Ref<MemoryAccount> account;
  Ref<KvCaller> caller;
  std::optional<KvCode> code;
  uint64_t bytes = 0;
  std::vector<KvCode> results;
};

struct ResultMemoryTest : ServiceTest {
  // Each shard has one replica.
  void SetUp() override {
    settings["limits.value"] = settings["limits.batch"] = std::to_string(kLargeValueBytes);
    prepare = [](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = kAllowanceLevel;
    };
    make(2, 1, "1");
    for (uint32_t group = 1; group < 9; ++group) decree.lead(group, (group - 1) % 2 + 1);
    world.run_for(50);
    ASSERT_EQ(put(1, "large", std::string(kLargeValueBytes, 'v')).code, KvCode::ok);
    ASSERT_EQ(put(1, "small", "v").code, KvCode::ok);
  }
  void TearDown() override {
    for (const MemoryClient& client : clients) client.account->disconnect();
    EXPECT_TRUE(world.run_until([this] { return all_have_responses(); }));
    clients.clear();
    ServiceTest::TearDown();
  }
  MemoryClient& connect(uint32_t server) { return clients.emplace_back(servers[server - 1].get()); }
  bool all_have_responses() const {
    return std::ranges::all_of(clients, [](const auto& each) { return each.code.has_value(); });
  }
  uint64_t held_bytes() const {
    uint64_t bytes = 0;
    for (const MemoryClient& client : clients) bytes += client.bytes;
    return bytes;
  }

  // On the node with the value, and on the one that must forward.
  void expect_flood_to_wait(const std::function<void(MemoryClient*)>& read) {
    for (const uint32_t server : {1U, 2U}) {
      clients.clear();
      for (int i = 0; i < 30; ++i) read(&connect(server));
      world.run_for(500);
      EXPECT_GE(held_bytes(), kLargeValueBytes);
      EXPECT_LE(held_bytes(), kBudgetBytes + kLargeValueBytes);
      EXPECT_EQ(get(server, "small").value, "v");
      EXPECT_TRUE(world.run_until([&] {
        for (const MemoryClient& client : clients) client.report({});
        return all_have_responses();
      }));
      EXPECT_EQ(held_bytes(), 30 * kLargeValueBytes) << "every client gets the value";
    }
  }

  std::deque<MemoryClient> clients;
};

TEST_F(ResultMemoryTest, GetsWaitForMemory) {
  expect_flood_to_wait([](MemoryClient* client) { client->get("large"); });
}

TEST_F(ResultMemoryTest, ListingsWaitForMemory) {
  expect_flood_to_wait([](MemoryClient* client) { client->list(); });
}

TEST_F(ResultMemoryTest, ReadOnlyTransactionsWaitForMemory) {
  expect_flood_to_wait([](MemoryClient* client) {
    client->transact({TxnClient::operation(KvTxnVerb::get, "large"),
                      TxnClient::operation(KvTxnVerb::get, "missing")});
  });
}

TEST_F(ResultMemoryTest, AReadThatGetsNoMemoryIsRefusedAtItsDeadline) {
  for (int i = 0; i < 6; ++i) connect(1).get("large");
  world.run_for(4000);
  const auto count = [this](std::optional<KvCode> code) {
    return std::ranges::count(clients, code, &MemoryClient::code);
  };
  EXPECT_EQ(count(std::nullopt), 1);
  world.run_for(2000);
  EXPECT_EQ(count(KvCode::ok), 5);
  EXPECT_EQ(count(KvCode::busy), 1);
}

TEST_F(ResultMemoryTest, AClientThatDoesNotReadLosesNoTime) {
  MemoryClient& client = connect(2);
  client.report({.is_blocked = 1});
  client.get("large");
  world.run_for(20'000);
  EXPECT_FALSE(client.code);
  client.report({});
  world.run_for(500);
  EXPECT_EQ(client.bytes, kLargeValueBytes);
}

TEST_F(ResultMemoryTest, ValuesThatCanNeverFitAreTooLarge) {
  MemoryClient& client = connect(1);
  client.transact(std::vector(6, TxnClient::operation(KvTxnVerb::get, "large")));
  world.run_for(500);
  EXPECT_EQ(client.code, KvCode::ok);
  EXPECT_EQ(client.bytes, kBudgetBytes / 2);
  EXPECT_EQ(std::ranges::count(client.results, KvCode::too_large), 4);
}

TEST_F(ResultMemoryTest, AValueThatHasShrunkIsNotLeftOut) {
  const auto reads = std::vector(6, TxnClient::operation(KvTxnVerb::get, "large"));
  connect(1).transact(reads);
  world.run_for(500);
  ASSERT_EQ(put(1, "large", std::string(100, 'v')).code, KvCode::ok);
  MemoryClient& client = connect(1);
  client.transact(reads);
  world.run_for(500);
  EXPECT_EQ(client.bytes, 600U);
}

TEST_F(ResultMemoryTest, ASmallListingPassesAFlood) {
  ASSERT_EQ(put(1, "a", std::string(5000, 'v')).code, KvCode::ok);
  for (int i = 0; i < 10; ++i) connect(1).get("large");
  world.run_for(500);
  MemoryClient& client = connect(1);
  client.list();
  world.run_for(500);
  EXPECT_EQ(client.bytes, 5000U);
}

TEST_F(ResultMemoryTest, TheBranchThatIsNotTakenCostsTheOtherNoValue) {
  ASSERT_EQ(put(1, "{t}a", std::string(kLargeValueBytes, 'v')).code, KvCode::ok);
  ASSERT_EQ(put(1, "{t}b", std::string(1000, 'v')).code, KvCode::ok);
  MemoryClient& client = connect(1);
  const KvCompare fails{KvCompareKind::exists, 0, 0, TxnClient::borrow("{t}absent"), {}};
  client.transact({TxnClient::operation(KvTxnVerb::get, "{t}a")}, {fails},
                  {TxnClient::operation(KvTxnVerb::get, "{t}b")});
  world.run_for(500);
  EXPECT_EQ(client.bytes, 1000U);
}

TEST_F(ResultMemoryTest, AWriteReturnsItsValuesToAClientThatIsPaused) {
  MemoryClient& client = connect(1);
  client.report({.is_blocked = 1});
  client.transact({TxnClient::operation(KvTxnVerb::get, "large"),
                   TxnClient::operation(KvTxnVerb::erase, "large")});
  world.run_for(500);
  EXPECT_EQ(client.bytes, kLargeValueBytes);
}

TEST_F(ResultMemoryTest, AWriteIsAppliedThoughItsValuesFindNoMemory) {
  for (int i = 0; i < 5; ++i) connect(1).get("large");
  world.run_for(500);
  MemoryClient& client = connect(1);
  client.transact({TxnClient::operation(KvTxnVerb::get, "large"),
                   TxnClient::operation(KvTxnVerb::put, "{large}written")});
  world.run_for(500);
  EXPECT_EQ(client.code, KvCode::ok);
  EXPECT_EQ(client.bytes, 0U);
  EXPECT_EQ(client.results, (std::vector{KvCode::busy, KvCode::ok}));
  EXPECT_EQ(get(1, "{large}written").value, "value");
}

}  // namespace
}  // namespace grey::kv
