#include "model_machine.h"

#include "model_snapshot.h"

namespace grey::testkit::consensus {
namespace {
constexpr uint64_t kFlushEveryMs = 1500;
}  // namespace

ModelMachine::ModelMachine(const Site& site, History* history, DurableState* durable,
                           const MachineBehavior* behavior, std::function<void()> on_change)
    : site_(site),
      history_(history),
      durable_(durable),
      behavior_(behavior),
      on_change_(std::move(on_change)),
      state_(durable->applied) {
  flush_periodically();
}

void ModelMachine::enter_getter(const char* method) const {
  if (!site_.alive()) return;
  if (closed_) site_.violated(kStop, concat(method, " was called after stop() had completed"));
  site_.expect_on_loop(method);
}

bool ModelMachine::enter(const char* method) const {
  if (!site_.alive()) return false;
  enter_getter(method);
  site_.expect_callback(method);
  return true;
}

AppliedState ModelMachine::applied() noexcept {
  enter_getter("applied()");
  return state_;
}

void ModelMachine::check_batch(const CommittedEntry* entries, uint32_t count) const {
  if (count == 0) site_.violated(kOrder, "apply() was called without entries");
  if (failed_) site_.violated(kFailure, "apply() was called again after it had failed");
  if (blocked_) site_.violated(kOrder, "apply() was called before the previous call completed");
  if (installing_) site_.violated(kSnapshot, "apply() was called while a snapshot writer was open");
  for (uint32_t i = 0; i < count; ++i) {
    if (entries[i].index == state_.index + i + 1) continue;
    site_.violated(
        kOrder, concat("apply() got entry ", entries[i].index, " after entry ", state_.index + i));
  }
}

Status ModelMachine::apply(const CommittedEntry* entries, uint32_t count,
                           Completion* later) noexcept {
  if (!enter("apply()")) return ok_status();
  check_batch(entries, count);
  if (!chance(behavior_->block_percent)) return execute(entries, count);
  blocked_ = true;
  execute_later(entries, count, later);
  return make_status(StatusCode::would_block);
}

// The entries are read only at the end, because they must stay valid until then.
void ModelMachine::execute_later(const CommittedEntry* entries, uint32_t count, Completion* done) {
  site_.after_ms(site_.stage().random().between(0, behavior_->apply_ms), [=, this] {
    if (behavior_->apply_hangs) return execute_later(entries, count, done);
    blocked_ = false;
    done->complete(execute(entries, count));
  });
}

Status ModelMachine::execute(const CommittedEntry* entries, uint32_t count) {
  if (closed_) site_.violated(kStop, "stop() completed while an apply() was in progress");
  check_batch(entries, count);
  failed_ = behavior_->apply_fails;
  if (failed_) return make_status(StatusCode::io_error, "injected state machine failure");
  for (uint32_t i = 0; i < count; ++i) {
    history_->record_entry(site_, entries[i]);
    state_ = {entries[i].index, entries[i].term};
  }
  return ok_status();
}

bool ModelMachine::foretell(const CommittedEntry* entry) noexcept {
  if (!enter("foretell()") || !chance(behavior_->foretell_percent)) return false;
  if (!entry->proposal) {
    site_.violated(kOutcome, concat("foretell() got entry ", entry->index, " without a Proposal"));
  }
  history_->record_entry(site_, *entry);
  return true;
}

uint64_t ModelMachine::durable_index() noexcept {
  enter_getter("durable_index()");
  return flushed_index();
}

void ModelMachine::flush(AppliedState state) {
  if (state.index > flushed_index()) durable_->applied = state;
}

void ModelMachine::flush_periodically() {
  site_.after_ms(site_.stage().random().between(1, kFlushEveryMs), [this] {
    if (closed_) return;
    if (behavior_->flushes_unasked) flush(state_);
    flush_periodically();
  });
}

void ModelMachine::make_durable(Completion* done) noexcept {
  if (!enter("make_durable()")) return;
  site_.after_ms(behavior_->make_durable_ms, [this, done, state = state_] {
    if (closed_) site_.violated(kStop, "stop() completed while make_durable() was in progress");
    flush(state);
    done->complete(ok_status());
  });
}

Status ModelMachine::open_snapshot(SnapshotReader** out) noexcept {
  if (!enter("open_snapshot()") || chance(behavior_->busy_percent)) {
    return make_status(StatusCode::busy);
  }
  history_->record_snapshot(state_);
  *out = make_snapshot_reader(site_, state_).detach();
  return ok_status();
}

Status ModelMachine::begin_install(AppliedState state, ByteView label,
                                   SnapshotWriter** out) noexcept {
  if (!enter("begin_install()") || blocked_ || chance(behavior_->busy_percent)) {
    return make_status(StatusCode::busy);
  }
  if (!history_->has_snapshot(state)) {
    site_.violated(kSnapshot, concat("begin_install() got index ", state.index, " and term ",
                                     state.term, ", but no replica opened such a snapshot"));
  }
  installing_ = true;
  const auto on_end = [this, install = ++installs_begun_,
                       installed = DurableState{state, string_of(label)}](bool committed) {
    if (install == installs_begun_) installing_ = false;
    if (!committed) return;
    *durable_ = installed;
    state_ = installed.applied;
  };
  *out = make_snapshot_writer(site_, state, behavior_->busy_percent, on_end).detach();
  return ok_status();
}

ByteView ModelMachine::installed_label() noexcept {
  enter_getter("installed_label()");
  return view_of(durable_->label);
}

void ModelMachine::group_changed() noexcept {
  if (enter("group_changed()")) on_change_();
}

}  // namespace grey::testkit::consensus
