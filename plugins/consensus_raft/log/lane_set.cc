#include "log/lane_set.h"

#include <algorithm>
#include <deque>
#include <string>

#include "log/log_format.h"
#include "log/names.h"

namespace grey::raft {
namespace {

Status make_folder(Files* files) {
  if (const Status made = files->make_directory(kLogFolder); !made.ok()) return made;
  // A folder whose own name is lost takes everything in it along.
  return files->sync_directory("");
}

// A group's lane follows from its number: one that stands elsewhere says that lanes were lost.
bool holds_foreign_groups(const Lane& lane, uint32_t index, uint32_t lanes) {
  for (const auto& [number, group] : lane.groups()) {
    if (number % lanes != index) return true;
  }
  return false;
}

std::unique_ptr<Lane> open_lane(Host* host, const LaneOptions& options, uint32_t lanes,
                                Result<StoredLane> stored, Status* status) {
  Result<std::unique_ptr<Lane>> result = Lane::open(host, options, std::move(stored));
  *status = result.status();
  if (result.ok() && holds_foreign_groups(*result.value(), options.lane, lanes)) {
    *status = make_status(StatusCode::corruption, "a log lane holds groups of another lane");
  }
  if (status->ok()) {
    std::unique_ptr<Lane> lane = std::move(result).value();
    if (!lane->damage().empty()) {
      log_line(host, LogLevel::error, "log lane ", options.lane, " is corrupt: ", lane->damage(),
               "; its replicas do not vote until they catch up");
    }
    for (const auto& [number, group] : lane->groups()) {
      if (group->problem.empty()) continue;
      log_line(host, LogLevel::error, "the log of ", name_of_group(number),
               " is corrupt: ", group->problem, "; the replica does not vote until it catches up");
    }
    return lane;
  }
  log_line(host, LogLevel::error, "log lane ", options.lane,
           " cannot be opened; its replicas stay down until you run greyctl repair: ",
           describe(*status));
  return Lane::unusable(host, options, *status);
}

// Whether this node may have voted and acknowledged before: it is a member of a cluster, which it
// becomes only when its lanes have been made.
bool has_joined(Host* host) {
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host->identity(&identity);
  return identity.number != 0;
}

// A node whose whole log is gone goes on without it: it forwards what others can answer, but its
// replicas have forgotten their votes and are not to be seen again.
std::vector<std::unique_ptr<Lane>> without_log(Host* host, uint32_t lanes, Status why) {
  log_line(host, LogLevel::error, "the consensus log of this node is lost: ", describe(why),
           "; its replicas stay down until you run greyctl repair or restore the raft directory");
  std::vector<std::unique_ptr<Lane>> opened;
  for (uint32_t i = 0; i < lanes; ++i) {
    LaneOptions lane;
    lane.lane = i;
    lane.folder = lane_folder(i);
    opened.push_back(Lane::unusable(host, lane, why));
  }
  return opened;
}

}  // namespace

Result<std::vector<std::unique_ptr<Lane>>> open_lanes(Host* host, const LaneSetOptions& options,
                                                      ErrorText* error) {
  const uint32_t wanted = std::clamp(options.lanes, 1u, kMaxLanes);
  Result<uint32_t> lanes = load_log_format(host->files());
  const bool is_new = lanes.status().code == StatusCode::not_found;
  if (has_joined(host) && !lanes.ok() && lanes.status().code != StatusCode::incompatible) {
    return without_log(
        host, wanted,
        is_new ? make_status(StatusCode::corruption, "raft/FORMAT is missing") : lanes.status());
  }
  if (is_new) {
    lanes = wanted;
    if (const Status made = make_folder(host->files()); !made.ok()) lanes = made;
  }
  Status status = lanes.status();
  std::vector<LaneOptions> each;
  std::deque<Result<StoredLane>> stored;
  for (uint32_t i = 0; status.ok() && i < lanes.value(); ++i) {
    LaneOptions& lane = each.emplace_back(options.each);
    lane.lane = i;
    lane.folder = lane_folder(i);
    lane.budget_bytes = options.budget_bytes / lanes.value();
    lane.may_create = is_new;
    const Status read = stored.emplace_back(read_stored_lane(host, lane)).status();
    if (is_decryption_failure(read)) {
      set_error(error, "cannot open " + lane.folder + ": " + read.text);
      return read;
    }
  }
  std::vector<std::unique_ptr<Lane>> opened;
  bool has_groups = false;
  for (uint32_t i = 0; status.ok() && i < lanes.value(); ++i) {
    Status one = ok_status();
    opened.push_back(open_lane(host, each[i], lanes.value(), std::move(stored[i]), &one));
    has_groups = has_groups || !opened.back()->groups().empty();
    // One lane's fault is its replicas' alone; a new or a newer directory is everybody's.
    if (is_new || one.code == StatusCode::incompatible) status = one;
  }
  if (status.ok() && is_new) {
    status = has_groups ? make_status(StatusCode::corruption, "raft/FORMAT is missing")
                        : store_log_format(host->files(), lanes.value());
  }
  if (status.ok()) return opened;
  set_error(error, "the consensus log cannot be opened: " + describe(status) +
                       "; run 'greyctl fsck' on this data directory");
  return status;
}

}  // namespace grey::raft
