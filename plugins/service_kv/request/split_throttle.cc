#include "request/split_throttle.h"

#include <algorithm>

#include "grey/glue/mark.h"
#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

// Lease calls and the steps that release locks never wait.
bool needs_split_credit(const Operation& write) {
  if (write.kind == OperationKind::txn_step) return is_txn_part(write.payload.view());
  return write.kind == OperationKind::put || write.kind == OperationKind::erase ||
         write.kind == OperationKind::txn || write.kind == OperationKind::keyspace_write;
}

// Many clients renew their locks with such writes.
bool fits_small_share(const Operation& write) {
  constexpr uint64_t kSmallBytes = 4 << 10;
  return write.payload.size() <= kSmallBytes;
}

// Keys in other shards stay locked while the later steps of a transaction wait.
bool may_finish_txn(const Operation& write, int64_t credit) {
  TxnPart part;
  if (!decode_program(write.payload.view(), &part) || part.role == PartRole::hold) return false;
  // The steps of a batch whose hold was admitted.
  if (part.program.then.empty() && part.program.otherwise.empty()) return true;
  return !part.participants.empty() && credit > -SplitThrottle::kMaxDebt / 2;
}

}  // namespace

SplitAdmission SplitThrottle::admit(const Operation& write, uint64_t now_ns) const {
  if (now_ns >= until_ns_ || available() > 0 || !needs_split_credit(write))
    return SplitAdmission::proceed;
  GREY_MARK("split: a write outruns the copy");
  const bool is_txn = write.kind == OperationKind::txn || write.kind == OperationKind::txn_step;
  if (is_txn && may_finish_txn(write, available())) return SplitAdmission::proceed;
  const uint64_t started_ns = write.timeline.started_ns();
  const uint64_t timeout_ns = std::max(write.deadline_ns, started_ns) - started_ns;
  // They have a higher limit, so that large writes cannot shut them out.
  if (small_share_ > 0 && fits_small_share(write) && available() > -2 * kMaxDebt)
    return SplitAdmission::proceed;
  if (now_ns >= started_ns + timeout_ns / 2 && available() > -kMaxDebt)
    return SplitAdmission::proceed;
  // Before the deadline, so that the client gets a definite refusal.
  return now_ns < started_ns + timeout_ns / 4 * 3 ? SplitAdmission::wait : SplitAdmission::refuse;
}

void SplitThrottle::proposed(Operation* write, uint64_t now_ns) {
  if (now_ns >= until_ns_ || !needs_split_credit(*write)) return;
  const auto bytes = static_cast<int32_t>(write->payload.size());
  if (available() <= 0 && fits_small_share(*write)) small_share_ -= bytes;
  write->write().split_credit = bytes;
  reserved_ += bytes;
}

void SplitThrottle::journal_grew(uint64_t bytes) {
  journaled_bytes_ += bytes;
  if (until_ns_ != 0) credit_ -= static_cast<int64_t>(bytes);
}

// Writers do not owe what they wrote during a stall.
void SplitThrottle::renew(uint64_t now_ns, uint64_t until_ns) {
  if (now_ns >= until_ns_) credit_ = std::max<int64_t>(credit_, 0);
  until_ns_ = until_ns;
}

void SplitThrottle::reset() {
  until_ns_ = 0;
  credit_ = kFirstCredit;
}

// The replay may double the journal, which then has about half of the shard's size.
void SplitThrottle::copied(uint64_t bytes) {
  grant(bytes / 4, INT64_MAX);
}

// Credit that was saved earlier would only prolong the replay.
void SplitThrottle::replayed(uint64_t bytes) {
  grant(bytes / 2, static_cast<int64_t>(bytes));
}

void SplitThrottle::caught_up(uint64_t round_bytes) {
  credit_ = 0;
  grant(round_bytes, INT64_MAX);
}

void SplitThrottle::grant(uint64_t bytes, int64_t max_credit) {
  if (bytes == 0) return;
  credit_ = std::min(credit_ + static_cast<int64_t>(bytes), max_credit);
  small_share_ = static_cast<int64_t>(bytes / 4);
  retry_();
}

}  // namespace grey::kv
