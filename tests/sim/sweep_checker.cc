#include "sweep_checker.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "shard/command_type.h"
#include "shard/lease_command.h"

namespace grey::sim {
namespace {

constexpr uint32_t kMaxListings = 8;
// The lock may follow the scan, and a timer that is not overdue in the log yet is listed once.
constexpr uint32_t kMaxListingsUnderLock = 3;
constexpr uint64_t kMaxRevokeDelayMs = 500;

std::optional<kv::TxnId> oldest_lock(const std::string& key, const ShardReplay& replay) {
  std::optional<kv::TxnId> oldest;
  replay.txns().keys.for_each_conflict({key, true}, [&oldest](const kv::Lock& lock) {
    if (!oldest) oldest = lock.id;
  });
  return oldest;
}

}  // namespace

// A new transaction can lock the key between each of the leader's scans and its sweep.
bool SweepChecker::Listings::add(std::optional<kv::TxnId> lock) {
  if (std::exchange(last_lock, lock) != lock) count = 0;
  return ++count <= (lock ? kMaxListingsUnderLock : kMaxListings);
}

std::string SweepChecker::check(const CommittedEntry& entry, const ShardReplay& replay) {
  if (std::exchange(term_, entry.term) != entry.term) {
    listed_.clear();
    listed_without_keys_.clear();
  }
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
    if (!item.key.empty() &&
        !listed_[{item.key, expires, item.lease}].add(oldest_lock(item.key, replay))) {
      return "not live: sweeps keep listing " + item.key;
    }
    const auto lease = replay.lease(item.lease);
    if (!lease || lease->timer != item.expires) continue;
    if (item.kind == kv::DueKind::attachment) listed_without_keys_.erase(item.lease);
    if (item.kind == kv::DueKind::ended_lease && item.expires <= replay.time() &&
        ++listed_without_keys_[item.lease] > kMaxListings) {
      return "not live: sweeps keep listing lease " + hex_of(item.lease) + " without its keys";
    }
    const auto revoked = revoked_at_.extract(item.lease);
    if (revoked && item.expires > revoked.mapped() + kMaxRevokeDelayMs) {
      return "not live: the revoke of lease " + hex_of(item.lease) + " was left unfinished";
    }
  }
  return "";
}

}  // namespace grey::sim
