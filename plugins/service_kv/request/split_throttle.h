// Slows the writers of a shard that is being split, so that its children catch up
// (docs/architecture.md, "Splits").
//
// The copy earns credit, and the journal's growth spends it. A write's payload only reserves
// credit, because an append or a watched key journals much more than that.
#ifndef GREY_SERVICE_KV_REQUEST_SPLIT_THROTTLE_H_
#define GREY_SERVICE_KV_REQUEST_SPLIT_THROTTLE_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "request/operation.h"

namespace grey::kv {

enum class SplitAdmission { proceed, wait, refuse };

// At the parent's leader, on the group's loop.
class SplitThrottle {
 public:
  static constexpr int64_t kFirstCredit = 32 << 20;
  static constexpr int64_t kMaxDebt = 64 << 20;

  // `retry` asks for the waiting writes to try again.
  explicit SplitThrottle(std::function<void()> retry) : retry_(std::move(retry)) {}

  // For the route.
  SplitAdmission admit(const Operation& write, uint64_t now_ns) const;
  void proposed(Operation* write, uint64_t now_ns);
  void resolved(Operation* write) { reserved_ -= std::exchange(write->write().split_credit, 0); }
  void journal_grew(uint64_t bytes);

  // For the driver. It acts only until `until_ns`, so that a stalled split slows nobody.
  void renew(uint64_t now_ns, uint64_t until_ns);
  // Turns it off, and restores the first credit.
  void reset();
  void copied(uint64_t bytes);
  void replayed(uint64_t bytes);
  // The children have the whole journal, and the next round can take `round_bytes`.
  void caught_up(uint64_t round_bytes);

  bool may_soon_delay() const { return available() < kFirstCredit / 2; }
  bool may_soon_refuse() const { return available() < -kMaxDebt / 2; }
  uint64_t journaled_bytes() const { return journaled_bytes_; }  // never falls

 private:
  int64_t available() const { return credit_ - reserved_; }
  void grant(uint64_t bytes, int64_t max_credit);

  const std::function<void()> retry_;
  uint64_t until_ns_ = 0;
  int64_t credit_ = kFirstCredit;
  int64_t reserved_ = 0;     // by writes in flight
  int64_t small_share_ = 0;  // what small writes may borrow at once, until the next grant
  uint64_t journaled_bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_SPLIT_THROTTLE_H_
