// Commits a batch as one cross-shard transaction, in three log rounds (docs/architecture.md,
// "Shared commits"): hold the keys, stage the members' writes, and decide.
#ifndef GREY_SERVICE_KV_TXN_COMBINE_BATCH_COMMIT_H_
#define GREY_SERVICE_KV_TXN_COMBINE_BATCH_COMMIT_H_

#include <algorithm>
#include <cstdint>

#include "txn/combine/batch.h"

namespace grey::kv {

// How long one shard, or one locked key, may delay the members that do not need it. It follows the
// time of a log round, so that batches also commit on slow disks.
class StepLimit {
 public:
  uint64_t ns() const { return std::clamp(kRounds * round_ns_, kShortestNs, kLongestNs); }
  // The time that the fastest shard of a batch took.
  void observe(uint64_t round_ns) { round_ns_ = (round_ns_ + round_ns) / 2; }

 private:
  static constexpr uint64_t kRounds = 4;
  // Below the time after which the other shards drop a contended lock.
  static constexpr uint64_t kShortestNs = 600'000'000;
  static constexpr uint64_t kLongestNs = 3'000'000'000;

  uint64_t round_ns_ = 0;
};

// Sets the members' fates. Those that still wait were left out, and can join another batch.
// Always suspends.
Async<> commit_batch(Router* router, const BatchMembers* members, StepLimit* limit);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_COMBINE_BATCH_COMMIT_H_
