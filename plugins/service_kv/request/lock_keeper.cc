#include "request/lock_keeper.h"

#include <algorithm>

#include "grey/glue/mark.h"
#include "request/txn_resolver.h"
#include "request/txn_shared.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLockCheckNs = 100'000'000;
// How long a lock may be held when a write needs its keys, and when none does. The second lets
// transactions commit on a slow cluster.
constexpr uint64_t kContendedPatienceNs = 900'000'000;
constexpr uint64_t kIdlePatienceNs = 5'000'000'000;
constexpr uint64_t kStuckNs = 10'000'000'000;
constexpr uint64_t kVerdictTimeoutNs = 3'000'000'000;
constexpr uint64_t kKeeperPauseNs = 250'000'000;  // after a failed attempt

}  // namespace

void LockKeeper::lead(const TxnTable* table) {
  if (std::exchange(table_, table) == table) return;
  if (table) return wake();
  timer_ = {};
  armed_ = false;
  publish(0, {});
}

void LockKeeper::wake() {
  if (armed_ || !table_ || (table_->locks.empty() && table_->decisions.empty())) return;
  if (!timer_) timer_ = Ref<Timer>::adopt(host_->loop()->make_timer(this));
  armed_ = true;
  timer_->arm(host_->loop()->now_ns() + kLockCheckNs);
}

void LockKeeper::run() noexcept {
  armed_ = false;
  const uint64_t now_ns = host_->loop()->now_ns();
  std::erase_if(not_before_ns_, [now_ns](const auto& entry) { return entry.second <= now_ns; });
  queue_->forget_released(*table_);
  StuckLocks stuck;
  uint64_t oldest_ns = UINT64_MAX;
  for (const auto& [id, lock] : table_->locks) {
    if (now_ns >= lock->since_ns + patience_ns(*lock) && begin(id)) resolve(*lock);
    if (now_ns < lock->since_ns + kStuckNs) continue;
    ++stuck.count;
    if (lock->since_ns < oldest_ns) stuck.blocker = resolves_fail_ ? group_ : lock->home;
    oldest_ns = std::min(oldest_ns, lock->since_ns);
  }
  for (const auto& [id, decision] : table_->decisions) {
    if (now_ns >= decision.since_ns + kIdlePatienceNs && begin(id)) complete(id, decision);
  }
  publish(static_cast<uint32_t>(table_->locks.size()), stuck);
  wake();
}

uint64_t LockKeeper::patience_ns(const Lock& lock) const {
  const bool coordinator_is_up = lock.id.node == host_->topology().own_number
                                     ? host_->txn_shared()->is_of_this_process(lock.id)
                                     : host_->linked(lock.id.node);
  if (!coordinator_is_up) return kLockCheckNs;
  return queue_->is_contended(lock.id) ? kContendedPatienceNs : kIdlePatienceNs;
}

bool LockKeeper::begin(const TxnId& id) {
  return not_before_ns_.emplace(id, UINT64_MAX).second;
}

void LockKeeper::end(const TxnId& id, bool succeeded) {
  if (succeeded) {
    not_before_ns_.erase(id);
  } else {
    not_before_ns_[id] = host_->loop()->now_ns() + kKeeperPauseNs;
  }
}

void LockKeeper::resolve(const Lock& lock) {
  const PartialTxn txn{lock.id, group_, std::string(lock.keys.front().key)};
  const auto decided = [this, txn, epoch = lock.epoch](const Operation& answer) {
    TxnReply verdict;
    if (answer.code != KvCode::ok || !decode_txn_reply(answer.value.view(), &verdict)) {
      resolves_fail_ = false;
      return end(txn.id, false);
    }
    if (!table_ || !table_->open_lock(txn.id)) return end(txn.id, true);
    GREY_MARK("txn: a leader resolves an abandoned lock");
    host_->txn_shared()->abandoned->add(1);
    const bool committed = verdict.state == TxnState::committed;
    // The home may have lost the decision, or this shard the entry that resolved the lock.
    if (!committed && recovered_since(epoch)) host_->txn_shared()->report_partial(txn);
    host_->resolver()->resolve(group_,
                               {txn.id, committed ? branch_for(verdict.holds) : Branch::none},
                               [this, id = txn.id](bool resolved) {
                                 resolves_fail_ = !resolved;
                                 end(id, resolved);
                               });
  };
  host_->calls()->call({OperationKind::txn_step, lock.home,
                        encode_txn_list({CommandType::verdict, false, {{lock.id}}}),
                        host_->loop()->now_ns() + kVerdictTimeoutNs, true},
                       decided);
}

void LockKeeper::complete(const TxnId& id, const Decision& decision) {
  const auto completed = [this, txn = PartialTxn{id, group_, decision.first_key, true},
                          epoch = decision.epoch](bool finished) {
    end(txn.id, finished);
    if (!finished) return;
    GREY_MARK("txn: a leader completes an abandoned decision");
    // A participant may have lost its lock.
    if (recovered_since(epoch)) host_->txn_shared()->report_partial(txn);
  };
  host_->resolver()->complete({id, decision.branch}, group_, decision.participants, true,
                              completed);
}

bool LockKeeper::recovered_since(uint64_t epoch) const {
  return host_->topology().control->cluster.epoch > epoch;
}

void LockKeeper::publish(uint32_t locks, StuckLocks stuck) {
  const auto change = [](uint32_t before, uint32_t now) {
    return static_cast<double>(now) - static_cast<double>(before);
  };
  host_->txn_shared()->locks->add(change(std::exchange(locks_, locks), locks));
  host_->txn_shared()->stuck_locks->add(change(std::exchange(stuck_, stuck).count, stuck.count));
}

}  // namespace grey::kv
