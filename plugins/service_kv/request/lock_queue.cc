#include "request/lock_queue.h"

#include <algorithm>

#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

// A write stops waiting this long before its deadline, so that a forwarding node gets a definite
// refusal instead of a timeout.
constexpr uint64_t kRefusalMarginNs = 250'000'000;

std::unique_ptr<WriteClaims> write_claims_of(const Operation& operation) {
  auto claims = std::make_unique<WriteClaims>();
  const ByteView command = operation.payload.view();
  TxnPart part;
  TxnList list;
  if (operation.key.size != 0) {
    claims->keys = {{text_of(operation.key), true}};
  } else if (decode_program(command, &part)) {
    claims->keys = claims_of(part.program);
    claims->id = part.id;
    claims->age = part.age;
    claims->takes_locks = part.type == CommandType::prepare;
    claims->holds_locks = part.holds_locks;
    claims->is_combinable = part.role == PartRole::combinable;
    claims->is_batch = part.role == PartRole::hold;
  } else if (has_type(command, CommandType::resolve) && decode_txn_list(command, &list).ok()) {
    for (const Resolution& resolution : list.items) claims->resolves.push_back(resolution.id);
  }
  return claims;
}

}  // namespace

LockAdmission LockQueue::admit(Operation* operation, const TxnTable& table, uint64_t now_ns) {
  const bool no_locks = table.keys.empty() && proposed_.empty();
  if (no_locks && operation->kind != OperationKind::txn_step) return LockAdmission::proceed;
  if (!operation->claims()) operation->write().claims = write_claims_of(*operation);
  WriteClaims& claims = *operation->claims();
  const LockAdmission admission = check(claims, table);
  if (admission != LockAdmission::wait) return admission;
  if (claims.give_up_ns == 0) {
    if (claims.age == 0) claims.age = current_age_();
    const uint64_t left_ns = operation->deadline_ns - std::min(operation->deadline_ns, now_ns);
    claims.give_up_ns = operation->deadline_ns - std::min(kRefusalMarginNs, left_ns / 4);
  }
  if (now_ns >= claims.give_up_ns) return LockAdmission::refuse;
  claims.place = WriteClaims::Place::waiting;
  waiting_.add(&claims);
  return admission;
}

LockAdmission LockQueue::check(const WriteClaims& claims, const TxnTable& table) {
  LockAdmission admission = LockAdmission::proceed;
  const auto yield_to = [&](const Claimant& other) {
    const bool dies = (claims.holds_locks && !claims.is_older_than(other)) ||
                      (claims.is_combinable && other.is_batch);
    admission = std::max(admission, dies ? LockAdmission::refuse : LockAdmission::wait);
  };
  for (const KeyClaim& key : claims.keys) {
    table.keys.for_each_conflict(key, [&](const Lock& lock) {
      if (lock.released || resolving_.contains(lock.id)) return;
      contended_.insert(lock.id);
      yield_to(lock);
    });
    proposed_.for_each_conflict(key, yield_to);
    if (!claims.takes_locks) continue;
    // Otherwise overlapping shared locks could starve a writer.
    waiting_.for_each_conflict(key, [&](const WriteClaims& waiter) {
      if (!waiter.is_older_than(claims)) return;
      if (claims.is_combinable && waiter.takes_locks) {
        admission = LockAdmission::refuse;
      } else if (claims.is_batch && !waiter.takes_locks && !is_blocked(waiter, table)) {
        admission = std::max(admission, LockAdmission::wait);  // the waiter is about to pass
      } else {
        yield_to(waiter);
      }
    });
  }
  return admission;
}

bool LockQueue::is_blocked(const WriteClaims& claims, const TxnTable& table) const {
  bool blocked = false;
  for (const KeyClaim& key : claims.keys) {
    table.keys.for_each_conflict(key, [&](const Lock& lock) {
      blocked = blocked || !(lock.released || resolving_.contains(lock.id));
    });
    proposed_.for_each_conflict(key, [&](const WriteClaims&) { blocked = true; });
  }
  return blocked;
}

void LockQueue::proposed(Operation* operation) {
  WriteClaims* claims = operation->claims();
  if (!claims) return;
  claims->place = WriteClaims::Place::proposed;
  if (claims->takes_locks) proposed_.add(claims);
  resolving_.insert(claims->resolves.begin(), claims->resolves.end());
}

void LockQueue::unregister(WriteClaims* claims) {
  const WriteClaims::Place place = std::exchange(claims->place, WriteClaims::Place::none);
  if (place == WriteClaims::Place::waiting) waiting_.remove(claims);
  if (place != WriteClaims::Place::proposed) return;
  if (claims->takes_locks) proposed_.remove(claims);
  for (const TxnId& id : claims->resolves) resolving_.erase(resolving_.find(id));
}

void LockQueue::forget_released(const TxnTable& table) {
  std::erase_if(contended_, [&](const TxnId& id) { return !table.locks.contains(id); });
}

}  // namespace grey::kv
