#include "sweep_checker.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "shard/command_type.h"
#include "shard/lease_command.h"

namespace grey::sim {
namespace {

// A key can be locked between the leader's scan and its sweep.
constexpr uint32_t kMaxListings = 8;
constexpr uint64_t kMaxRevokeDelayMs = 500;

}  // namespace

std::string SweepChecker::check(const CommittedEntry& entry, const ShardReplay& replay) {
  if (std::exchange(term_, entry.term) != entry.term) listed_.clear();
  const ByteView command = view_of(entry.payload);
  if (kv::has_type(command, kv::CommandType::lease)) note_revokes(command, replay);
  return kv::has_type(command, kv::CommandType::sweep) ? check_sweep(command, replay) : "";
}

void SweepChecker::note_revokes(ByteView command, const ShardReplay& replay) {
  uint64_t stamp = 0;
  std::vector<kv::LeaseStep> steps;
  if (!kv::decode_lease_steps(command, &stamp, &steps).ok()) return;
  const uint64_t now = std::max(stamp, replay.time());
  for (const kv::LeaseStep& step : steps) {
    if (step.verb == kv::LeaseVerb::end) revoked_at_.erase(step.id);
    if (step.verb != kv::LeaseVerb::close) continue;
    const auto lease = replay.lease(step.id);
    if (lease && lease->is_alive(now)) revoked_at_.emplace(step.id, now);
  }
}

std::string SweepChecker::check_sweep(ByteView command, const ShardReplay& replay) {
  uint64_t stamp = 0;
  std::vector<kv::DueKey> due;
  if (!kv::decode_sweep(command, &stamp, &due).ok()) return "";
  for (const kv::DueKey& item : due) {
    const uint64_t expires = item.kind == kv::DueKind::key ? item.expires : 0;
    if (!item.key.empty() && ++listed_[{item.key, expires, item.lease}] > kMaxListings) {
      return "not live: sweeps keep listing " + item.key;
    }
    const auto lease = replay.lease(item.lease);
    if (!lease || lease->timer != item.expires) continue;
    const auto revoked = revoked_at_.extract(item.lease);
    if (revoked && item.expires > revoked.mapped() + kMaxRevokeDelayMs) {
      return "not live: the revoke of lease " + hex_of(item.lease) + " was left unfinished";
    }
  }
  return "";
}

}  // namespace grey::sim
