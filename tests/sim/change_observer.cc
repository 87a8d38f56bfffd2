#include "change_observer.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "layout/slots.h"
#include "shard/key_claims.h"
#include "shard/revision.h"
#include "shard/txn_steps.h"

namespace grey::sim {

ChangeObserver::ChangeObserver(SimCluster* cluster) : cluster_(cluster) {
  cluster->observe_entries([this](uint32_t, uint32_t group, const CommittedEntry& entry) {
    if (group != 0) applying(group - 1, entry);
  });
}

std::optional<uint32_t> ChangeObserver::home_of(const LeaseId& lease) const {
  const auto found = homes_.find(lease);
  return found == homes_.end() ? std::nullopt : std::optional(found->second);
}

bool ChangeObserver::has_leases() const {
  return std::ranges::any_of(replays_, &ShardReplay::has_leases);
}

uint64_t ChangeObserver::watched_since(const std::string& key) const {
  return replays_[kv::shard_of(view_of(key), kShards)].watched_since(key);
}

bool ChangeObserver::was_recovered(uint32_t shard) const {
  const ShardReplay& replay = replays_[shard];
  return kv::epoch_of(replay.term_at(replay.last_index())) != 0;
}

void ChangeObserver::applying(uint32_t shard, const CommittedEntry& entry) {
  ShardReplay& replay = replays_[shard];
  if (entry.index <= replay.last_index()) {
    if (entry.term == replay.term_at(entry.index)) return;
    // Only a recovery replaces committed entries; otherwise the Raft judge fails the run.
    replay.rewind(entry.index);
    sweeps_[shard] = {};
    log_.truncate(shard, entry.index);
  }
  if (entry.index != replay.last_index() + 1) return cluster_->fail("the replay has a gap");
  if (entry.timestamp_ms != 0) {
    earliest_ms_ = std::min(earliest_ms_ == 0 ? UINT64_MAX : earliest_ms_, entry.timestamp_ms);
    latest_ms_ = std::max(latest_ms_, entry.timestamp_ms);
  }
  if (const auto stall = sweeps_[shard].check(entry, replay); !stall.empty()) cluster_->fail(stall);
  const EntryEffect effect = replay.apply(entry);
  if (!effect.status.ok()) return cluster_->fail("the replay of an entry fails");
  for (const LeaseId& lease : effect.leases) homes_.emplace(lease, shard);
  record(shard, entry, effect);
  if (on_entry) on_entry(shard, entry, effect, replay);
}

void ChangeObserver::record(uint32_t shard, const CommittedEntry& entry,
                            const EntryEffect& effect) {
  const ByteView command = view_of(entry.payload);
  Prepared current{"", replays_[shard].time()};
  kv::TxnPart part;
  if (kv::is_txn_part(command) && kv::decode_txn_part(command, &part).ok()) {
    if (effect.took_lock || !part.participants.empty()) {
      current.txn = part.id.text() + "-" + std::to_string(part.id.nonce);
    }
    for (const kv::KeyClaim& claim : kv::claims_of(part.program)) {
      if (effect.took_lock && claim.exclusive) prepared_[std::string(claim.key)] = current;
    }
  }
  const bool resolves = kv::has_type(command, kv::CommandType::resolve);
  const bool swept = kv::has_type(command, kv::CommandType::sweep);
  for (const KeyUpdate& update : effect.updates) {
    const Prepared& source = resolves ? prepared_[update.key] : current;
    const WatchEvent event{.key = update.key, .revision = effect.revision};
    append_events(update, swept, source.time,
                  {event, shard, entry.index, source.txn, cluster_->world().now_ns()});
    on_update(update, swept);
  }
}

void ChangeObserver::append_events(const KeyUpdate& update, bool swept, uint64_t time,
                                   Change change) {
  const auto& [key, before, after, written_at] = update;
  if (before && after && before->revision == after->revision) return;  // a touch
  if (after) change.event.revision = after->revision;
  const bool has_expired = before && before->expires != 0 && before->expires <= time;
  if (swept && before && !has_expired && before->lease == kNoLease) {
    cluster_->fail("swept without a lease or an expired TTL: " + key);
  }
  if (before && (has_expired || !after)) {
    change.event.type = has_expired || swept ? KvEventType::expired : KvEventType::erase;
    log_.append(change);
  }
  if (!after) return;
  if (has_expired) GREY_MARK("sim: watch: an expired key is overwritten before its sweep");
  change.event = {KvEventType::put, key, after->revision, after->value, after->lease};
  log_.append(std::move(change));
}

}  // namespace grey::sim
