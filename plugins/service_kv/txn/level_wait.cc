#include "txn/level_wait.h"

#include <algorithm>

namespace grey::kv {
namespace {

constexpr uint64_t kLevelPollNs = 20'000'000;
constexpr char kLevelIsChanging[] =
    "the cluster is changing its feature level, which needs all nodes; nothing was written. Retry, "
    "and if this persists, see greyctl cluster status";

}  // namespace

// A new cluster raises its level in its first moments.
uint32_t expected_level(const ControlState& control) {
  if (control.revision == 0 && control.cluster.level < kTxnLevel) return 0;
  return std::max<uint32_t>(control.cluster.level, control.cluster.next_level);
}

bool expects_txn_level(const ControlState& control) {
  const uint32_t level = expected_level(control);
  return level == 0 || level >= kTxnLevel;
}

Async<Refusal> wait_for_level(Router* router, uint32_t level, uint64_t deadline_ns,
                              const char* too_low) {
  while (router->current_topology()->control->cluster.level < level) {
    const uint32_t expected = expected_level(*router->current_topology()->control);
    if (expected != 0 && expected < level) co_return Refusal{KvCode::not_implemented, too_low};
    const bool may_retry = co_await router->calls()->retry_after(kLevelPollNs, deadline_ns);
    if (!may_retry) co_return Refusal{KvCode::read_only, kLevelIsChanging};
  }
  co_return Refusal{};
}

}  // namespace grey::kv
