#include "log/encryption/lane_rewriter.h"

#include <algorithm>
#include <string>

#include "grey/glue/mark.h"
#include "log/names.h"

namespace grey::raft {
namespace {

constexpr uint64_t kFlushGraceNs = 2'000'000'000;
constexpr uint64_t kFollowerGraceNs = 5'000'000'000;
constexpr uint64_t kLongestCarryRoundNs = 15'000'000'000;
constexpr uint64_t kPinIsObstacleNs = 60'000'000'000;
constexpr int64_t kConcurrentCarries = 4;  // each adds about 1 MiB to a batch

}  // namespace

Status LaneRewriter::add_usage(EncryptionUsage* usage) const {
  const std::string name = "Raft log lane " + std::to_string(lane_->options.lane);
  if (lane_->failed) {
    report_obstacle(name + " has failed; see this node's log, then restart or repair it", usage);
  } else if (requested_ != finished_) {
    usage->rewriting = 1;
    if (writer_->short_of_space()) report_obstacle(name + " needs more free disk space", usage);
    if (const uint32_t group = pinning_group_; group != kNotPinned) {
      report_obstacle("the Raft log of " + name_of_group(group) +
                          " cannot be truncated; wait for its snapshot transfers and the storage "
                          "engine's flush, or pause writes so that the log can be copied",
                      usage);
    }
  }
  return lane_->keeper.files().add_usage(usage);
}

void LaneRewriter::tick() {
  const uint64_t requested = requested_;
  if (requested == finished_) return;
  SegmentKeeper& keeper = lane_->keeper;
  if (!wants_oldest_released()) pinning_group_ = kNotPinned;
  if (keeper.is_up_to_date()) {
    release_ = {};
    finished_ = requested;
    return;
  }
  keeper.replace_outdated_spares();
  if (keeper.is_outdated(keeper.current().info)) {
    release_ = {};
    if (keeper.ready_size() != 0 && !keeper.is_outdated(keeper.ready().info)) writer_->roll();
  } else if (release_.since_ns == 0) {
    release_.since_ns = lane_->loop->now_ns();
  }
}

// Segments are prepared in order, so the outdated ones come first.
bool LaneRewriter::wants_oldest_released() const {
  const SegmentKeeper& keeper = lane_->keeper;
  return release_.since_ns != 0 && !lane_->closing &&
         keeper.is_outdated(keeper.segments()[writer_->pending_drops()].info);
}

bool LaneRewriter::waits_for_followers() const {
  return waited_ns() < kFollowerGraceNs;
}

// A new entry aborts a copy and leaves garbage in the log, so a group gets one attempt per round.
void LaneRewriter::unpin(const std::vector<LaneGroup*>& pins) {
  if (waited_ns() < kFlushGraceNs || writer_->short_of_space()) return;
  if (waited_ns() >= kPinIsObstacleNs) pinning_group_ = pins.front()->number;
  int64_t running = std::ranges::count_if(pins, &LaneGroup::carrying);
  for (LaneGroup* group : pins) {
    if (running >= kConcurrentCarries) return;
    if (group->carrying || !release_.tried.insert(group->number).second) continue;
    GREY_MARK("encryption: a rewrite carries pinned entries");
    carrier_->begin(group);
    ++running;
    release_.next_round_ns =
        lane_->loop->now_ns() + std::min(waited_ns() / 2, kLongestCarryRoundNs);
  }
  if (lane_->loop->now_ns() >= release_.next_round_ns) release_.tried.clear();
}

}  // namespace grey::raft
