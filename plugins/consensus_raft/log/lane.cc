#include "log/lane.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::raft {

Lane::Lane(Host* host, const LaneOptions& options)
    : context_(host, options),
      writer_(&context_, {.before = [this] { carrier_.add_to_batch(); },
                          .after = [this] { after_batch(); },
                          .wants_room = [this] { reclaimer_.run(); }}),
      tail_(&context_),
      reader_(&context_),
      carrier_(&context_, &writer_, &reader_),
      rewriter_(&context_, &writer_, &carrier_),
      reclaimer_(&context_, &writer_, &carrier_, &rewriter_) {
  context_.fail = [this](Status status) { fail(status); };
  context_.ended = [this] { continue_close(); };
}

void Lane::attach(Loop* loop, LaneMetrics metrics) {
  context_.loop = loop;
  context_.metrics = std::move(metrics);
  if (context_.failed) return;
  context_.show_used_bytes();
  tail_.attach();
  writer_.attach();
}

// --- Groups

LaneGroup* Lane::find(uint32_t group) {
  const auto found = context_.groups.find(group);
  return found == context_.groups.end() ? nullptr : found->second.get();
}

LaneGroup* Lane::add(uint32_t number, GroupState state) {
  auto group = std::make_unique<LaneGroup>();
  group->number = number;
  LaneGroup* result = group.get();
  context_.groups[number] = std::move(group);
  begin(result, std::move(state), context_.lost);
  return result;
}

RestoredState start_replica(GroupState* state, std::optional<LogPosition> lost) {
  if (lost && !state->is_new) {
    GREY_MARK("damage: a new replica where an old log may have been lost");
    // Above all terms it may have voted in, for the reason that lane_recovery.cc gives.
    state->hard_state.term = Term(lost->term.value() + 1);
    state->hard_state.vote = state->replica;
    state->damaged_until = lost;
  }
  RestoredState restored(state->boundary);
  restored.hard_state = state->hard_state;
  restored.damaged_until = state->damaged_until;
  return restored;
}

void Lane::begin(LaneGroup* group, GroupState state, std::optional<LogPosition> lost) {
  group->last = state.boundary.position.index;
  group->state = std::move(state);
  group->restored = start_replica(&group->state, lost);
  if (lost) context_.max_term = std::max(context_.max_term, group->state.hard_state.term.value());
  put_state(group);
}

bool Lane::reserve(uint64_t bytes, AppendFor purpose) {
  if (has_room(reserved_bytes_ += bytes, purpose)) return true;
  unreserve(bytes);
  return false;
}

void Lane::append(LaneGroup* group, const LogWrite& effects) {
  if (context_.failed) return;
  if (effects.hard_state) {
    group->state.hard_state = *effects.hard_state;
    context_.max_term = std::max(context_.max_term, effects.hard_state->term.value());
    // A commit index alone is a hint: it waits for save_commit_indexes().
    group->commit_unsaved = effects.sequence == 0;
    if (effects.sequence != 0) {
      put_hard_state(group->number, *effects.hard_state, &writer_.bytes());
    }
  }
  if (effects.truncate_from) {
    ++group->changes;
    group->runs.truncate(*effects.truncate_from);
    group->last = *effects.truncate_from - 1;
    if (effects.append.empty()) {
      put_truncate(group->number, *effects.truncate_from, &writer_.bytes());
    }
  }
  if (!effects.append.empty()) {
    group->last = effects.append.back().index;
    writer_.add_entries(group, effects.append);
  }
  if (effects.sequence != 0) writer_.add_notice({group, effects.sequence, nullptr});
  writer_.gathered();
}

void Lane::save_commit_indexes() {
  if (context_.failed || context_.closing || short_of_space()) return;
  for (const auto& [number, group] : context_.groups) {
    if (std::exchange(group->commit_unsaved, false) && group->client && !group->state.removed) {
      put_hard_state(number, group->state.hard_state, &writer_.bytes());
    }
  }
  writer_.gathered();
}

void Lane::probe_disk() {
  if (writer_.busy()) return;
  for (const auto& [number, group] : context_.groups) {
    if (!group->client || group->state.removed) continue;
    group->commit_unsaved = true;
    return save_commit_indexes();
  }
}

void Lane::put_state(LaneGroup* group) {
  if (context_.failed) return;
  put_group_state(group->number, group->state, &writer_.bytes());
  writer_.gathered();
}

