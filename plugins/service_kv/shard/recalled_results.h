// The results of a transaction that its session remembers, so that a retry returns them too
// (docs/formats/transactions.md, "Recalled results").
#ifndef GREY_SERVICE_KV_RECALLED_RESULTS_H_
#define GREY_SERVICE_KV_RECALLED_RESULTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "shard/txn.h"

namespace grey::kv {

inline constexpr uint32_t kRecalledResultsLevel = 4;  // the feature level
// Each write of a client stores its whole session record again, so the record must stay small.
inline constexpr size_t kMaxRecalledResults = 16;
inline constexpr size_t kMaxRecalledValueBytes = 20;  // a sum or a size, in decimal
inline constexpr size_t kMaxRecalledBytes = kMaxRecalledResults * (10 + kMaxRecalledValueBytes);

// By position in the branch. A result is missing where the home has yet to run the operation.
using RecalledResults = std::vector<std::optional<TxnOutcome>>;

// Whether a branch with these operations is remembered.
bool is_recalled(const std::vector<TxnOperation>& operations);
// Removes what differs between replicas: the value of a get, and the TTL.
TxnOutcome recalled_outcome(const TxnOperation& operation, const TxnOutcome& outcome);

std::string encode_recalled_results(const RecalledResults& results);
// Values borrow from the bytes.
[[nodiscard]] bool decode_recalled_results(ByteView bytes, RecalledResults* out);

// Fills the gaps in `encoded` with the home's outcomes. Empty if `encoded` is, or if they differ in
// number.
std::string complete_recalled_results(ByteView encoded, const std::vector<TxnOperation>& operations,
                                      const std::vector<TxnOutcome>& outcomes);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECALLED_RESULTS_H_
