#include "upkeep/record_upkeep.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

#include "backup/restored_file.h"
#include "cluster/genesis_store.h"
#include "grey/glue/finding.h"
#include "grey/glue/sized.h"
#include "grey/storage.h"
#include "layout/access_file.h"
#include "layout/engine_owner.h"
#include "layout/growth_marker.h"
#include "layout/placement.h"
#include "layout/split_record.h"
#include "runtime/own_identity.h"
#include "upkeep/offline_engine.h"
#include "upkeep/shard_names.h"

namespace grey::kv {
namespace {

// The record and its copy.
struct BothRecords {
  GenesisRecord good;
  Status first = ok_status();
  Status copy = ok_status();

  explicit BothRecords(Host* host) {
    GenesisRecord record;
    first = load_genesis_record(host->files(), &record, kGenesisPath);
    if (first.ok()) good = record;
    copy = load_genesis_record(host->files(), &record, kGenesisCopyPath);
    // A start replaces another cluster's record with the copy.
    const Uuid own = uuid_of(own_identity(host).cluster_id);
    if (first.ok() && copy.ok() && good.cluster_id != own && record.cluster_id == own) {
      first = make_status(StatusCode::corruption);
    }
    if (!first.ok() && copy.ok()) good = record;
  }
  bool known() const { return first.ok() || copy.ok(); }
};

bool is_damage(Status status) {
  return status.code == StatusCode::corruption || status.code == StatusCode::not_found;
}

uint32_t copies_by_record(const GenesisRecord& record, Files* files) {
  const uint32_t copies = std::min(record.settings.replication_factor, record.settings.nodes());
  // The settings are those of the founding, and others have come since.
  const bool has_others = record.members.size() > 1 || has_grown(files);
  return has_others ? std::max(copies, 2u) : copies;
}

// The control group counts too, because splits may have deleted all bootstrap shards.
bool has_shard_data(Storage* storage, uint32_t shards) {
  for (uint32_t group = kControlGroup; group <= shards; ++group) {
    PartitionState state{};
    state.struct_size = sizeof(state);
    const bool opened = storage->open_partition(group, &state).ok();
    if (opened && state.applied_index != 0) return true;
  }
  return false;
}

// The engine's control state names every group of which the engine has data. If it is lost, only
// the log shows the children of splits.
std::vector<uint32_t> groups_to_check(const ShardMap& map, LogRecord* log, uint32_t level) {
  std::vector<uint32_t> groups;
  for (uint32_t group = 0; group < map.groups(); ++group) {
    if (!map.is_gone(group)) groups.push_back(group);
  }
  for (uint32_t group = map.groups(); level >= kSplitLevel && group < kMaxGroups; ++group) {
    const LogFit fit = log->compare(group, 0, 0, {nullptr, 0});
    if (fit == LogFit::fits || fit == LogFit::behind) groups.push_back(group);
  }
  return groups;
}

// A restore or a fork stores a partition before its log is created, and the next start creates it.
bool is_before_first_entry(const GenesisRecord& record, uint32_t group,
                           const PartitionState& state) {
  if (state.applied_index == 0) return true;
  if (group == kControlGroup || state.applied_term != kBeginTerm) return false;
  if (group > record.settings.shards) return state.applied_index == kForkIndex;
  const uint64_t first = record.revisions.first;
  return state.applied_index == (first != 0 ? first : record.settings.restored.begin_index);
}

// Damage that the engine's own check cannot see. Sets `map` if the engine has one.
Status check_split_records(Host* host, Storage* storage, Examiner* examiner, ShardMap* map) {
  const char* name = host->config()->text("storage.engine");
  const OfflineEngine engine(host, storage);
  ControlState state;
  Status status = engine.read_control_state(&state);
  if (!status.ok() && status.code != StatusCode::corruption) return status;
  if (state.revision != 0 && !has_whole_map(state)) {
    tell(examiner, Damage::beyond_repair, name,
         "the control state has lost a part of the shard map",
         "replace this node, or restore a backup if it is the only one");
  } else if (state.revision != 0) {
    *map = state.shard_map();
  }
  std::vector<uint32_t> malformed;
  for (uint32_t group = 1; !state.splits.empty() && group < map->groups(); ++group) {
    StoredShard shard;
    status = map->is_gone(group) ? ok_status() : engine.read_shard(group, &shard);
    if (!status.ok() && status.code != StatusCode::corruption) return status;
    if (!status.ok()) malformed.push_back(group);
  }
  if (!malformed.empty()) {
    tell(examiner, Damage::marked, name,
         "the split state or the revision offset is malformed in " + name_shards(malformed),
         "these replicas do not serve until they are rebuilt from other nodes, if there are any");
  }
  return ok_status();
}

}  // namespace

Status RecordUpkeep::check(Examiner* examiner, ErrorText* error) noexcept {
  if (const Status status = check_access_file_key(host_, error); !status.ok()) return status;
  const Identity identity = own_identity(host_);
  const BothRecords found(host_);
  for (const Status& status : {found.first, found.copy}) {
    if (status.ok() || is_damage(status)) continue;
    set_error(error, std::string(kGenesisPath) + ": " + describe(status));
    return status;
  }
  if (identity.number == 0) return check_restored(examiner);  // no cluster counts on it so far
  const Uuid cluster_id = uuid_of(identity.cluster_id);
  if (!found.known() || found.good.cluster_id != cluster_id) {
    tell(examiner, Damage::beyond_repair, kGenesisPath,
         "the bootstrap record " +
             std::string(found.known() ? "is from another cluster" : "is lost"),
         how_to_get_record(host_));
    return ok_status();
  }
  if (!found.first.ok() || found.copy.code == StatusCode::corruption) {
    tell(examiner, Damage::mendable, found.first.ok() ? kGenesisCopyPath : kGenesisPath,
         "one of the two copies of the bootstrap record is missing or corrupt",
         "greyctl repair or the next start rewrites it from the other copy");
  }
  if (has_foreign_engine(host_)) {
    tell(examiner, Damage::beyond_repair, host_->config()->text("storage.engine"),
         kForeignEngineProblem, kForeignEngineRemedy);
    return ok_status();
  }
  ShardMap map(found.good.settings.shards);
  auto* storage = static_cast<Storage*>(host_->interface_of(Storage::kInterfaceId));
  if (storage && identity.level >= kSplitLevel) {
    if (const Status status = check_split_records(host_, storage, examiner, &map); !status.ok()) {
      set_error(error, "the shard map cannot be checked: " + describe(status));
      return status;
    }
  }
  return compare_shards(found.good, map, examiner, error);
}

// What was restored is nowhere else, before the cluster has been formed.
Status RecordUpkeep::check_restored(Examiner* examiner) {
  RestoredFile file;
  const Status status = load_restored_file(host_->files(), &file);
  auto* storage = static_cast<Storage*>(host_->interface_of(Storage::kInterfaceId));
  if (status.code == StatusCode::not_found) {
    if (storage && has_shard_data(storage, read_settings(host_->config()).shards)) {
      tell(examiner, Damage::beyond_repair, host_->config()->text("storage.engine"),
           kForeignEngineProblem, kForeignEngineRemedy);
    }
    return ok_status();
  }
  bool whole = status.ok() && !has_foreign_engine(host_);
  for (uint32_t shard = 0; whole && shard < file.settings.shards; ++shard) {
    const uint32_t group = group_of_shard(shard);
    const auto replicas =
        genesis_placement(group, file.settings.nodes(), file.settings.replication_factor);
    const bool here = std::any_of(replicas.begin(), replicas.end(), [&](const auto& replica) {
      return replica.node_number == file.number;
    });
    if (file.number != 0 && !here) continue;
    PartitionState state{};
    state.struct_size = sizeof(state);
    whole = storage && storage->open_partition(group, &state).ok() &&
            state.applied_index >= file.settings.restored.begin_index;
  }
  if (!whole) {
    tell(examiner, Damage::beyond_repair, "service_kv/restored",
         "the restored snapshot is corrupt, and the node has not started since the restore",
         "empty the directory and restore again");
  }
  return ok_status();
}

Status RecordUpkeep::repair(Examiner* examiner, ErrorText* error) noexcept {
  const Identity identity = own_identity(host_);
  if (identity.number == 0) return ok_status();
  const BothRecords found(host_);
  if (found.first.ok() && found.copy.ok()) return ok_status();
  Status status = found.first.ok() ? ok_status() : examiner->keep_copy(kGenesisPath);
  if (status.ok() && !found.copy.ok()) status = examiner->keep_copy(kGenesisCopyPath);
  GenesisRecord record;
  if (status.ok()) {
    status = restore_genesis_record(host_->files(), uuid_of(identity.cluster_id), &record);
  }
  if (!status.ok()) set_error(error, std::string(kGenesisPath) + ": " + describe(status));
  return status;
}

// What a start will find, see consensus: both kinds it sees to by itself.
Status RecordUpkeep::compare_shards(const GenesisRecord& record, const ShardMap& map,
                                    Examiner* examiner, ErrorText* error) {
  auto* log = static_cast<LogRecord*>(host_->interface_of(LogRecord::kInterfaceId));
  auto* storage = static_cast<Storage*>(host_->interface_of(Storage::kInterfaceId));
  if (!log) return ok_status();
  std::vector<uint32_t> behind;
  std::vector<uint32_t> ahead;
  for (const uint32_t group : groups_to_check(map, log, own_identity(host_).level)) {
    PartitionState state{};
    state.struct_size = sizeof(state);
    ByteView label{nullptr, 0};
    if (storage) {
      if (const Status status = storage->open_partition(group, &state); !status.ok()) {
        set_error(error,
                  "the storage engine cannot open " + group_name(group) + ": " + describe(status));
        return status;
      }
      label = storage->import_label(group);
    }
    const LogFit fit = log->compare(group, state.applied_index, state.applied_term, label);
    if (fit == LogFit::behind) behind.push_back(group);
    if (fit == LogFit::ahead ||
        (fit == LogFit::unknown && !is_before_first_entry(record, group, state))) {
      ahead.push_back(group);
    }
  }
  const char* engine = host_->config()->text("storage.engine");
  const bool only_copy = std::max(log->copies(), copies_by_record(record, host_->files())) == 1;
  const char* remedy =
      only_copy ? "no other node has this data, so these shards stay unavailable"
                : "once the node runs, these replicas catch up from the other replicas, and do not "
                  "vote or lead until then";
  if (!behind.empty()) {
    tell(examiner, Damage::marked, engine ? engine : "",
         "the storage engine is missing entries already truncated from the log for " +
             name_shards(behind),
         remedy);
  }
  if (!ahead.empty()) {
    const char* consensus = host_->config()->text("consensus.engine");
    tell(examiner, Damage::marked, consensus ? consensus : "",
         "the log has lost entries for " + name_shards(ahead), remedy);
  }
  return ok_status();
}

Status RecordUpkeep::Record::member(uint32_t number, const char* node_id,
                                    MemberRecord* out) noexcept {
  const BothRecords found(host_);
  if (!found.known()) return found.first;
  for (const ClusterMember& member : found.good.members) {
    if (number != 0 ? member.number != number : member.node_id != node_id) continue;
    MemberRecord known{};
    known.number = member.number;
    std::copy(found.good.cluster_id.begin(), found.good.cluster_id.end(), known.cluster_id);
    std::copy(member.instance.begin(), member.instance.end(), known.instance_uuid);
    std::strncpy(known.node_id, member.node_id.c_str(), sizeof(known.node_id) - 1);
    known.copies = copies_by_record(found.good, host_->files());
    fill_struct(out, known);
    return ok_status();
  }
  return make_status(StatusCode::not_found, "no such member");
}

}  // namespace grey::kv
