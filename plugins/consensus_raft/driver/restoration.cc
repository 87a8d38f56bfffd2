#include "driver/restoration.h"

#include <algorithm>
#include <utility>

#include "driver/membership_change.h"
#include "driver/wire.h"
#include "grey/consensus.h"
#include "grey/glue/mark.h"
#include "log/lost_lane.h"
#include "log/names.h"

namespace grey::raft {
namespace {

// With an empty log that goes on after `start`.
RestoredState behind(SnapshotMeta start, const RestoredState& old) {
  RestoredState fresh(std::move(start));
  fresh.hard_state = old.hard_state;
  fresh.damaged_until = old.damaged_until;
  return fresh;
}

RestoredState begin_at(SnapshotMeta start, const RestoredState& old, LogHandle* group) {
  group->reset(start, nullptr);
  return behind(std::move(start), old);
}

// It counts again once it has come to `until`. Whatever it has voted in the term it is in, it votes
// for nobody else.
void mark_damaged(LogPosition until, ReplicaId self, RestoredState* restored) {
  const LogPosition known = restored->damaged_until.value_or(until);
  const LogPosition both{std::max(until.term, known.term), std::max(until.index, known.index)};
  restored->damaged_until = both;
  HardState& hard_state = restored->hard_state;
  // Of two estimates the place may be one that no leader of this term reaches: see RaftState::lose.
  const bool mixed = both != until && both != known;
  hard_state.term = std::max(hard_state.term, mixed ? next_term(both.term) : both.term);
  hard_state.vote = self;
}

// Repair estimates the term of a lost lane from the date and the other lanes. That is too low after
// a recovery or with a wrong clock, which shows when the engine has applied a later term.
LogPosition reached_before_loss(const RestoredState& restored, LogPosition engine) {
  const std::optional<LogPosition>& estimate = restored.damaged_until;
  if (!estimate || estimate->index != LogIndex(kLostLaneIndex) || engine.term <= estimate->term) {
    return engine;
  }
  return {Term(engine.term.value() + kLostLaneTerms), engine.index};
}

// Its log is gone, and its engine keeps what it had.
RestoredState of_removed(const RestoredState& known, LogPosition engine) {
  RestoredState state(
      SnapshotMeta{engine, known.log.last_timestamp_ms(), known.configurations.latest()});
  state.removed = true;
  state.hard_state = known.hard_state;
  state.hard_state.term = std::max(state.hard_state.term, engine.term);
  state.hard_state.commit = engine.index;
  state.damaged_until = known.damaged_until;
  return state;
}

}  // namespace

std::optional<GroupState> first_state(const GroupOptions& options) {
  GroupState state;
  state.replica = ReplicaId(options.replica_id);
  if (options.replica_count == 0) return state;
  const auto target = target_of(options.replicas, options.replica_count);
  if (!target) return std::nullopt;
  state.is_new = (options.flags & kGroupIsNew) != 0;
  Configuration& first = state.boundary.configuration;
  first.voters = target->voters;
  first.learners = target->learners;
  first.homes = target->homes;
  const bool has_begin = options.struct_size >= sizeof(GroupOptions);
  if (has_begin && options.begin_index != 0) {
    state.boundary.position = {Term(options.begin_term), LogIndex(options.begin_index)};
    state.hard_state.term = state.boundary.position.term;
    state.hard_state.commit = state.boundary.position.index;
  }
  return state;
}

Restoration restore_replica(Host* host, LogHandle* group, StateMachine* machine) {
  RestoredState restored = std::move(*group->restored());
  group->restored().reset();
  const AppliedState applied = machine->applied();
  const LogPosition engine{Term(applied.term), LogIndex(applied.index)};
  if (restored.removed) return {of_removed(restored, engine), std::nullopt};
  std::optional<SnapshotMeta> new_log;
  const LogPosition boundary = restored.log.boundary();
  const LogPosition last = restored.log.last();
  const bool agree = engine.index == boundary.index || restored.log.matches(engine);
  WireReader label(machine->installed_label());
  std::optional<SnapshotHeader> installed = get_snapshot_header(&label);
  if (agree) {
    restored.hard_state.commit = std::max(restored.hard_state.commit, engine.index);
  } else if (installed && installed->meta.position == engine && engine.index > boundary.index) {
    GREY_MARK("recovery: an install is finished");
    restored = begin_at(std::move(installed->meta), restored, group);
    restored.hard_state.term = std::max(restored.hard_state.term, engine.term);
    restored.hard_state.commit = engine.index;
    group->put_state(restored.damaged_until, restored.hard_state);
  } else if (engine.index < boundary.index) {
    GREY_MARK("recovery: the engine is behind the log's beginning");
    log_line(
        host, LogLevel::warning, name_of_group(group->number()),
        ": the storage engine is at index ", engine.index.value(),
        " but the log is compacted up to ", boundary.index.value(),
        "; waiting for a rebuild from other replicas. Check that the engine's disk is mounted");
    // The configuration at the boundary is committed. If it is of a later entry than the engine's,
    // that entry comes again.
    new_log = SnapshotMeta{engine, restored.log.last_timestamp_ms(),
                           restored.configurations.at(boundary.index)};
    restored = behind(*new_log, restored);
    restored.hard_state.commit = engine.index;
    mark_damaged(last, group->state().replica, &restored);
  } else {
    GREY_MARK("recovery: the engine is ahead of the log");
    log_line(host, LogLevel::warning, name_of_group(group->number()),
             ": the log is missing applied entries; recovering from other replicas");
    if (engine.index <= last.index) {
      // Another entry stands there: only what lies before the boundary is certain.
      restored = begin_at(
          {boundary, restored.log.last_timestamp_ms(), restored.configurations.at(boundary.index)},
          restored, group);
      restored.hard_state.commit = boundary.index;
    }
    mark_damaged(reached_before_loss(restored, engine), group->state().replica, &restored);
    group->put_state(restored.damaged_until, restored.hard_state);
  }
  restored.applied = std::min(engine.index, restored.hard_state.commit);
  return {std::move(restored), std::move(new_log)};
}

}  // namespace grey::raft
