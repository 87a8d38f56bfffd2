// Runs a transaction that only reads, without log entries (request/txn_read.h).
#ifndef GREY_SERVICE_KV_ATOMIC_READ_H_
#define GREY_SERVICE_KV_ATOMIC_READ_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "request/router.h"
#include "txn/coordinator.h"
#include "txn/txn_plan.h"

namespace grey::kv {

// On one loop. It keeps itself alive until it has called `done`.
class AtomicRead final : public std::enable_shared_from_this<AtomicRead> {
 public:
  // Called once, later. Without an answer, writes interfered with every attempt, or a shard does
  // not track erases yet.
  using Done = std::function<void(std::optional<TxnAnswer>)>;

  // The plan and the settings outlive the call of `done`. It may extend the deadline.
  AtomicRead(Router* router, const TxnPlan* plan, TxnSettings* settings, Done done)
      : router_(router), plan_(plan), settings_(settings), done_(std::move(done)) {}

  void start();

 private:
  // In bytes, of one shard's reply.
  struct PartSize {
    uint64_t allowed = 0;
    uint32_t max_result = 0;
    uint64_t seen = 0;
  };

  void ask(bool validate);
  void replied(size_t part, bool validated, const Operation& answer);
  void round_ended(bool validated);
  void read_with_reservation();

  Router* const router_;
  const TxnPlan* const plan_;
  TxnSettings* const settings_;
  const Done done_;
  std::vector<PartReply> replies_{plan_->parts().size()};  // of the first round
  std::vector<PartSize> sizes_;
  uint64_t reply_bytes_ = 0;
  bool lacks_memory_ = false;
  uint32_t failed_attempts_ = 0;
  size_t missing_ = 0;
  bool changed_ = false;
  bool untracked_ = false;
  std::optional<TxnAnswer> error_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ATOMIC_READ_H_
