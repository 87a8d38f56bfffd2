// Measures the stored values that a transaction's appends and touches would write again.
#ifndef GREY_SERVICE_KV_REQUEST_REWRITE_PROBE_H_
#define GREY_SERVICE_KV_REQUEST_REWRITE_PROBE_H_

#include <cstdint>
#include <functional>

#include "request/internal_calls.h"

namespace grey::kv {

// A rewrite that cannot be measured in time counts as this large.
inline constexpr uint64_t kUnknownRewriteBytes = 8 << 20;

bool rewrites_values(const Operation& write);
// Covers both branches. `done` gets the bytes later, and may outlive the write.
void probe_rewrite(InternalCalls* calls, const Operation& write,
                   std::function<void(uint64_t)> done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_REWRITE_PROBE_H_
