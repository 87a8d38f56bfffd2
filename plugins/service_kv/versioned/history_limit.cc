#include "versioned/history_limit.h"

#include <algorithm>
#include <string>

#include "layout/quota_limits.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

// A change stores the old and the new version, so this keeps two rewrites of a full keyspace.
constexpr uint64_t kHistoryPerQuotaByte = 4;
constexpr uint64_t kDiskDivisor = 10;
// Any number of keyspaces therefore leave some space free.
constexpr uint64_t kFreeSpaceDivisor = 4;
constexpr uint64_t kSmallestHistoryBytes = 4 << 20;

}  // namespace

void HistoryLimit::set_disk(uint64_t free_bytes, uint64_t engine_bytes) {
  disk_share_bytes_ = std::min(free_bytes / kDiskDivisor + engine_bytes / kDiskDivisor,
                               free_bytes / kFreeSpaceDivisor);
}

uint64_t HistoryLimit::of(const ControlState& control, std::string_view root) const {
  if (control.cluster.level < kKeyspaceLimitsLevel) return 0;
  if (configured_bytes_ != 0) return configured_bytes_;
  uint64_t bytes = disk_share_bytes_;
  const uint64_t quota = smallest_quota_of(control, std::string(root) + kKeyMark);
  if (quota < bytes / kHistoryPerQuotaByte) bytes = kHistoryPerQuotaByte * quota;
  return bytes == UINT64_MAX ? 0 : std::max(bytes, kSmallestHistoryBytes);
}

}  // namespace grey::kv
