// The revision that a log entry assigns (docs/formats/revisions.md).
//
// Recovery reuses the log indexes of lost entries, and must not reuse their revisions. It moves the
// group to a new epoch, which is a range of terms, and each epoch has its own range of revisions.
#ifndef GREY_SERVICE_KV_SHARD_REVISION_H_
#define GREY_SERVICE_KV_SHARD_REVISION_H_

#include <cstdint>

namespace grey::kv {

// Elections and greyctl repair, which raises a term to at most 2^31, stay in epoch 0. Releases
// without epochs therefore assign the same revisions.
inline constexpr uint64_t kFirstRecoveryTerm = uint64_t{3} << 30;
inline constexpr uint64_t kTermsPerEpoch = uint64_t{1} << 24;
inline constexpr uint64_t kRevisionsPerEpoch = uint64_t{1} << 40;
// The batch headers of the Raft log store terms in 32 bits.
inline constexpr uint64_t kMaxEpoch = 60;

constexpr uint64_t epoch_of(uint64_t term) {
  return term < kFirstRecoveryTerm ? 0 : (term - kFirstRecoveryTerm) / kTermsPerEpoch + 1;
}

// `epoch` is at least 1.
constexpr uint64_t first_term_of(uint64_t epoch) {
  return kFirstRecoveryTerm + (epoch - 1) * kTermsPerEpoch;
}

// A shard that enters the epoch at this term or a later one continues at the revision floor.
// Recoveries below feature level 4 use first_term_of(), so the log itself shows which rule applies.
constexpr uint64_t floor_term_of(uint64_t epoch) {
  return first_term_of(epoch) + kTermsPerEpoch / 2;
}

// Without the shard's offset (TxnTable::revision_offset).
constexpr uint64_t revision_at(uint64_t term, uint64_t index) {
  return epoch_of(term) * kRevisionsPerEpoch + index;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_REVISION_H_
