#include "upkeep/log_upkeep.h"

#include <algorithm>
#include <charconv>

#include "driver/driver_options.h"
#include "driver/wire.h"
#include "grey/common/startup_check.h"
#include "grey/glue/finding.h"
#include "log/lane.h"
#include "log/log_format.h"
#include "log/lost_lane.h"
#include "log/manifest.h"
#include "log/tail_record.h"

namespace grey::raft {
namespace {

constexpr char kFilled[] =
    "repair keeps the readable entries; the lane's replicas do not vote until they catch up";

Status explain(ErrorText* error, const std::string& what, Status status) {
  set_error(error, what + ": " + describe(status));
  return status;
}

// Entries of a folder whose names begin with `prefix`, in order.
std::vector<std::string> names_in(Files* files, const std::string& folder,
                                  std::string_view prefix) {
  struct Visitor final : FileVisitor {
    std::string_view prefix;
    std::vector<std::string> names;
    void entry(const char* name, uint64_t, bool) noexcept override {
      if (std::string_view(name).starts_with(prefix)) names.emplace_back(name);
    }
  } visitor;
  visitor.prefix = prefix;
  (void)files->list(folder.c_str(), &visitor);  // what is not there has no entries
  return std::move(visitor.names);
}

bool is_missing_or_short(Files* files, const std::string& path, uint64_t expected_size) {
  File* opened = nullptr;
  const Status status = files->open(path.c_str(), kFileReadOnly, &opened);
  if (!status.ok()) return status.code == StatusCode::not_found;
  uint64_t size = 0;
  return Ref<File>::adopt(opened)->size(&size).ok() && size < expected_size;
}

// Reads no segment. Ignores lanes without FORMAT or a manifest, because a start never changes them.
bool has_incomplete_lane(Files* files) {
  bool whole = false;
  const Result<uint32_t> lanes = read_log_format(files, &whole);
  for (uint32_t lane = 0; lanes.ok() && lane < lanes.value(); ++lane) {
    const std::string folder = lane_folder(lane);
    const Result<Manifest> manifest = load_manifest(files, folder);
    if (!manifest.ok()) continue;
    if (is_missing_or_short(files, tail_path(folder), kTailFileSize)) return true;
    for (const SegmentInfo& segment : manifest.value().segments) {
      if (is_missing_or_short(files, segment_path(folder, segment.file), segment.size)) return true;
    }
  }
  return false;
}

// A position that no replica of a lost lane can have gone beyond, in a term in which none can have
// voted. What is left tells of some terms only, so it goes by the calendar: terms rise by elections
// and by repairs such as this one, and a group that has had one each second since the first release
// is not there yet. A clock that is far behind leaves the terms that are known, and some more.
LogPosition beyond_all(Host* host, uint64_t known_term) {
  constexpr uint64_t kFirstRelease = 1'704'067'200;  // 2024, in seconds since 1970
  constexpr uint64_t kHighest = uint64_t{1} << 31;  // batches have 32 bits for it
  const uint64_t now = host->clock()->wall_ms() / 1000;
  const uint64_t by_calendar = now > kFirstRelease ? std::min(now - kFirstRelease, kHighest) : 0;
  return {Term(std::max(by_calendar, known_term + kLostLaneTerms)), LogIndex(kLostLaneIndex)};
}

}  // namespace

// --- Looking

uint32_t LogUpkeep::count_lanes() {
  uint32_t count = 0;
  constexpr std::string_view kPrefix = "lane-";
  for (const std::string& name : names_in(host_->files(), kLogFolder, kPrefix)) {
    uint32_t number = 0;
    const char* end = name.data() + name.size();
    const auto [stop, code] = std::from_chars(name.data() + kPrefix.size(), end, number);
    if (code == std::errc() && stop == end && number < kMaxLanes) {
      count = std::max(count, number + 1);
    }
  }
  return count;
}

Status LogUpkeep::survey(Examiner* examiner, ErrorText* error) {
  lanes_.clear();
  format_problem_.clear();
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host_->identity(&identity);
  bool whole = false;
  Result<uint32_t> lanes = read_log_format(host_->files(), &whole);
  const StatusCode code = lanes.status().code;
  if (!lanes.ok() && code != StatusCode::not_found && code != StatusCode::corruption) {
    return explain(error, kLogFormatPath, lanes.status());
  }
  // Written last when a node is new: without it nothing has counted so far.
  is_new_ = code == StatusCode::not_found && identity.number == 0;
  if (is_new_) return ok_status();
  if (!whole) {
    format_problem_ = lanes.ok()                      ? "is corrupt in one of its two copies"
                      : code == StatusCode::not_found ? "is missing"
                                                      : "is corrupt";
  }
  uint32_t count = lanes.ok() ? lanes.value() : count_lanes();
  if (count == 0) count = std::max(DriverOptions::from(host_).lanes, 4u);
  const auto keys = query_interface<DataKeys>(host_);
  for (uint32_t lane = 0; lane < count; ++lane) {
    examiner->progress("consensus log", lane, count);
    Result<LaneSurvey> found = survey_lane(host_->files(), keys.get(), lane, count);
    if (!found.ok()) return explain(error, lane_folder(lane), found.status());
    lanes_.push_back(std::move(found).value());
  }
  examiner->progress("consensus log", count, count);
  return ok_status();
}

Status LogUpkeep::check(Examiner* examiner, ErrorText* error) noexcept {
  if (host_->config()->text(kCheckOnlyIfIncomplete) && !has_incomplete_lane(host_->files())) {
    return ok_status();
  }
  if (const Status status = survey(examiner, error); !status.ok()) return status;
  tell_of_format(examiner);
  for (const LaneSurvey& lane : lanes_) tell_of_lane(lane, examiner);
  return ok_status();
}

void LogUpkeep::tell_of_format(Examiner* examiner) {
  if (format_problem_.empty()) return;
  tell(examiner, Damage::mendable, kLogFormatPath, "the log lane count " + format_problem_,
       "repair rewrites it: " + std::to_string(lanes_.size()) + " lanes");
}

void LogUpkeep::tell_of_lane(const LaneSurvey& lane, Examiner* examiner) {
  const std::string manifest = manifest_path(lane.folder);
  if (lane.gone) {
    return tell(examiner, Damage::lost, lane.folder,
                "the log lane is unreadable" +
                    (lane.list_problem.empty() ? "" : ": its manifest " + lane.list_problem),
                "repair recreates the lane; its replicas do not vote until they catch up");
  }
  if (lane.list_lost) {
    const bool certain = lane.doubt.empty();
    tell(
        examiner, certain ? Damage::mendable : Damage::lost, manifest,
        "the log lane's manifest " + lane.list_problem,
        std::string("repair rebuilds it from the segments") +
            (certain
                 ? ""
                 : "; one may be missing, so the lane's replicas do not vote until they catch up"));
  }
  if (!lane.found.damage.empty() && lane.doubt.empty()) {
    const std::string& damage = lane.found.damage;  // ends with the place
    tell(examiner, Damage::lost, lane.found.damaged_file, damage.substr(0, damage.rfind(" (")),
         kFilled, lane.found.damaged_offset);
  }
  if (!lane.found.damage.empty()) return;
  const auto marked = std::count_if(
      lane.found.groups.begin(), lane.found.groups.end(),
      [](const auto& each) { return each.second.restored().damaged_until.has_value(); });
  if (marked == 0) return;
  tell(examiner, Damage::marked, lane.folder,
       "log entries were lost for " + std::to_string(marked) + " replicas",
       "no repair is needed; the replicas do not vote until they catch up");
}

// --- Mending

Status LogUpkeep::repair(Examiner* examiner, ErrorText* error) noexcept {
  if (const Status status = survey(examiner, error); !status.ok()) return status;
  for (const LaneSurvey& lane : lanes_) {
    if (lane.good()) continue;
    const Status status = lane.gone ? begin_anew(lane, examiner) : mend(lane, examiner);
    if (!status.ok()) return explain(error, lane.folder, status);
  }
  if (format_problem_.empty()) return ok_status();
  // Last, as when a node is new: until it stands, a start opens no replica.
  Status status = examiner->keep_copy(kLogFormatPath);
  if (status.ok()) {
    status = store_log_format(host_->files(), static_cast<uint32_t>(lanes_.size()));
  }
  return status.ok() ? status : explain(error, kLogFormatPath, status);
}

// What opening a lane would remove.
Status LogUpkeep::set_unlisted_aside(const LaneSurvey& lane, Examiner* examiner) {
  for (const std::string& name : names_in(host_->files(), lane.folder, "segment-")) {
    const std::string path = lane.folder + "/" + name;
    const auto& segments = lane.manifest.segments;
    const bool listed =
        std::any_of(segments.begin(), segments.end(), [&](const SegmentInfo& segment) {
          return segment_path(lane.folder, segment.file) == path;
        });
    if (listed) continue;
    if (const Status status = examiner->set_aside(path.c_str()); !status.ok()) return status;
  }
  return ok_status();
}

Status LogUpkeep::mend(const LaneSurvey& lane, Examiner* examiner) {
  if (lane.list_lost) {
    const std::string manifest = manifest_path(lane.folder);
    Status status = examiner->keep_copy(manifest.c_str());
    if (status.ok()) status = set_unlisted_aside(lane, examiner);
    // Without it a start marks the groups itself, should this end before they are marked.
    if (status.ok() && !lane.doubt.empty()) {
      status = examiner->set_aside(tail_path(lane.folder).c_str());
    }
    if (status.ok()) status = store_manifest(host_->files(), lane.folder, lane.manifest);
    if (!status.ok()) return status;
  }
  if (lane.found.damage.empty()) return ok_status();
  Status status = examiner->keep_copy(lane.found.damaged_file.c_str());
  if (status.ok()) status = set_unlisted_aside(lane, examiner);
  if (!status.ok()) return status;
  // Opening a lane is what marks its groups, and goes on behind the damage.
  LaneOptions options = DriverOptions::from(host_).log().each;
  options.lane = lane.lane;
  options.folder = lane.folder;
  options.may_create = false;
  options.doubt = lane.doubt;
  if (const auto opened = Lane::open(host_, options); !opened.ok()) return opened.status();
  for (const std::string& name : names_in(host_->files(), lane.folder, "damaged-")) {
    status = examiner->set_aside((lane.folder + "/" + name).c_str());
    if (!status.ok()) return status;
  }
  return ok_status();
}

// Under another name until it says what was lost: an empty lane would have voted for nobody.
Status LogUpkeep::begin_anew(const LaneSurvey& lane, Examiner* examiner) {
  uint64_t known_term = 0;
  for (const LaneSurvey& other : lanes_) known_term = std::max(known_term, other.found.max_term);
  const std::string beside = lane.folder + ".new";
  Files* files = host_->files();
  Status status = examiner->set_aside(beside.c_str());
  if (status.ok()) status = files->make_directory(kLogFolder);
  if (!status.ok()) return status;
  LaneOptions options = DriverOptions::from(host_).log().each;
  options.lane = lane.lane;
  options.folder = beside;
  options.lost = beyond_all(host_, known_term);
  if (const auto opened = Lane::open(host_, options); !opened.ok()) return opened.status();
  status = examiner->set_aside(lane.folder.c_str());
  if (status.ok()) status = files->rename(beside.c_str(), lane.folder.c_str());
  if (status.ok()) status = files->sync_directory(kLogFolder);
  return status;
}

// --- For the others

uint32_t LogUpkeep::Record::node_number() noexcept {
  for (const LaneSurvey& lane : upkeep_->lanes_) {
    for (const auto& [number, group] : lane.found.groups) {
      for (const auto& home : group.restored().configurations.latest().homes) {
        if (home.replica == group.state().replica) return home.node;
      }
    }
  }
  return 0;
}

uint32_t LogUpkeep::Record::copies() noexcept {
  size_t fewest = 0;
  for (const LaneSurvey& lane : upkeep_->lanes_) {
    for (const auto& [number, group] : lane.found.groups) {
      if (group.restored().removed) continue;
      const size_t voters = group.restored().configurations.latest().voters.size();
      if (voters != 0 && (fewest == 0 || voters < fewest)) fewest = voters;
    }
  }
  return static_cast<uint32_t>(fewest);
}

// As restore_replica() will see it.
LogFit LogUpkeep::Record::compare(uint32_t group, uint64_t applied_index, uint64_t applied_term,
                                  ByteView label) noexcept {
  const std::vector<LaneSurvey>& lanes = upkeep_->lanes_;
  if (lanes.empty()) return LogFit::unknown;
  const RecoveredLane& lane = lanes[group % lanes.size()].found;
  const auto found = lane.groups.find(group);
  if (found == lane.groups.end()) return lane.lost ? LogFit::ahead : LogFit::unknown;
  const RestoredState& restored = found->second.restored();
  const LogPosition engine{Term(applied_term), LogIndex(applied_index)};
  if (restored.removed || engine.index == restored.log.boundary().index ||
      restored.log.matches(engine)) {
    return LogFit::fits;
  }
  if (engine.index < restored.log.boundary().index) return LogFit::behind;
  WireReader reader(label);
  const std::optional<SnapshotHeader> installed = get_snapshot_header(&reader);
  return installed && installed->meta.position == engine ? LogFit::fits : LogFit::ahead;
}

}  // namespace grey::raft
