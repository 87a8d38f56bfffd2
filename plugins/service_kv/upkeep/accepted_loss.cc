#include "upkeep/accepted_loss.h"

#include <ctime>
#include <string>
#include <vector>

#include "backup/partition_filler.h"
#include "backup/restoring/restored_storage.h"
#include "cluster/genesis_store.h"
#include "grey/glue/finding.h"
#include "layout/growth_marker.h"
#include "runtime/own_identity.h"
#include "shard/versioned/keyspace_keys.h"
#include "upkeep/log_replay.h"
#include "upkeep/offline_engine.h"
#include "upkeep/shard_names.h"
#include "upkeep/split_repair.h"

namespace grey::kv {
namespace {

// " after 2026-12-21 07:10:02 UTC"; "" where the time is not known.
std::string when(const char* word, uint64_t at_ms) {
  if (at_ms == 0) return "";
  const auto seconds = static_cast<std::time_t>(at_ms / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[40];
  const size_t size = std::strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S UTC", &utc);
  return std::string(" ") + word + " " + std::string(text, size);
}

void tell_of(const LogReplay& replay, const char* consensus, Examiner* examiner) {
  constexpr char kBackup[] = "a backup may have them";
  if (const LostWrites& older = replay.older(); !older.groups.empty()) {
    tell(examiner, Damage::none, "storage engine",
         "writes" + when("before", older.at_ms) + " are lost in " + name_shards(older.groups),
         kBackup);
  }
  if (const LostWrites& newest = replay.newest(); !newest.groups.empty()) {
    tell(examiner, Damage::none, consensus ? consensus : "",
         "writes" + when("after", newest.at_ms) + " may be lost in " + name_shards(newest.groups),
         kBackup);
  }
}

constexpr char kShardMapLost[] =
    "shards were split, and the control state that says which of them has which keys is lost; "
    "keep a copy of the data directory and restore a backup";

uint32_t level_of(Host* host) {
  return own_identity(host).level;
}

// An engine cannot list its partitions, and deleted groups leave gaps in the numbers.
bool has_partition_from(const OfflineEngine& engine, uint32_t first) {
  constexpr uint32_t kLongestGap = 1024;
  for (uint32_t group = first; group < std::min(first + kLongestGap, kMaxGroups); ++group) {
    AppliedState applied{};
    if (engine.position(group, &applied).ok() && applied.index != 0) return true;
  }
  return false;
}

// Adds the splits to the bootstrap state. Fails if there are groups that they do not explain.
Status read_splits(Host* host, Storage* storage, LogRemains* log, const Topology& bootstrap,
                   bool only_tell, ControlState* state) {
  LogReplay replay(host, storage, bootstrap, only_tell);
  replay.limit_to_control_group();
  Status status = log->read(&replay);
  if (status.ok()) status = replay.finish();
  if (!status.ok() || !storage) return status;
  const OfflineEngine engine(host, storage);
  ControlState stored = *state;
  status = engine.read_control_state(&stored);
  if (!status.ok() && status.code != StatusCode::corruption) return status;
  if (has_whole_map(stored) && !stored.splits.empty()) {
    // The bootstrap targets have this node alone, whereas a failed admission may have added one.
    std::copy(state->groups.begin(), state->groups.end(), stored.groups.begin());
    state->groups = std::move(stored.groups);
    state->splits = std::move(stored.splits);
  }
  // The log may still bring the missing records.
  if (only_tell && replay.groups().contains(kControlGroup)) return ok_status();
  const auto groups = static_cast<uint32_t>(state->groups.size());
  const bool is_lost = replay.groups().lower_bound(groups) != replay.groups().end() ||
                       has_partition_from(engine, groups);
  return is_lost ? make_status(StatusCode::corruption, kShardMapLost) : ok_status();
}

// Empty if no shard was ever split.
Status read_split_shards(const OfflineEngine& engine, const Topology& topology, StoredShards* out) {
  for (uint32_t group = 1; !topology.control->splits.empty() && group < topology.groups();
       ++group) {
    if (topology.map.is_gone(group)) continue;
    const Status status = engine.read_shard(group, &(*out)[group]);
    if (!status.ok() && status.code != StatusCode::corruption) return status;
  }
  return ok_status();
}

// A cluster that never had a second node was never recovered, so only the children of splits have
// revisions that differ from their log indexes.
uint64_t index_after_loss(Host* host, const GenesisRecord& record, const LogReplay& replay,
                          const StoredShards& shards) {
  if (level_of(host) < kRevisionFloorLevel) {
    return std::max(replay.highest_index(), record.begin_index()) + kRevisionJump;
  }
  uint64_t known = std::max(replay.highest_seen_index(), record.begin_index());
  for (const auto& [group, shard] : shards) known = std::max(known, shard.revision());
  return revision_after_loss(known,
                             revision_floor(host->clock()->wall_ms(), record.revisions.lead));
}

// The control state is durable first, because the shards then lose the evidence that it rests on.
Status store_splits(Host* host, Storage* storage, const ControlState& before, StoredShards shards,
                    AppliedState begin) {
  ControlState after = before;
  settle_splits(&after, shards, begin.index, host->clock()->wall_ms());
  PartitionFiller control(host, storage, begin.index, begin.term);
  Status status = control.open(kControlGroup);
  const auto old_records = encode_control_state(before);
  for (const auto& [key, value] : encode_control_state(after)) {
    if (status.ok() && value != old_records.at(key))
      status = control.add(kControlGroup, {view_of(key), view_of(value), 0}, begin.index);
  }
  if (status.ok()) status = control.finish();
  for (auto& [group, shard] : shards) {
    // The erased journal ends a parent's attempt, and revisions are log indexes again.
    if (status.ok())
      status =
          OfflineEngine(host, storage).write_shard(group, {begin, 0, {{}, shard.split.intake}});
  }
  return status;
}

Status begin_all_anew(Host* host, Storage* storage, LogRemains* log, const Topology& topology,
                      const LogReplay& replay) {
  StoredShards shards;
  Status status = read_split_shards(OfflineEngine(host, storage), topology, &shards);
  if (!status.ok()) return status;
  for (auto& [group, shard] : shards)
    shard.lacks_old_data = std::ranges::count(replay.older().groups, group) != 0;
  const uint64_t begin = index_after_loss(host, topology.record, replay, shards);
  const uint64_t term = std::max(replay.highest_term(), kBeginTerm);
  if (!shards.empty())
    status = store_splits(host, storage, *topology.control, shards, {begin, term});
  if (!status.ok()) return status;
  PartitionFiller positions(host, storage, begin, term);
  std::vector<GroupOptions> groups;
  for (uint32_t group = 0; group < topology.groups(); ++group) {
    if (topology.map.is_gone(group)) continue;
    if (status = positions.open(group); !status.ok()) return status;
    positions.erase_history(group);
    if (group != kControlGroup && level_of(host) >= kKeyspaceLevel) positions.note_loss(group);
    groups.push_back(
        topology.options_of(group, topology.placement(group).front().replica_id, true));
  }
  // The next start deletes these. Until then, their marks would count as a loss.
  const ReplicaPlacement leftover{1, topology.own_number, ReplicaRole::voter};
  for (const uint32_t group : replay.damaged_leftovers()) {
    groups.push_back(topology.options_of(group, leftover.replica_id, false));
    groups.back().replicas = &leftover;
    groups.back().replica_count = 1;
  }
  for (GroupOptions& options : groups) {
    options.begin_index = begin;
    options.begin_term = term;
  }
  // The engine first: it is what an interrupted repair goes on from.
  if (status = positions.finish(); !status.ok()) return status;
  return log->begin_anew(groups.data(), static_cast<uint32_t>(groups.size()));
}

}  // namespace

Status AcceptedLoss::accept(bool only_tell, Examiner* examiner, ErrorText* error) noexcept {
  const auto fail = [error](Status status, const std::string& why) {
    set_error(error, why);
    return status;
  };
  GenesisRecord record;
  if (!load_genesis_record(host_->files(), &record).ok()) {
    const Status status = load_genesis_record(host_->files(), &record, kGenesisCopyPath);
    if (!status.ok()) return fail(status, std::string(kGenesisPath) + ": " + describe(status));
  }
  const Status has_others = make_status(StatusCode::failed_precondition);
  if (record.members.size() > 1) {
    return fail(has_others, "the cluster has had " + std::to_string(record.members.size()) +
                                " nodes; data loss can be accepted only in a single-node cluster");
  }
  if (has_grown(host_->files())) {
    return fail(
        has_others,
        "the cluster has had other nodes; recover the lost data from them or from a backup");
  }
  auto* log = static_cast<LogRemains*>(host_->interface_of(LogRemains::kInterfaceId));
  auto* storage = static_cast<Storage*>(host_->interface_of(Storage::kInterfaceId));
  if (!log || (!storage && !only_tell)) {
    return fail(make_status(StatusCode::unsupported), "not supported by this node's plugins");
  }
  const auto restored = make_ref<RestoredStorage>(storage);
  restored->set_cluster(record);
  if (storage) storage = restored.get();
  const uint32_t own_number = record.members[0].number;
  const auto bootstrap = make_topology(record, own_number, 0);
  auto state = std::make_shared<ControlState>(*bootstrap->control);
  Status status = level_of(host_) < kSplitLevel
                      ? ok_status()
                      : read_splits(host_, storage, log, *bootstrap, only_tell, state.get());
  const auto topology = make_topology(record, state, own_number, 0);
  LogReplay replay(host_, storage, *topology, only_tell);
  if (status.ok()) status = log->read(&replay);
  if (status.ok()) status = replay.finish();
  if (status.ok() && !only_tell) {
    status = begin_all_anew(host_, storage, log, *topology, replay);
  }
  if (!status.ok())
    return fail(status, "cannot rebuild from the remaining data: " + describe(status));
  tell_of(replay, host_->config()->text("consensus.engine"), examiner);
  return status;
}

}  // namespace grey::kv
