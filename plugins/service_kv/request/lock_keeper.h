// Ends the transactions that their coordinators have left open in a shard, while this node leads
// it. That is always safe: the home shard's log decides, and a live coordinator only retries.
#ifndef GREY_SERVICE_KV_LOCK_KEEPER_H_
#define GREY_SERVICE_KV_LOCK_KEEPER_H_

#include <cstdint>
#include <map>

#include "request/lock_queue.h"
#include "request/route_host.h"

namespace grey::kv {

// The locks that have outlasted all attempts to resolve them.
struct StuckLocks {
  uint32_t count = 0;
  uint32_t blocker = 0;  // the group that the oldest one waits for: its home, or this one
};

// On the group's loop. The arguments outlive it.
class LockKeeper final : private Task {
 public:
  LockKeeper(RouteHost* host, uint32_t group, LockQueue* queue)
      : host_(host), group_(group), queue_(queue) {}

  // `table` is that of the leading replica, or null when this node does not lead.
  void lead(const TxnTable* table);
  // The table has changed.
  void wake();
  const StuckLocks& stuck() const { return stuck_; }

 private:
  void run() noexcept override;
  uint64_t patience_ns(const Lock& lock) const;
  bool begin(const TxnId& id);
  void end(const TxnId& id, bool succeeded);
  void resolve(const Lock& lock);
  void complete(const TxnId& id, const Decision& decision);
  bool recovered_since(uint64_t epoch) const;
  void publish(uint32_t locks, StuckLocks stuck);

  RouteHost* const host_;
  const uint32_t group_;
  LockQueue* const queue_;
  const TxnTable* table_ = nullptr;
  Ref<Timer> timer_;
  bool armed_ = false;
  std::map<TxnId, uint64_t> not_before_ns_;  // UINT64_MAX: an attempt is in progress
  uint32_t locks_ = 0;                       // as published
  StuckLocks stuck_;
  bool resolves_fail_ = false;  // the latest attempt got its verdict, but could not commit here
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LOCK_KEEPER_H_
