// Starts jobs for the shards that have outgrown the cluster setting split_size.
#ifndef GREY_SERVICE_KV_SPLIT_AUTO_SPLIT_H_
#define GREY_SERVICE_KV_SPLIT_AUTO_SPLIT_H_

#include <cstdint>
#include <string>

#include "control/placer.h"

namespace grey::kv {

// A node's size estimates are up to 30 s old, so those of a newer child do not count.
inline constexpr uint64_t kChildSettleMs = 35'000;
// How long a shard is left alone after its split was cancelled, and after it has failed. A shard
// that has doubled since its failure is tried at once.
inline constexpr uint64_t kCancelledSplitPauseMs = 3'600'000;
inline constexpr uint64_t kFailedSplitPauseMs = 86'400'000;

// The largest shard first, and only in a healthy cluster. `placement` is the placer's latest plan.
void start_automatic_splits(ControlState* state, const Observations& seen,
                            const PlacerPlan& placement, uint64_t now_ms);

// "", or why the parent's leader should abandon an automatic split after measuring `key_bytes` of
// keys and values. An estimate also counts history, journal and garbage, which no split halves.
std::string why_not_worth_splitting(const ControlState& state, const Split& split,
                                    uint64_t key_bytes);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_AUTO_SPLIT_H_
