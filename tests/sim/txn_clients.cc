#include "txn_clients.h"

#include <utility>

#include "serializability.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

uint64_t choose_pause_us(const SimOptions& options, testkit::SimRandom* random) {
  if (options.clients == Clients::combined) return 30'000;
  if (options.clients != Clients::txn) return 200'000;
  return focus_of(options) == TxnFocus::leases ? 3'000 : random->between(3'000, 12'000);
}

}  // namespace

TxnClients::TxnClients(SimCluster* cluster, const ChangeObserver* truth)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      mean_pause_us_(choose_pause_us(cluster->options(), &random_)),
      sender_(cluster),
      faults_(cluster),
      observer_(cluster, truth, [this](const TxnEvent& event) { faults_.on_step(event); }) {
  sender_.on_submit = [this](uint32_t machine) {
    faults_.on_step({TxnStep::submit, machine, machine});
  };
  workloads_.emplace_back(cluster, &sender_, "txn/");
}

// Requests come in bursts, so that they conflict even at a low rate.
void TxnClients::start() {
  if (stopped_) return;
  if (cluster_->options().clients != Clients::txn && random_.chance(30)) watch_key();
  const bool banks = focus_of(cluster_->options()) == TxnFocus::general && random_.chance(20);
  banks ? workloads_.back().bank.step() : workloads_.back().lists.step();
  const uint64_t pause_us = random_.below(random_.chance(75) ? 2'000 : 8 * mean_pause_us_);
  cluster_->world().after(pause_us * testkit::kMicrosecondNs, nullptr, [this] { start(); });
}

// Reads a key's version, may write the key, and then runs a transaction that compares the version.
void TxnClients::watch_key() {
  const std::string key = "watched/" + std::to_string(random_.below(8));
  TxnCall read;
  read.then = {{KvTxnVerb::get, key, "", kKvGetVersion}};
  sender_.send(std::move(read), [this, key](const TxnResponse& seen) {
    if (seen.code != KvCode::ok) return;
    TxnCall guarded;
    guarded.compares = {{KvCompareKind{kKvVersionIs}, key, 0, seen.results.at(0).value}};
    guarded.then = {{KvTxnVerb::erase, "watched/" + std::to_string(random_.below(8))}};
    if (random_.chance(40)) return sender_.send(std::move(guarded), [](const TxnResponse&) {});
    TxnCall write;
    write.then = {{KvTxnVerb::put, key, "1", 0, random_.below(2) * 5}};
    if (random_.chance(50)) write.then.push_back({KvTxnVerb::erase, key});
    sender_.send(std::move(write), [this, key, guarded](const TxnResponse& written) {
      if (!written.took_effect()) return;
      sender_.send(guarded, [this, key](const TxnResponse& response) {
        if (response.code != KvCode::ok || !response.held || may_lose_writes_) return;
        cluster_->fail("not serializable: a write left the version of " + key + " unchanged");
      });
    });
  });
}

void TxnClients::expect_data_loss() {
  may_lose_writes_ = true;
  faults_.stop();
  check_history();
  workloads_.back().bank.stop_checking();
}

void TxnClients::end_data_loss() {
  workloads_.emplace_back(cluster_, &sender_, "recovered-txn/");
}

// Leftovers are looked for first, because a read would resolve some of them.
std::string TxnClients::wind_up() {
  if (!sender_.idle()) return "transactions do not end";
  if (!observer_.engines_are_clean()) {
    observer_.inspect_engines();
    return "a lock or a decision is left";
  }
  auto& [bank, lists] = workloads_.back();
  if (bank.audited() && lists.audited()) return "";
  if (!bank.audited()) bank.audit();
  if (!lists.audited()) lists.audit();
  return "no atomic read succeeds";
}

std::string TxnClients::find_late_leftovers() {
  if (!std::exchange(searches_again_, true)) observer_.forget_inspections();
  if (observer_.engines_are_clean()) return "";
  observer_.inspect_engines();
  return "a lock or a decision is left";
}

void TxnClients::check_history() {
  const std::string anomaly = find_anomaly(workloads_.back().lists.history());
  if (!anomaly.empty()) cluster_->fail("not serializable: " + anomaly);
}

}  // namespace grey::sim
