// Turns the leases and keys of an import request into a keyspace command.
#ifndef GREY_SERVICE_KV_VERSIONED_IMPORT_BATCH_H_
#define GREY_SERVICE_KV_VERSIONED_IMPORT_BATCH_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "admin/data_arguments.h"
#include "request/router.h"

namespace grey::kv {

// Far above any revision that a server can reach, and far below an overflow.
inline constexpr int64_t kMaxImportedRevision = int64_t{1} << 60;
inline constexpr char kBadImportFence[] = R"("compacted_revision" must be a revision)";

inline int64_t number_or_zero(std::optional<LongInteger> number) {
  return number ? number->value : 0;
}

// The fence of an import verb; 0 without a revision, and nothing for an invalid one.
std::optional<int64_t> import_fence_of(std::optional<LongInteger> compacted_revision);

// Why an import with these sizes would fail, or "".
std::string import_size_problem(const RouterShared& shared, const Router& router,
                                std::string_view root, uint64_t max_batch_bytes,
                                const action::ImportStep& sizes);

// Returns what is wrong with the batch, or "".
std::string encode_import_batch(const RouterShared& shared, const Router& router,
                                std::string_view root, const action::ImportItems& batch,
                                Buffer* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_IMPORT_BATCH_H_
