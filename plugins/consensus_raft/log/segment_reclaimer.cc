#include "log/segment_reclaimer.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::raft {
namespace {

constexpr uint64_t kLooksPerSegment = 16;
// The copies of quiet groups take at most this part of the log that they let go.
constexpr uint64_t kCarriedPart = 4;
constexpr uint64_t kMaxQuietBytes = 16 << 20;  // recovery holds a copy in memory
constexpr int64_t kQuietCarries = 4;           // at once; each adds about 1 MiB to a batch

// The group's last entry in the segments up to `generation`; 0 if it has none there.
LogIndex last_through(const LaneGroup& group, uint64_t generation) {
  if (group.runs.empty() || group.runs.front().generation > generation) return LogIndex(0);
  const EntryRun* later = group.runs.first_after(generation);
  return later ? later->first - 1 : group.last;
}

}  // namespace

void SegmentReclaimer::after_batch() {
  const Segment& current = lane_->keeper.segments().back();
  const bool grown = current.info.generation != generation_ ||
                     writer_->end().offset >= offset_ + current.info.size / kLooksPerSegment;
  if (grown || carrier_->finished() != carried_) run();
}

void SegmentReclaimer::run() {
  if (lane_->failed) return;
  const std::deque<Segment>& segments = lane_->keeper.segments();
  generation_ = segments.back().info.generation;
  offset_ = writer_->end().offset;
  carried_ = carrier_->finished();
  holds_replay_ = false;
  uint64_t kept = 0;
  for (size_t i = writer_->pending_drops(); i < segments.size(); ++i) kept += segments[i].info.size;
  while (segments.size() > writer_->pending_drops() + 1 && !enough_kept(kept)) {
    const uint64_t oldest = segments[writer_->pending_drops()].info.size;
    holds_replay_ = keep_for_replay(kept);
    if (holds_replay_ || !compact_oldest(kept)) return;
    kept -= oldest;
  }
}

uint64_t SegmentReclaimer::oldest_generation() const {
  return lane_->keeper.segments()[writer_->pending_drops()].info.generation;
}

// On a full disk the segments are all the room there is: one that is free can be used again.
bool SegmentReclaimer::enough_kept(uint64_t kept) const {
  if (writer_->short_of_space()) GREY_MARK("reclaim: for want of space");
  const bool wants_one = writer_->short_of_space() && lane_->keeper.spare_files() == 0 &&
                         writer_->pending_drops() == 0;
  if (kept > lane_->options.budget_bytes / 2 || wants_one) return false;
  if (rewriter_->wants_oldest_released() &&
      (!rewriter_->waits_for_followers() || oldest_is_replicated())) {
    return false;
  }
  if (retention_ == LogRetention::unreplicated) return !oldest_is_replicated();
  return retention_ == LogRetention::budget;
}

// A follower that loses its place in the log needs a snapshot, and disk space for that.
bool SegmentReclaimer::oldest_is_replicated() const {
  return std::ranges::all_of(lane_->groups, [this](const auto& each) {
    const LaneGroup& group = *each.second;
    return !group.client || group.client->replicated() >= last_through(group, oldest_generation());
  });
}

// Whether the oldest segment stays for now, because a member will replay entries in it.
bool SegmentReclaimer::keep_for_replay(uint64_t kept) {
  if (retention_ != LogRetention::budget || writer_->short_of_space() ||
      rewriter_->wants_oldest_released()) {
    return false;
  }
  std::vector<LaneGroup*> holders;
  uint64_t index_bytes = 0;
  for (const auto& [number, group] : lane_->groups) {
    index_bytes += group->runs.memory_bytes();
    const LogIndex last = last_through(*group, oldest_generation());
    if (group->client && last > group->state.boundary.position.index &&
        last > group->client->replay_after()) {
      holders.push_back(group.get());
    }
  }
  const auto exceeds_part = [&](uint64_t divisor) {
    return kept > replay_limits_.log_bytes / divisor ||
           index_bytes > replay_limits_.index_bytes / divisor;
  };
  if (holders.empty() || exceeds_part(1)) return false;
  if (kept > lane_->options.budget_bytes || exceeds_part(2)) carry_quiet(kept, holders);
  return true;
}

