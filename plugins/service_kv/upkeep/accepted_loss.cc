#include "upkeep/accepted_loss.h"

#include <ctime>
#include <string>
#include <vector>

#include "backup/partition_filler.h"
#include "cluster/genesis_store.h"
#include "grey/glue/finding.h"
#include "layout/growth_marker.h"
#include "upkeep/log_replay.h"
#include "upkeep/shard_names.h"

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

// A cluster that never had a second node was never recovered, so its revisions are log indexes.
uint64_t index_after_loss(Host* host, const GenesisRecord& record, const LogReplay& replay) {
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host->identity(&identity);
  if (identity.level < kRevisionFloorLevel) {
    return std::max(replay.highest_index(), record.begin_index()) + kRevisionJump;
  }
  return revision_after_loss(std::max(replay.highest_seen_index(), record.begin_index()),
                             revision_floor(host->clock()->wall_ms(), record.revisions.lead));
}

Status begin_all_anew(Host* host, Storage* storage, LogRemains* log, const Topology& topology,
                      const LogReplay& replay) {
  const uint64_t begin = index_after_loss(host, topology.record, replay);
  const uint64_t term = std::max(replay.highest_term(), kBeginTerm);
  PartitionFiller positions(host, storage, begin, term);
  std::vector<GroupOptions> groups;
  for (uint32_t group = 0; group < topology.groups(); ++group) {
    if (const Status status = positions.open(group); !status.ok()) return status;
    positions.erase_history(group);
    groups.push_back(
        topology.options_of(group, topology.placement(group).front().replica_id, true));
    groups.back().begin_index = begin;
    groups.back().begin_term = term;
  }
  // The engine first: it is what an interrupted repair goes on from.
  if (const Status status = positions.finish(); !status.ok()) return status;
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
  const auto topology = make_topology(record, record.members[0].number, 0);
  LogReplay replay(host_, storage, *topology, only_tell);
  Status status = log->read(&replay);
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
