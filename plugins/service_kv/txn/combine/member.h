// A transaction that asks to share a commit, on its own node and at the combiner.
#ifndef GREY_SERVICE_KV_TXN_COMBINE_MEMBER_H_
#define GREY_SERVICE_KV_TXN_COMBINE_MEMBER_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "txn/coordinator.h"

namespace grey::kv {

// A combiner's refusals. Nothing was written, and the transaction's node coordinates it itself.
inline constexpr KvCode kNotCombinedNow = kKeyLocked;
inline constexpr KvCode kNoCombiner = KvCode::read_only;
inline constexpr KvCode kNotCombinable = KvCode::not_implemented;

// It is small, spans shards, and needs nothing of them but its keys' records.
bool is_combinable(const TxnPlan& plan);

// The keys outside its home. Only these are locked when it commits by itself, so only a conflict on
// them is a reason to combine it. A batch also locks the others, which must not keep batches going.
std::vector<KeyClaim> locked_claims(const TxnPlan& plan);

// Decides for one job when to turn to a combiner.
class CombinerClient {
 public:
  explicit CombinerClient(TxnJob* job);

  bool may_ask() const;
  // `denied_locks`: its attempts in which a prepare could not lock its keys.
  bool should_ask(uint32_t denied_locks) const;
  // Nothing: the caller makes an attempt of its own. Always suspends.
  Async<std::optional<TxnAnswer>> ask(uint64_t age);

 private:
  Buffer request(uint32_t group, uint64_t age) const;

  TxnJob* const job_;
  uint32_t requests_left_ = 0;
  uint64_t until_ns_ = 0;
};

struct BatchMember : Claimant {
  enum class Fate { waits, evaluated, committed, in_doubt, not_now, not_combinable };

  // `request` has the role `member`.
  BatchMember(const TxnPart& request, const ShardMap& map);

  uint32_t home() const { return plan.parts().back().group; }

  const TxnPlan plan;
  const std::optional<CommandSession> session;
  const bool abort_on_error;
  const bool recalls_results;

  Operation* operation = nullptr;
  uint64_t start_by_ns = 0;   // leaves its node the time for an attempt
  uint64_t commit_by_ns = 0;  // leaves the time for a verdict
  bool has_waited = false;    // for another batch
  uint32_t refusals = 0;      // batches that could not lock one of its shards
  size_t contenders = 1;      // see BatchClaims::contenders()
  Fate fate = Fate::waits;
  Buffer reply;  // a TxnReply with the results of all shards, once it is evaluated
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_COMBINE_MEMBER_H_
