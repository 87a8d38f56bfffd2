// The revision that a log entry assigns (docs/formats/commands.md, "Revisions").
//
// Recovery reuses the log indexes of lost entries, and must not reuse their revisions. It moves the
// group to a new epoch, which is a range of terms, and each epoch has its own range of revisions.
#ifndef GREY_SERVICE_KV_SHARD_REVISION_H_
#define GREY_SERVICE_KV_SHARD_REVISION_H_

#include <cstdint>

namespace grey::kv {

inline constexpr uint64_t kTermsPerEpoch = uint64_t{1} << 24;
inline constexpr uint64_t kRevisionsPerEpoch = uint64_t{1} << 40;
// The batch headers of the Raft log store terms in 32 bits.
inline constexpr uint64_t kMaxEpoch = 255;

constexpr uint64_t revision_at(uint64_t term, uint64_t index) {
  return term / kTermsPerEpoch * kRevisionsPerEpoch + index;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_REVISION_H_
