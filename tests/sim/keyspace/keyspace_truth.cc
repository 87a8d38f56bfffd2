#include "keyspace/keyspace_truth.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/revision.h"
#include "shard/versioned/key_index.h"
#include "shard/versioned/keyspace_command.h"
#include "shard/versioned/keyspace_keys.h"
#include "shard/versioned/keyspace_records.h"

namespace grey::sim {

std::optional<std::set<int64_t>> keyspace_leases_in(const ShardReplay& replay,
                                                    const std::string& name) {
  const auto& records = replay.records();
  const std::string root = kv::data_record_key(keyspace_root(name));
  if (!records.contains(root) || !replay.is_complete() || replay.is_sealed()) return std::nullopt;
  std::set<int64_t> leases;
  const std::string prefix = root + kv::kAliasMark;
  for (auto each = records.lower_bound(prefix);
       each != records.end() && each->first.starts_with(prefix); ++each) {
    leases.insert(kv::alias_of(each->first));
  }
  return leases;
}

KeyspaceTruth::KeyspaceTruth(SimCluster* cluster, ChangeObserver* observer, const std::string& name)
    : cluster_(cluster),
      name_(name),
      root_(kv::data_record_key(keyspace_root(name))),
      history_checker_(cluster, name) {
  observer->on_entry.emplace_back(
      [this](uint32_t shard, const CommittedEntry& entry, const EntryEffect&,
             const ShardReplay& replay) { applied(shard + 1, entry, replay); });
}

bool KeyspaceTruth::may_repeat(const Origin& earlier, const Origin& later) const {
  const RaftJudge& judge = cluster_->judge();
  if (!judge.is_unconfirmed(later.group, later.entry)) return false;
  return earlier.group == later.group && judge.is_lost(earlier.group, earlier.entry) &&
         kv::epoch_of(earlier.entry.term) == kv::epoch_of(later.entry.term);
}

// The progress record of a complete index ends with the shard's last loss of history.
void KeyspaceTruth::check_key_index(const ModelKeys& keys, const ShardReplay& replay) {
  const auto& records = replay.records();
  const std::string root = kv::index_key(kv::user_key_in_data(root_));
  auto record = records.find(root);
  if (record == records.end()) return;
  WireReader progress(view_of(record->second));
  progress.raw(1 + sizeof(uint64_t));
  if (progress.number<uint64_t>() != replay.txns().intact_since || !progress.done()) return;
  std::map<std::string, int64_t> indexed;
  for (++record; record != records.end() && record->first.starts_with(root); ++record) {
    if (record->first == kv::erased_deletions_key(kv::user_key_in_data(root_))) continue;
    indexed[record->first.substr(root.size() + 1)] =
        kv::indexed_create_revision({record->first, record->second});
  }
  const auto agrees = [](const auto& entry, const auto& key) {
    return entry.first == key.first && entry.second == key.second.create_revision;
  };
  if (!std::ranges::equal(indexed, keys, agrees)) {
    cluster_->fail("the key index of the keyspace " + name_ + " is wrong");
  }
}

void KeyspaceTruth::check_restore(const CommittedEntry& entry, const ModelKeys& keys) {
  kv::KeyspaceCommand command;
  if (!kv::decode_keyspace_command(view_of(entry.payload), &command) ||
      command.first().verb != kv::kEndImport) {
    return;  // a recovery has lost the beginning of the restore
  }
  ModelKeys expected = restores_[command.first().number];
  std::erase_if(expected, [&keys](const auto& each) {
    return each.second.lease != 0 && !keys.contains(each.first);
  });
  if (keys != expected) cluster_->fail("a restore of the keyspace " + name_ + " has other keys");
  GREY_MARK("sim: keyspace: a restore ends");
}

void KeyspaceTruth::applied(uint32_t group, const CommittedEntry& entry,
                            const ShardReplay& replay) {
  const Origin origin{group, {entry.index, entry.term}};
  const auto& records = replay.records();
  const auto root = records.find(root_);
  if (root == records.end() || !replay.is_complete() || replay.is_sealed()) return;
  kv::KeyspaceState state;
  if (!kv::decode_keyspace_state(root->second, replay.txns(), &state)) {
    return cluster_->fail("the state of the keyspace " + name_ + " is malformed");
  }
  history_checker_.applied(group, entry, state, replay);
  const int64_t revision = state.status.revision;
  compacted_ = std::max({compacted_, state.status.compacted, static_cast<int64_t>(state.id)});
  ModelKeys keys;
  const std::string prefix = root_ + kv::kKeyMark;
  for (auto each = records.lower_bound(prefix);
       each != records.end() && each->first.starts_with(prefix); ++each) {
    kv::Version version;
    if (!kv::decode_version(each->second, &version)) return cluster_->fail("a malformed version");
    const ModelItem& item = keys[each->first.substr(prefix.size())] = model_item_of(version.item);
    const std::string label = label_of(item.value);
    if (written_.emplace(label, item.mod_revision).first->second != item.mod_revision) {
      cluster_->fail("the keyspace " + name_ + " has written " + label + " twice");
    }
  }
  if (latest() != 0 && revision > latest() + 1) GREY_MARK("sim: keyspace: the revision jumps");
  if (keys.size() != state.status.keys)
    cluster_->fail("the keyspace " + name_ + " miscounts its keys");
  check_key_index(keys, replay);
  // No client may see a revision of an import.
  const bool was_importing =
      std::exchange(is_importing_, state.phase == kv::KeyspacePhase::importing);
  if (is_importing_) return;
  if (was_importing) check_restore(entry, keys);
  ModelKeys& known = history_.try_emplace(revision, keys).first->second;
  Origin& earlier = origins_.try_emplace(revision, origin).first->second;
  if (known == keys) return;
  if (!may_repeat(earlier, origin)) {
    return cluster_->fail("the keyspace " + name_ + " uses the revision " +
                          std::to_string(revision) + " twice");
  }
  GREY_MARK("sim: keyspace: an unconfirmed entry has the revision of a lost one");
  known = std::move(keys);
  earlier = origin;
}

}  // namespace grey::sim