// A quiet group's few entries would either keep the segments of the busy ones, or go with them.
// Each group gets one attempt per segment written.
void SegmentReclaimer::carry_quiet(uint64_t kept, const std::vector<LaneGroup*>& groups) {
  const uint64_t quiet_bytes = std::min(kept / kCarriedPart / lane_->groups.size(), kMaxQuietBytes);
  int64_t running = std::ranges::count_if(groups, &LaneGroup::carrying);
  for (LaneGroup* group : groups) {
    if (running >= kQuietCarries || lane_->closing) return;
    const LogIndex after = group->client->replay_after();
    if (group->carrying || group->carried_in == generation_ ||
        group->runs.bytes_between(after, group->last) > quiet_bytes) {
      continue;
    }
    if (after > group->state.boundary.position.index) {
      if (group->client->compactable() < after) {
        group->client->make_durable(after);
        continue;
      }
      move_boundary(group, after);
      writer_->gathered();
    }
    GREY_MARK("replay: the entries of a quiet group are carried forward");
    group->carried_in = generation_;
    carrier_->begin_following(group);
    ++running;
  }
}

void SegmentReclaimer::move_boundary(LaneGroup* group, LogIndex index) {
  group->state.boundary = group->client->compact(index);
  ++group->changes;
  put_boundary(group->number, RecordType::boundary, group->state.boundary, &writer_->bytes());
}

// Moves every group's boundary behind the oldest segment, if all of them allow it.
bool SegmentReclaimer::compact_oldest(uint64_t kept) {
  if (lane_->groups.empty() && !rewriter_->wants_oldest_released()) return false;
  const uint64_t generation = oldest_generation();
  std::vector<std::pair<LaneGroup*, LogIndex>> moves;
  std::vector<LaneGroup*> pins;
  bool allowed = true;
  for (const auto& [number, group] : lane_->groups) {
    if (group->runs.empty() || group->runs.front().generation > generation) continue;
    if (!group->runs.first_after(generation) && group->pending_runs != 0) {
      allowed = false;  // where its log goes on is known after the next write
      continue;
    }
    const LogIndex target =
        std::max(last_through(*group, generation), group->state.boundary.position.index);
    if (group->client && group->client->compactable() >= target) {
      moves.emplace_back(group.get(), target);
      continue;
    }
    if (group->client) group->client->make_durable(target);
    pins.push_back(group.get());
  }
  if (!pins.empty()) {
    GREY_MARK("reclaim: a group pins the oldest segment");
    if (carrying_helps(kept, pins)) {
      for (LaneGroup* group : pins) carrier_->begin(group);
    } else if (rewriter_->wants_oldest_released()) {
      rewriter_->unpin(pins);
    }
  }
  if (!pins.empty() || !allowed) return false;
  for (const auto& [group, target] : moves) {
    move_boundary(group, target);
    group->runs.drop_through(generation);
  }
  if (lane_->groups.empty()) {
    writer_->add_notice({});  // the drop needs a batch
  } else if (moves.empty()) {
    GREY_MARK("reclaim: a segment in which nobody had anything");
    // A record that says nothing new keeps the order: first durable, then dropped.
    const LaneGroup& any = *lane_->groups.begin()->second;
    put_hard_state(any.number, any.state.hard_state, &writer_->bytes());
  }
  writer_->add_drop();
  writer_->gathered();
  return true;
}

// Only while most of what is kept is not needed, else there would be no end of it; and on a full
// disk only as far as there is room for all of it.
bool SegmentReclaimer::carrying_helps(uint64_t kept, const std::vector<LaneGroup*>& pins) const {
  const bool full = writer_->short_of_space();
  if (lane_->closing || (kept <= lane_->options.budget_bytes && !full)) return false;
  uint64_t held = 0;
  for (const auto& [number, group] : lane_->groups) {
    const LogIndex from = group->client ? group->client->compactable() : LogIndex(0);
    held += group->runs.bytes_between(from, group->last);
  }
  if (held > kept / 2) return false;
  uint64_t bytes = 0;
  for (const LaneGroup* group : pins) bytes += group->runs.bytes_between(LogIndex(0), group->last);
  return !full || writer_->has_room_now(bytes);
}

}  // namespace grey::raft