void Lane::reset(LaneGroup* group, const SnapshotMeta& snapshot, std::function<void()> done) {
  if (context_.failed) return;
  group->state.boundary = snapshot;
  group->state.hard_state.commit =
      std::max(group->state.hard_state.commit, snapshot.position.index);
  group->last = snapshot.position.index;
  ++group->changes;
  group->runs.clear();
  writer_.forget_entries(group);
  put_boundary(group->number, RecordType::reset, snapshot, &writer_.bytes());
  writer_.add_notice({group, 0, std::move(done)});
  writer_.gathered();
}

void Lane::replace(LaneGroup* group, GroupState state) {
  if (context_.failed) return;
  GREY_MARK("membership: a node's replica replaced by a new one");
  writer_.forget_notices(group);
  reset(group, state.boundary, nullptr);
  // What the lane lost behind the earlier one's log may have been the beginning of this one's.
  begin(group, std::move(state), group->state.damaged_until);
}

void Lane::retire(LaneGroup* group, const SnapshotMeta& last_known) {
  if (context_.failed) return;
  GREY_MARK("membership: a removed replica's log dropped");
  reset(group, last_known, nullptr);
  group->state.removed = true;
  put_state(group);
}

void Lane::drop(LaneGroup* group, std::function<void()> done) {
  if (context_.failed) return;
  GREY_MARK("membership: nothing kept of a replica but its id");
  writer_.forget_notices(group);
  group->restored.reset();
  // How far its log was damaged stays known, for the reason that replace() gives.
  group->state.removed = true;
  group->state.hard_state.commit = LogIndex(0);
  reset(group, SnapshotMeta{}, std::move(done));
  put_state(group);
}

// --- The lane's condition

void Lane::after_batch() {
  reclaimer_.after_batch();
  tail_.note(writer_.synced());
  if (carrier_.waits()) writer_.look_again();
  continue_close();
}

void Lane::reclaim_soon() {
  if (!std::exchange(reclaim_is_due_, true)) context_.loop->defer(TurnPhase::step, &reclaim_task_);
}

void Lane::retain(LogRetention retention, ReplayLimits replay) {
  reclaimer_.set_retention(retention, replay);
  if (context_.failed || context_.closing) return;
  rewriter_.tick();
  const bool frees_space = retention != LogRetention::budget;
  if (frees_space || rewriter_.wants_oldest_released() || reclaimer_.holds_replay()) {
    reclaimer_.run();
  }
  if (frees_space) context_.keeper.remove_spare_files();
}

bool Lane::hangs(uint64_t now_ns, uint64_t limit_ns) const {
  const uint64_t since = waiting_since_ns();
  return since != 0 && now_ns > since + limit_ns;
}

void Lane::show_condition(uint64_t limit_ns) {
  const auto show = [](const Ref<Instrument>& gauge, bool value) {
    if (gauge) gauge->set(value ? 1 : 0);
  };
  const LaneMetrics& metrics = context_.metrics;
  show(metrics.failed, failed());
  show(metrics.hung, !failed() && hangs(context_.loop->now_ns(), limit_ns));
  show(metrics.short_of_space, short_of_space());
  show(metrics.damaged, !damage_.empty());
}

void Lane::fail(Status status) {
  if (context_.failed) return;
  GREY_MARK("lane: failed, its replicas stop");
  failure_ = describe(status);  // first: other loops read it once they see the flag
  context_.failed = true;
  observe(context_.metrics.failures, 1);
  log_line(context_.host, LogLevel::error, "log lane ", context_.options.lane,
           " has failed and rejects writes: ", failure_);
  writer_.stop();
  for (const auto& [number, group] : context_.groups) {
    if (group->client) group->client->log_failed(status);
  }
  continue_close();
}

void Lane::close(std::function<void()> done) {
  closed_ = std::move(done);
  context_.closing = true;
  carrier_.stop();
  if (!failed()) writer_.look_again();
  continue_close();
}

// Once nothing of the lane is under way any more.
void Lane::continue_close() {
  if (!closed_ || writer_.busy()) return;
  if (!failed() && !tail_.settle()) return;
  if (tail_.busy() || reader_.busy()) return;
  writer_.stop();
  context_.keeper.close(std::exchange(closed_, nullptr));
}

}  // namespace grey::raft
