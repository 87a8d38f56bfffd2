#include "upkeep/lane_survey.h"

#include <algorithm>
#include <utility>

#include "log/encryption/run_cipher.h"
#include "log/log_format.h"
#include "log/segment_scan.h"
#include "upkeep/lane_search.h"

namespace grey::raft {
namespace {

constexpr char kIncomplete[] = "an earlier segment may be missing";

class Survey {
 public:
  Survey(Files* files, DataKeys* keys, uint32_t lane, uint32_t lanes)
      : files_(files), keys_(keys), lanes_(lanes) {
    result_.lane = lane;
    result_.folder = lane_folder(lane);
  }

  Status run() {
    bool whole = false;
    Result<Manifest> loaded = load_manifest(files_, result_.folder, &whole);
    if (!loaded.ok()) {
      const StatusCode code = loaded.status().code;
      if (code != StatusCode::not_found && code != StatusCode::corruption) return loaded.status();
      return put_together(nullptr, code == StatusCode::not_found ? "is missing" : "is corrupt");
    }
    Manifest& stored = loaded.value();
    if (stored.lane != result_.lane || stored.segments.empty()) {
      return put_together(nullptr, "belongs to another lane");
    }
    if (const Status status = read(stored, ""); !status.ok()) return status;
    if (result_.found.damage.empty()) {
      result_.list_lost = !whole;
      if (!whole) result_.list_problem = "is corrupt in one of its two copies";
      return ok_status();
    }
    return try_another_list(stored);
  }

  LaneSurvey take() { return std::move(result_); }

 private:
  Status read(const Manifest& manifest, const std::string& doubt) {
    result_.manifest = manifest;
    result_.doubt = doubt;
    Result<RecoveredLane> found =
        recover_lane(files_, keys_, result_.folder, result_.manifest, 0, result_.doubt);
    if (is_authentication_failure(found.status()) && has_foreign_groups(manifest)) {
      result_.gone = true;
      return ok_status();
    }
    if (!found.ok()) return found.status();
    result_.found = std::move(found).value();
    for (auto& [number, group] : result_.found.groups) {
      (void)group.finish();  // what is wrong with one it is marked for
      if (number % lanes_ != result_.lane) result_.gone = true;  // the files of another lane
    }
    return ok_status();
  }

  // The lane number is authenticated, so the files of another lane cannot be decrypted here.
  bool has_foreign_groups(const Manifest& manifest) {
    const Result<SegmentScan> scan =
        scan_segment(files_, result_.folder, manifest.salt, manifest.segments.back());
    for (size_t batch = 0; scan.ok() && batch < scan.value().batches.size(); ++batch) {
      WireReader reader(scan.value().body(batch));
      while (const std::optional<RecordView> record = next_record(&reader)) {
        if (record->type == RecordType::group_state) return record->group % lanes_ != result_.lane;
      }
    }
    return false;
  }

  // There is no list that could be right.
  Status put_together(const Manifest* stored, const char* problem) {
    Result<std::optional<FoundSegments>> found =
        search_segments(files_, result_.folder, result_.lane, stored);
    if (!found.ok()) return found.status();
    result_.list_problem = problem;
    if (!found.value()) {
      result_.gone = true;
      return ok_status();
    }
    result_.list_lost = true;
    return read(found.value()->manifest, found.value()->complete ? "" : kIncomplete);
  }

  // Files that have changed places, or a list of an earlier day, look like damage, too.
  Status try_another_list(const Manifest& stored) {
    Result<std::optional<FoundSegments>> found =
        search_segments(files_, result_.folder, result_.lane, &stored);
    if (!found.ok()) return found.status();
    if (!found.value() || !found.value()->complete) return ok_status();
    const Manifest& manifest = found.value()->manifest;
    if (manifest.segments == stored.segments) return ok_status();
    LaneSurvey as_stored = std::exchange(result_, LaneSurvey{});
    result_.lane = as_stored.lane;
    result_.folder = as_stored.folder;
    const Status status = read(manifest, "");
    if (is_decryption_failure(status)) return status;
    if (status.ok() && !result_.gone && result_.found.damage.empty()) {
      result_.list_lost = true;
      result_.list_problem = "does not match the segments on disk";
    } else {
      result_ = std::move(as_stored);
    }
    return ok_status();
  }

  Files* files_;
  DataKeys* keys_;
  const uint32_t lanes_;
  LaneSurvey result_;
};

}  // namespace

Result<LaneSurvey> survey_lane(Files* files, DataKeys* keys, uint32_t lane, uint32_t lanes) {
  Survey survey(files, keys, lane, lanes);
  if (const Status status = survey.run(); !status.ok()) return status;
  LaneSurvey result = survey.take();
  return result;
}

}  // namespace grey::raft
