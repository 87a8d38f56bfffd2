#include "upkeep/log_remains.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "driver/driver_options.h"
#include "driver/restoration.h"
#include "grey/glue/finding.h"
#include "grey/glue/wait.h"
#include "log/lane.h"
#include "log/log_format.h"

namespace grey::raft {
namespace {

constexpr uint32_t kEntriesAtOnce = 1024;

Status hand_over(uint32_t number, const RecoveredGroup& group, RemainsReader* reader) {
  const LogView& log = group.restored().log;
  const auto& damaged_until = group.restored().damaged_until;
  GroupRemains remains{};
  remains.struct_size = sizeof(remains);
  remains.group = number;
  remains.first_index = log.first_index().value();
  remains.last_index = log.last_index().value();
  remains.reached_index = remains.last_index;
  if (damaged_until) {
    remains.reached_index = std::max(remains.reached_index, damaged_until->index.value());
  }
  remains.term = group.restored().hard_state.term.value();
  remains.begin_ms = group.state().boundary.timestamp_ms;
  remains.end_ms = log.last_timestamp_ms();
  Status status = reader->group(&remains);
  std::vector<CommittedEntry> entries;
  for (LogIndex index = log.first_index(); status.ok() && index <= log.last_index();
       index = index + 1) {
    const Entry& entry = log.entry(index);
    CommittedEntry committed{index.value(), entry.term.value(), entry.timestamp_ms, {}, nullptr};
    // Those of the consensus itself have no payload for others.
    if (entry.type == EntryType::command) committed.payload = entry.payload.ref();
    entries.push_back(committed);
    if (entries.size() < kEntriesAtOnce && index != log.last_index()) continue;
    status = reader->entries(entries.data(), static_cast<uint32_t>(entries.size()));
    entries.clear();
  }
  return status;
}

}  // namespace

Status RemainingLog::read(RemainsReader* reader) noexcept {
  SilentExaminer silent;  // what is wrong was told when it was looked for first
  ErrorText unused = empty_error_text();
  if (const Status status = upkeep_->check(&silent, &unused); !status.ok()) return status;
  for (const LaneSurvey& lane : upkeep_->lanes()) {
    for (const auto& [number, group] : lane.found.groups) {
      if (group.restored().configurations.latest().member_count() <= 1) continue;
      return make_status(StatusCode::failed_precondition, "other nodes have replicas");
    }
  }
  for (const LaneSurvey& lane : upkeep_->lanes()) {
    if (lane.gone) continue;
    // This time with all entries.
    Result<RecoveredLane> found =
        recover_lane(host_->files(), query_interface<DataKeys>(host_).get(), lane.folder,
                     lane.manifest, UINT64_MAX, lane.doubt);
    if (!found.ok()) return found.status();
    for (auto& [number, group] : found.value().groups) {
      (void)group.finish();
      if (const Status status = hand_over(number, group, reader); !status.ok()) return status;
    }
  }
  return ok_status();
}

Status RemainingLog::begin_anew(const GroupOptions* groups, uint32_t count) noexcept {
  const Result<uint32_t> lanes = load_log_format(host_->files());
  if (!lanes.ok()) return lanes.status();
  for (uint32_t lane = 0; lane < lanes.value(); ++lane) {
    const LaneOptions options{.lane = lane, .folder = lane_folder(lane), .kept_bytes = 0};
    const Status status = read_stored_lane(host_, options).status();
    if (is_decryption_failure(status)) return status;
  }
  for (uint32_t lane = 0; lane < lanes.value(); ++lane) {
    std::vector<const GroupOptions*> here;
    for (uint32_t i = 0; i < count; ++i) {
      if (groups[i].group % lanes.value() == lane) here.push_back(&groups[i]);
    }
    if (const Status status = begin_lane_anew(lane, here); !status.ok()) return status;
  }
  return ok_status();
}

Status RemainingLog::begin_lane_anew(uint32_t number,
                                     const std::vector<const GroupOptions*>& groups) {
  LaneOptions options = DriverOptions::from(host_).log().each;
  options.lane = number;
  options.folder = lane_folder(number);
  options.may_create = false;
  Result<std::unique_ptr<Lane>> opened = Lane::open(host_, options);
  if (!opened.ok()) return opened.status();
  std::unique_ptr<Lane> lane = std::move(opened).value();
  Status status = ok_status();
  // A lane belongs to a loop from attach() to its end.
  (void)wait_on(host_->loop(0), [&](Completion* closed) {
    lane->attach(host_->loop(0), {});
    for (const GroupOptions* each : groups) {
      std::optional<GroupState> state = first_state(*each);
      if (!state) status = make_status(StatusCode::invalid_argument, "invalid replica placement");
      if (!state) continue;
      LaneGroup* group = lane->find(each->group);
      if (!group) group = lane->add(each->group, *state);
      // Time goes on, and all that is gone was written before now.
      state->boundary.timestamp_ms = host_->clock()->wall_ms();
      if (group->restored) {
        state->boundary.timestamp_ms =
            std::max(state->boundary.timestamp_ms, group->restored->log.last_timestamp_ms());
      }
      lane->reset(group, state->boundary, nullptr);
      group->state = std::move(*state);  // without the mark that it has lost something
      lane->put_state(group);
    }
    lane->close([closed] { closed->complete(ok_status()); });
  });
  if (lane->failed()) status = make_status(StatusCode::io_error, "the log cannot be written");
  (void)wait_on(host_->loop(0), [&](Completion* done) {
    lane.reset();
    done->complete(ok_status());
  });
  return status;
}

}  // namespace grey::raft
