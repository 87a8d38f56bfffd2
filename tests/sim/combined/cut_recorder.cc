#include "combined/cut_recorder.h"

#include <algorithm>

#include "grey/glue/mark.h"
#include "shard/journal_records.h"

namespace grey::sim {

CutRecorder::CutRecorder(SimCluster* cluster, ChangeObserver* truth) : cluster_(cluster) {
  truth->on_entry.emplace_back(
      [this](uint32_t shard, const CommittedEntry& entry, const EntryEffect& effect,
             const ShardReplay& replay) { applied(shard, entry, effect, replay); });
  cluster->observe_reuse([this](uint32_t group) { unchanged_.erase(group); });
}

void CutRecorder::applied(uint32_t shard, const CommittedEntry& entry, const EntryEffect& effect,
                          const ShardReplay& replay) {
  ++entries_;
  const kv::ShardMap& map = cluster_->map();
  for (uint32_t group = shard + 1; group != 0 && !effect.updates.empty();
       group = map.parent_of(group)) {
    for (ShardCut* cut : unchanged_[group]) cut->changed_at = entries_;
    unchanged_[group].clear();
  }
  if (effect.was_refused) return;
  kv::Fence fence;
  const ByteView command = view_of(entry.payload);
  if (!kv::is_fence(command) || !kv::decode_fence(command, &fence).ok() || !fence.holds) return;
  check_journal_size(replay);
  if (!cuts_.contains(fence.id)) on_first_fence(shard);
  ShardCut& cut = cuts_[fence.id][shard] = {};
  unchanged_[shard + 1].push_back(&cut);
  cut.slots = map.slots(shard + 1).size();
  cut.committed_at = entries_;
  cut.shard_time = replay.time();
  for (const auto& [key, bytes] : replay.records()) {
    if (key.front() == kv::kDataPrefix) cut.keys[key.substr(1)] = key_record_of(view_of(bytes));
  }
  for (const auto& [id, decision] : replay.txns().decisions) cut.decisions[id] = decision.branch;
  for (const auto& [id, lock] : replay.txns().locks) {
    for (const kv::Branch branch : {kv::Branch::then, kv::Branch::otherwise}) {
      for (const kv::KeyWrite& write : lock->writes_at(branch, cut.shard_time)) {
        auto& record = cut.locks[id].at(kv::index_of(branch))[std::string(write.key)];
        record.reset();  // a shared commit may delete a key that an earlier member has put
        if (const auto& put = write.record) {
          record = {put->revision, put->expires_ms, put->lease, string_of(put->value)};
        }
      }
    }
  }
}

void CutRecorder::check_journal_size(const ShardReplay& replay) {
  const auto& records = replay.records();
  kv::JournalTable table;
  if (const auto found = records.find(kv::journal_table_key()); found != records.end()) {
    (void)kv::decode_journal_table(view_of(found->second), &table);
  }
  uint64_t bytes = 0;
  const auto end = records.lower_bound(kv::journal_end_key());
  for (auto piece = records.lower_bound(kv::journal_key_after(0)); piece != end; ++piece) {
    bytes += piece->first.size() + piece->second.size();
  }
  if (bytes == table.stored_bytes()) return;
  cluster_->fail("a journal takes " + std::to_string(bytes) + " bytes, but its table counts " +
                 std::to_string(table.stored_bytes()));
}

bool CutRecorder::has(const kv::FenceId& cut) const {
  const auto found = cuts_.find(cut);
  if (found == cuts_.end()) return false;
  uint32_t slots = 0;
  for (const auto& [number, shard] : found->second) slots += shard.slots;
  return slots == kv::kSlots;
}

BackedUpKeys CutRecorder::content_at(const kv::FenceId& cut) const {
  const auto& shards = cuts_.at(cut);
  std::map<kv::TxnId, kv::Branch> decisions;
  for (const auto& [number, shard] : shards) {
    decisions.insert(shard.decisions.begin(), shard.decisions.end());
  }
  BackedUpKeys content;
  for (const auto& [number, shard] : shards) {
    Writes keys = shard.keys;
    for (const auto& [id, branches] : shard.locks) {
      if (!decisions.contains(id)) continue;
      for (const auto& [key, record] : branches.at(kv::index_of(decisions.at(id)))) {
        GREY_MARK("sim: combined: a restore point has a committed lock");
        keys[key] = record;
      }
    }
    for (const auto& [key, record] : keys) {
      if (!record || (record->expires != 0 && record->expires <= shard.shard_time)) continue;
      const uint64_t ttl_ms = record->expires != 0 ? record->expires - shard.shard_time
                                                   : kv::lease_ttl_ms(record->lease);
      content[key] = {record->value, record->revision, ttl_ms};
    }
  }
  return content;
}

bool CutRecorder::is_consistent(const kv::FenceId& cut) const {
  uint64_t last_fence = 0;
  for (const auto& [number, shard] : cuts_.at(cut)) {
    last_fence = std::max(last_fence, shard.committed_at);
  }
  return is_current_at(cut, last_fence);
}

bool CutRecorder::is_current_at(const kv::FenceId& cut, uint64_t time) const {
  return std::ranges::all_of(cuts_.at(cut),
                             [time](const auto& shard) { return shard.second.changed_at > time; });
}

}  // namespace grey::sim
