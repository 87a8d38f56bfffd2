// The metric grey_kv_requests_total, whose series are created on first use.
#ifndef GREY_SERVICE_KV_REQUEST_COUNTERS_H_
#define GREY_SERVICE_KV_REQUEST_COUNTERS_H_

#include <array>

#include "grey/glue/ref.h"
#include "grey/meter.h"
#include "request/operation.h"

namespace grey::kv {

// One per loop, used on that loop.
class RequestCounters {
 public:
  explicit RequestCounters(Meter* meter) : meter_(meter) {}

  // The kind must have a name.
  // A code without a label, such as one from a newer node, counts as `internal`.
  void count(OperationKind kind, KvCode code);
  // The client gets `busy`, but alerts must not take it for a failure of the cluster.
  void count_rate_limited(OperationKind kind) { add(kind, kCodes.size(), "rate_limited"); }
  static const char* label_of(KvCode code) {
    if (code == kQuotaExceeded) return "quota_exceeded";
    return kCodes.at(
        static_cast<size_t>(static_cast<size_t>(code) < kCodes.size() ? code : KvCode::internal));
  }

 private:
  static constexpr std::array kCodes = {"ok",
                                        "bad_request",
                                        "not_found",
                                        "condition_failed",
                                        "too_large",
                                        "busy",
                                        "not_implemented",
                                        "read_only",
                                        "no_quorum",
                                        "starting",
                                        "unknown_outcome",
                                        "no_space",
                                        "session_expired",
                                        "internal",
                                        "unauthenticated",
                                        "forbidden"};

  void add(OperationKind kind, size_t column, const char* label);

  Meter* const meter_;
  std::array<std::array<Ref<Instrument>, kCodes.size() + 2>, kOperationKindCount> counters_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_COUNTERS_H_
