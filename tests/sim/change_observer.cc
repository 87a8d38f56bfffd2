#include "change_observer.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "grey/common/keyspace_names.h"
#include "grey/glue/mark.h"
#include "layout/slots.h"
#include "restore/restored_keys.h"
#include "shard/key_claims.h"
#include "shard/revision.h"
#include "shard/txn_steps.h"
#include "sim_variety.h"

namespace grey::sim {

ChangeObserver::ChangeObserver(SimCluster* cluster) : cluster_(cluster), splits_(cluster) {
  cluster->observe_entries([this](uint32_t machine, uint32_t group, const CommittedEntry& entry) {
    splits_.check_fork(machine, group, entry);
    group != 0 ? applying(group - 1, entry) : splits_.check_commits();
  });
  cluster->observe_reuse([this](uint32_t group) {
    shards_.erase(group);
    splits_.forget(group);
  });
}

const ShardReplay* ChangeObserver::replay_of(uint32_t group) const {
  const auto found = shards_.find(group);
  return found == shards_.end() ? nullptr : &found->second.replay;
}

bool ChangeObserver::has_leases() const {
  return std::ranges::any_of(cluster_->map().live(), [this](uint32_t group) {
    return replay_of(group) && replay_of(group)->has_leases();
  });
}

bool ChangeObserver::has_locks() const {
  return std::ranges::any_of(cluster_->map().live(), [this](uint32_t group) {
    return replay_of(group) && !replay_of(group)->txns().locks.empty();
  });
}

uint64_t ChangeObserver::keyspace_bytes() const {
  uint64_t bytes = 0;
  for (const uint32_t group : cluster_->map().live()) {
    if (!replay_of(group)) continue;
    for (const auto& [key, record] : replay_of(group)->records()) {
      if (key.front() != kv::kDataPrefix || !is_keyspace_key(key.substr(1))) continue;
      bytes += key.size() - 1 + key_record_of(view_of(record)).value_or(KeyRecord{}).value.size();
    }
  }
  return bytes;
}

uint64_t ChangeObserver::watched_since(const std::string& key) const {
  const ShardReplay* replay = replay_of(cluster_->map().group_of(view_of(key)));
  return replay ? replay->watched_since(key) : 0;
}

bool ChangeObserver::was_recovered(uint32_t group) const {
  return !starts_restored(cluster_->options()) && replay_of(group) &&
         replay_of(group)->revision() >= kv::kRevisionsPerEpoch;
}

bool ChangeObserver::was_refused(uint32_t group, uint64_t index) const {
  return shards_.contains(group) && shards_.at(group).refused.contains(index);
}

std::string ChangeObserver::unfinished_split() const {
  for (const uint32_t group : cluster_->map().live()) {
    const ShardReplay* replay = replay_of(group);
    const std::string name = "group " + std::to_string(group);
    if (!replay || !replay->is_complete()) return name + " stays incomplete";
    if (replay->is_sealed()) return name + " stays sealed";
    if (replay->txns().split.handover.phase != kv::HandoverPhase::none) {
      return name + " keeps the journal of a split";
    }
  }
  return "";
}

// A child can keep writes that its parent's log has lost, and lose writes that it has inherited.
// Changes that no later watch receives bring the log in line with the live shards.
void ChangeObserver::end_data_loss() {
  splits_.set_checking(true);
  if (!cluster_->has_split()) return;
  std::map<std::string, WatchEvent> latest;
  for (const Change& change : log_.changes()) latest[change.event.key] = change.event;
  for (const uint32_t group : cluster_->map().live()) {
    if (!replay_of(group)) continue;
    for (const auto& [engine_key, bytes] : replay_of(group)->records()) {
      const auto record = key_record_of(view_of(bytes));
      if (engine_key.front() != kv::kDataPrefix || !record) continue;
      if (is_keyspace_key(engine_key.substr(1))) continue;
      const WatchEvent put{KvEventType::put, engine_key.substr(1), record->revision, record->value,
                           record->lease};
      const auto known = latest.extract(put.key);
      if (known && known.mapped().type == put.type && known.mapped().revision == put.revision)
        continue;
      log_.append({put, group - 1});
    }
  }
  for (const auto& [key, event] : latest) {
    if (event.type != KvEventType::put) continue;
    log_.append({{KvEventType::erase, key}, cluster_->map().group_of(view_of(key)) - 1});
  }
}

ChangeObserver::Shard& ChangeObserver::shard_for(uint32_t group, const CommittedEntry& entry) {
  if (const auto found = shards_.find(group); found != shards_.end()) return found->second;
  EnginePartition first;
  auto forked = entry.index > kv::kForkIndex ? splits_.forked_records(group) : std::nullopt;
  if (forked) {
    first = {std::make_shared<EnginePartition::Records>(std::move(*forked)), kv::kForkIndex,
             kv::kBeginTerm, 0, ""};
  } else if (group <= kShards && starts_restored(cluster_->options())) {
    first = restored_partition(group, entry.index - 1);
    for (const auto& [key, bytes] : *first.records) {
      const KeyRecord record = key_record_of(view_of(bytes)).value_or(KeyRecord{});
      log_.append({{KvEventType::put, key.substr(1), record.revision, record.value}, group - 1});
      if (on_update) on_update({key.substr(1), std::nullopt, record}, false);
    }
  }
  return shards_.try_emplace(group, group > kShards, std::move(first)).first->second;
}

void ChangeObserver::applying(uint32_t shard, const CommittedEntry& entry) {
  const uint32_t group = shard + 1;
  auto& [replay, sweeps, refused] = shard_for(group, entry);
  if (entry.index <= replay.last_index()) {
    if (entry.term == replay.term_at(entry.index)) return;
    // Only a recovery replaces committed entries; otherwise the Raft judge fails the run.
    replay.rewind(entry.index);
    sweeps = {};
    refused.erase(refused.lower_bound(entry.index), refused.end());
    log_.truncate(shard, entry.index);
  }
  if (entry.index != replay.last_index() + 1) return cluster_->fail("the replay has a gap");
  if (entry.timestamp_ms != 0) {
    earliest_ms_ = std::min(earliest_ms_ == 0 ? UINT64_MAX : earliest_ms_, entry.timestamp_ms);
    latest_ms_ = std::max(latest_ms_, entry.timestamp_ms);
  }
  const bool was_complete = replay.is_complete();
  const std::string stall = replay.is_sealed() ? "" : sweeps.check(entry, replay);
  if (!stall.empty()) cluster_->fail(stall);
  const EntryEffect effect = replay.apply(entry);
  if (!effect.status.ok()) return cluster_->fail("the replay of an entry fails");
  if (effect.was_refused) refused.insert(entry.index);
  const uint32_t parent = cluster_->map().parent_of(group);
  if (!was_complete && replay.is_complete() && shards_.contains(parent)) {
    log_.set_parent(shard, parent - 1);
    sweeps = shards_.at(parent).sweeps;
  }
  splits_.applied(group, entry, effect, replay);
  leases_.insert(effect.leases.begin(), effect.leases.end());
  record(shard, entry, effect);
  for (const auto& observer : on_entry) observer(shard, entry, effect, replay);
}

void ChangeObserver::record(uint32_t shard, const CommittedEntry& entry,
                            const EntryEffect& effect) {
  const ByteView command = view_of(entry.payload);
  Prepared current{"", replay_of(shard + 1)->time()};
  kv::TxnPart part;
  if (kv::is_txn_part(command) && kv::decode_txn_part(command, &part).ok()) {
    if (effect.took_lock || !part.participants.empty()) {
      current.txn = part.id.text() + "-" + std::to_string(part.id.nonce);
    }
    for (const kv::KeyClaim& claim : kv::claims_of(part.program)) {
      if (effect.took_lock && claim.exclusive) prepared_[std::string(claim.key)] = current;
    }
    if (effect.took_lock && part.role == kv::PartRole::stage) {
      note_members(*replay_of(shard + 1)->txns().open_lock(part.id));
    }
  }
  const bool resolves = kv::has_type(command, kv::CommandType::resolve);
  const bool swept = kv::has_type(command, kv::CommandType::sweep);
  std::map<std::string, size_t> turns;
  for (const KeyUpdate& update : effect.updates) {
    if (is_keyspace_key(update.key)) continue;
    const Prepared& source = resolves ? prepared_[update.key] : current;
    const WatchEvent event{.key = update.key, .revision = effect.revision};
    Change change{event, shard, entry.index, source.txn, cluster_->world().now_ns()};
    const size_t turn = resolves ? turns[update.key]++ : 0;
    if (turn < source.members.size())
      std::tie(change.txn, change.event.revision) = source.members[turn];
    append_events(update, swept, turn == 0 ? source.time : 0, std::move(change));
    if (on_update) on_update(update, swept);
  }
}

void ChangeObserver::note_members(const kv::Lock& lock) {
  auto write = lock.writes.front().begin();
  uint64_t previous = 0;
  for (const kv::LockMember& member : lock.members) {
    if (member.revision <= std::exchange(previous, member.revision)) {
      cluster_->fail("the members of a batch share a revision");
    }
    for (uint32_t i = 0; i < member.writes; ++i, ++write) {
      prepared_[std::string(write->key)].members.emplace_back(
          member.id.text() + "-" + std::to_string(member.id.nonce), member.revision);
    }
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
