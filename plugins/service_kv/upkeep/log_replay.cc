#include "upkeep/log_replay.h"

#include "grey/glue/wait.h"
#include "upkeep/offline_engine.h"

namespace grey::kv {
namespace {

void note_lost(uint32_t group, LostWrites* lost) {
  if (group != kControlGroup) lost->groups.push_back(group);
}

}  // namespace

LogReplay::LogReplay(Host* host, Storage* storage, const Topology& topology, bool only_look)
    : host_(host), storage_(storage), topology_(topology), only_look_(only_look) {}

LogReplay::~LogReplay() {
  end_group();
}

Status LogReplay::open(uint32_t group, PartitionState* state) {
  *state = {};
  state->struct_size = sizeof(*state);
  const Status status = storage_ ? storage_->open_partition(group, state) : ok_status();
  highest_index_ = std::max(highest_index_, state->applied_index);
  highest_seen_index_ = std::max(highest_seen_index_, state->applied_index);
  highest_term_ = std::max(highest_term_, state->applied_term);
  return status;
}

// A log that goes back to the first entry brings everything again: also what a repair had to leave
// out of the engine.
Status LogReplay::open_whole(const GroupRemains& remains, PartitionState* state) {
  Status status = open(remains.group, state);
  const bool is_all = remains.first_index == 1 && remains.last_index >= state->applied_index;
  if (!status.ok() || only_look_ || !is_all || state->applied_index == 0) return status;
  status = wait_on(host_->loop(0), [&](Completion* done) {
    storage_->submit_drop(host_->loop(0), remains.group, done);
  });
  return status.ok() ? open(remains.group, state) : status;
}

// A child ignores its clients' entries until it is complete. One that has lost the start of its log
// and has no parent to reload it is made complete, so that those entries are not lost too.
Status LogReplay::prepare_child(const GroupRemains& remains, const PartitionState& state) {
  const ShardMap& map = topology_.map;
  const uint32_t parent = map.parent_of(remains.group);
  if (parent == 0 || state.applied_index + 1 >= remains.first_index) return ok_status();
  const OfflineEngine engine(host_, storage_);
  StoredShard shard;
  const Status status = engine.read_shard(remains.group, &shard);
  if (!status.ok() && status.code != StatusCode::corruption) return status;
  if (shard.split.intake.complete) return ok_status();
  if (!map.is_gone(parent)) {
    if (map.is_live(remains.group)) note_newest_lost(remains.group, remains.begin_ms);
    return ok_status();
  }
  // The offset is lost too, and plain indexes would repeat the parent's revisions.
  const uint64_t floor = revision_floor(remains.begin_ms, topology_.record.revisions.lead);
  shard.applied = {remains.first_index - 1, std::max(state.applied_term, kBeginTerm)};
  shard.revision_offset = floor - std::min(floor, shard.applied.index);
  shard.split.intake = {.complete = true};
  return engine.write_shard(remains.group, shard);
}

void LogReplay::note_newest_lost(uint32_t group, uint64_t after_ms) {
  if (newest_.groups.empty() || newest_.groups.back() != group) note_lost(group, &newest_);
  newest_.at_ms = newest_.at_ms == 0 ? after_ms : std::min(newest_.at_ms, after_ms);
}

Status LogReplay::group(const GroupRemains* remains) noexcept {
  end_group();
  seen_.insert(remains->group);
  if (only_control_ && remains->group != kControlGroup) return ok_status();
  if (topology_.map.is_gone(remains->group)) {
    if (remains->reached_index > remains->last_index) damaged_leftovers_.push_back(remains->group);
    return ok_status();
  }
  PartitionState state{};
  if (const Status status = open_whole(*remains, &state); !status.ok()) return status;
  highest_index_ = std::max(highest_index_, remains->reached_index);
  highest_seen_index_ = std::max(highest_seen_index_, remains->last_index);
  highest_term_ = std::max(highest_term_, remains->term);
  if (storage_ && state.applied_index + 1 < remains->first_index) {
    if (only_control_) return ok_status();
    note_lost(remains->group, &older_);
    older_.at_ms = std::max(older_.at_ms, remains->begin_ms);
  }
  if (remains->reached_index > std::max(remains->last_index, state.applied_index)) {
    note_newest_lost(remains->group, remains->end_ms);
  }
  if (only_look_) return ok_status();
  if (const Status status = prepare_child(*remains, state); !status.ok()) return status;
  applied_ = std::max(state.applied_index, remains->first_index - 1);
  Loop* loop = host_->loop(0);
  return wait_on(loop, [&](Completion* done) {
    machine_ = std::make_unique<KvMachine>(loop, storage_, remains->group,
                                           AppliedState{applied_, state.applied_term},
                                           static_cast<MachineObserver*>(this));
    machine_->set_floor_lead(topology_.record.revisions.lead);
    if (topology_.map.parent_of(remains->group) != 0) machine_->set_child();
    done->complete(ok_status());
  });
}

Status LogReplay::entries(const CommittedEntry* entries, uint32_t count) noexcept {
  while (count != 0 && entries->index <= applied_) {
    ++entries;
    --count;
  }
  if (!machine_ || count == 0) return ok_status();
  applied_ = entries[count - 1].index;
  return wait_on(host_->loop(0), [&](Completion* done) {
    const Status status = machine_->apply(entries, count, done);
    if (status.code != StatusCode::would_block) done->complete(status);
  });
}

void LogReplay::end_group() {
  if (!machine_) return;
  (void)wait_on(host_->loop(0), [&](Completion* done) { machine_->close(done); });
  (void)wait_on(host_->loop(0), [&](Completion* done) {
    machine_.reset();
    done->complete(ok_status());
  });
}

Status LogReplay::finish() {
  end_group();
  for (uint32_t group = 0; !only_control_ && group < topology_.groups(); ++group) {
    if (seen_.contains(group) || topology_.map.is_gone(group)) continue;
    PartitionState state{};
    if (const Status status = open(group, &state); !status.ok()) return status;
    // A child has no log until its fork has ended.
    const bool is_loading = topology_.map.phase(group) == GroupPhase::loading;
    if (is_loading && topology_.own_fork(group) && state.applied_index <= kForkIndex) continue;
    note_lost(group, &newest_);
    newest_.at_ms = 0;
    if (storage_ && state.applied_index == 0) note_lost(group, &older_);
  }
  return ok_status();
}

}  // namespace grey::kv
