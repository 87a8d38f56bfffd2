#include "bank_workload.h"

#include <algorithm>
#include <cstdlib>
#include <numeric>
#include <utility>

#include "backup_call.h"
#include "grey/glue/mark.h"

namespace grey::sim {
namespace {

constexpr int64_t kCreditLimit = 100;

TxnCall::Operation add_to(const std::string& key, int64_t amount) {
  return {KvTxnVerb::add, key, std::string(reinterpret_cast<const char*>(&amount), sizeof(amount))};
}

int64_t balance_in(const std::string& value) {
  return std::strtoll(value.c_str(), nullptr, 10);
}

}  // namespace

BankWorkload::BankWorkload(SimCluster* cluster, TxnSender* sender, std::string prefix)
    : cluster_(cluster),
      sender_(sender),
      prefix_(std::move(prefix)),
      random_(cluster->world().random().branch()) {}

std::string BankWorkload::key_of(size_t account) const {
  return prefix_ + "account/" + std::to_string(account);
}

void BankWorkload::step() {
  const uint64_t dice = random_.below(100);
  // A burst makes transfers share commits.
  for (int more = dice < 4 ? 12 : 0; more > 0; --more) transfer(12);
  if (dice < 60) return transfer();
  if (dice < 64) return check_backup();
  read_balances([](const Balances&) {});
}

void BankWorkload::transfer(int successors) {
  const size_t from = random_.below(kAccounts);
  const size_t to = (from + random_.between(1, kAccounts - 1)) % kAccounts;
  const auto amount = static_cast<int64_t>(random_.between(1, kCreditLimit));
  TxnCall call;
  call.compares = {{static_cast<KvCompareKind>(kKvAtLeast), key_of(from),
                    static_cast<uint64_t>(amount - kCreditLimit)}};
  call.then = {add_to(key_of(from), -amount), add_to(key_of(to), amount)};
  // The first written key selects the home shard.
  if (random_.chance(50)) std::swap(call.then[0], call.then[1]);
  call.abort_on_error = random_.chance(50);
  if (random_.chance(15)) {
    call.then.pop_back();
    call.spoil(prefix_ + "closed/" + std::to_string(to));
  }
  sender_->send(std::move(call), [=, this](const TxnResponse& response) {
    if (successors > 0 && response.code == KvCode::ok) transfer(successors - 1);
    const bool certain = response.took_effect() && response.held;
    if (!certain && !response.in_doubt()) return;
    book(from, -amount, certain);
    book(to, amount, certain);
  });
}

void BankWorkload::book(size_t account, int64_t amount, bool certain) {
  if (certain || amount < 0) lowest_.at(account) += amount;
  if (certain || amount > 0) highest_.at(account) += amount;
}

void BankWorkload::read_balances(const std::function<void(const Balances&)>& done) {
  TxnCall call;
  for (size_t i = 0; i < kAccounts; ++i) call.then.push_back({KvTxnVerb::get, key_of(i)});
  sender_->send(std::move(call), [this, done](const TxnResponse& response) {
    if (response.code != KvCode::ok) return;
    Balances balances{};
    for (size_t i = 0; i < kAccounts; ++i) {
      const TxnResponse::Result& result = response.results.at(i);
      if (result.code != KvCode::ok && result.code != KvCode::not_found) return;
      balances.at(i) = balance_in(result.value);
    }
    check_total("an atomic read", balances);
    done(balances);
  });
}

void BankWorkload::check_backup() {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  take_backup(cluster_, daemon, [this](const BackupContent& content) {
    GREY_MARK("sim: a backup's total is checked");
    Balances balances{};
    for (size_t i = 0; i < kAccounts; ++i) {
      const auto found = content.find(key_of(i));
      if (found != content.end()) balances.at(i) = balance_in(found->second);
    }
    check_total("a backup", balances);
  });
}

void BankWorkload::check_total(const std::string& source, const Balances& balances) {
  const int64_t total = std::accumulate(balances.begin(), balances.end(), int64_t{0});
  if (!checking_ || (total == 0 && std::ranges::min(balances) >= -kCreditLimit)) return;
  std::string text = "not serializable: " + source + " has the balances";
  for (const int64_t balance : balances) text += " " + std::to_string(balance);
  cluster_->fail(text + ", in total " + std::to_string(total));
}

void BankWorkload::audit() {
  read_balances([this](const Balances& balances) {
    audited_ = true;
    for (size_t i = 0; i < kAccounts; ++i) {
      if (balances.at(i) >= lowest_.at(i) && balances.at(i) <= highest_.at(i)) continue;
      cluster_->fail("not serializable: " + key_of(i) + " ends at " +
                     std::to_string(balances.at(i)) + ", but its transfers give " +
                     std::to_string(lowest_.at(i)) + " to " + std::to_string(highest_.at(i)));
    }
  });
}

}  // namespace grey::sim
