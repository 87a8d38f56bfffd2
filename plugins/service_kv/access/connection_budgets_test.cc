// The admission interfaces as an API plugin sees them, through a whole node.
#include "access/connection_budgets.h"

#include <optional>

#include "grey/kv_superseded.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

constexpr uint64_t kSecondNs = 1'000'000'000;

struct Outcome final : MemoryWaiter, KvDone {
  void memory_ready(uint32_t granted) noexcept override { succeeded = granted != 0; }
  void done(const KvResponse* response) noexcept override {
    succeeded = response->code == KvCode::ok;
  }
  std::optional<bool> succeeded;
};

struct ConnectionBudgetsTest : ServiceTest {
  void SetUp() override {
    make(1, 1, "1");
    for (uint32_t group = 1; group < 9; ++group) decree.lead(group, 1);
    world.run_for(50);
  }
  Loop* loop() { return servers[0]->loop(); }
  Ref<ConnectionMemory> open_account() {
    const auto budgets = query_interface<MemoryBudgets>(servers[0]->kv.get());
    return Ref<ConnectionMemory>::adopt(budgets->open_account(loop()));
  }
  Ref<KvCaller> sign_in() {
    KvCredentials credentials{};
    credentials.struct_size = sizeof(credentials);
    credentials.remote_address = "client:1";
    return Ref<KvCaller>::adopt(
        query_interface<KvAccess>(servers[0]->kv.get())->sign_in(loop(), &credentials));
  }
  static Ref<MemoryReservation> reserve(const Ref<ConnectionMemory>& account) {
    return Ref<MemoryReservation>::adopt(account->reserve(ClaimKind::independent));
  }
  // Takes the whole budget and the one overdraft.
  Ref<MemoryReservation> exhaust_budget() {
    const auto account = open_account();
    auto all = reserve(account);
    EXPECT_EQ(all->try_resize(2 * account->limit_bytes()), 1U);
    return all;
  }
  static MemoryUsage no_usage() { return {sizeof(MemoryUsage), 0, 0, 0, 0, 0, 0}; }
};

TEST_F(ConnectionBudgetsTest, AReservationWaitsUntilAnotherIsReleased) {
  auto all = exhaust_budget();
  const auto account = open_account();
  const auto reservation = reserve(account);
  Outcome outcome;
  EXPECT_EQ(reservation->try_resize(4 << 20), 0U);
  reservation->wait(4 << 20, UINT64_MAX, &outcome);
  world.run_for(100);
  EXPECT_EQ(outcome.succeeded, std::nullopt);
  all = {};
  world.run_for(100);
  EXPECT_EQ(outcome.succeeded, true);
  EXPECT_EQ(reservation->bytes(), 4U << 20);
}

TEST_F(ConnectionBudgetsTest, ReleasingTheAccountFailsAWaitAndReleasingTheReservationCancelsIt) {
  const auto all = exhaust_budget();
  auto account = open_account();
  const auto kept = reserve(account);
  Outcome failed;
  Outcome cancelled;
  kept->wait(4 << 20, kSecondNs, &failed);
  reserve(account)->wait(4 << 20, kSecondNs, &cancelled);
  account = {};
  world.run_for(100);
  EXPECT_EQ(failed.succeeded, false);
  EXPECT_EQ(cancelled.succeeded, std::nullopt);
}

TEST_F(ConnectionBudgetsTest, ReleasingTheAccountReturnsItsUsageAlthoughACallerIsChargedToIt) {
  const auto caller = sign_in();
  const auto other = open_account();
  auto account = open_account();
  query_interface<KvAdmission>(caller.get())->charge_to(account.get());
  MemoryUsage usage = no_usage();
  usage.retained_bytes = account->limit_bytes();
  account->report(&usage);
  EXPECT_EQ(other->may_retain(4 << 20), 0U);
  account = {};
  EXPECT_EQ(other->may_retain(4 << 20), 1U);
}

TEST_F(ConnectionBudgetsTest, ACallersReadsWaitWhileItsAccountIsPaused) {
  ASSERT_EQ(put(1, "large", std::string(2 << 20, 'v')).code, KvCode::ok);
  const auto caller = sign_in();
  const auto account = open_account();
  query_interface<KvAdmission>(caller.get())->charge_to(account.get());
  MemoryUsage usage = no_usage();
  usage.is_blocked = 1;
  account->report(&usage);
  Outcome outcome;
  const KvRequest request = request_for(KvOperation::get, "large", "");
  query_interface<KvService>(caller.get())->submit(loop(), &request, &outcome);
  world.run_for(100);
  EXPECT_EQ(outcome.succeeded, std::nullopt);
  usage.is_blocked = 0;
  account->report(&usage);
  world.run_for(100);
  EXPECT_EQ(outcome.succeeded, true);
}

TEST_F(ConnectionBudgetsTest, TheSupersededIdsStillWork) {
  const auto caller = sign_in();
  EXPECT_TRUE(query_interface<KvAccounting>(caller.get()));
  EXPECT_TRUE(query_interface<KvQuotaCode>(caller.get()));
  EXPECT_TRUE(query_interface<KvAudit>(caller.get()));
  const auto rights = query_interface<KvRights>(caller.get());
  ASSERT_TRUE(rights);
  const char* message = "";
  EXPECT_EQ(rights->check_rules(&message), KvCode::ok);
  EXPECT_EQ(rights->generation(), query_interface<KvAdmission>(rights.get())->rules_generation());
}

}  // namespace
}  // namespace grey::kv
