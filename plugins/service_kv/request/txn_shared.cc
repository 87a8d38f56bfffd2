#include "request/txn_shared.h"

#include "shard/shard_clock.h"

namespace grey::kv {

void TxnShared::start(Host* host) {
  nonce_ = static_cast<uint32_t>(host->random()->next());
  clock_ = host->clock();
  const auto make = [host](MetricKind kind, const char* name, const char* help) {
    return Ref<Instrument>::adopt(host->meter()->instrument(kind, name, help, "", nullptr, 0));
  };
  commits = make(MetricKind::counter, "grey_txn_cross_shard_commits_total",
                 "Cross-shard transactions that this node coordinated to their commit.");
  combined = make(MetricKind::counter, "grey_txn_combined_total",
                  "Conflicting transactions that this node committed together with others.");
  conflicts = make(MetricKind::counter, "grey_txn_conflicts_total",
                   "Transaction attempts that this node restarted, mostly because of a lock.");
  abandoned = make(MetricKind::counter, "grey_txn_abandoned_total",
                   "Locks that this node resolved because their coordinator was down or slow.");
  locks = make(MetricKind::gauge, "grey_txn_locks",
               "Transactions that hold locks in shards led by this node, counted once per shard.");
  stuck_locks = make(MetricKind::gauge, "grey_txn_stuck_locks",
                     "Those of grey_txn_locks that are older than 10 seconds.");
}

// Births follow the wall clock, so that the ages of different coordinators are comparable.
uint64_t TxnShared::current_age() const {
  return clock_->wall_ms() * kNsPerMs;
}

TxnId TxnShared::next_id(uint32_t node) {
  pass_floor(current_age());
  return {node, nonce_, ++birth_};
}

void TxnShared::pass_floor(uint64_t floor) {
  uint64_t birth = birth_.load();
  while (birth < floor && !birth_.compare_exchange_weak(birth, floor)) {
  }
}

}  // namespace grey::kv
