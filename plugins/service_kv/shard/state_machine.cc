#include "shard/state_machine.h"

#include <cassert>
#include <memory>
#include <set>
#include <utility>

#include "grey/storage_sizes.h"
#include "layout/revision_floor.h"
#include "shard/command_handlers.h"
#include "shard/data_fault.h"
#include "shard/revision.h"
#include "shard/snapshot.h"
#include "shard/split_command.h"
#include "shard/split_handler.h"

namespace grey::kv {
namespace {

constexpr uint64_t kViewPatienceNs = 500'000'000;
constexpr uint64_t kStopPatienceNs = 3'000'000'000;
constexpr uint64_t kMostBatchBytes = 8 << 20;
constexpr size_t kPrefetchedKeys = 31;

std::optional<std::string_view> key_of_plain_put(ByteView payload) {
  Command command;
  if (!has_type(payload, CommandType::put) || !decode_command(payload, &command).ok() ||
      command.session || command.ttl_ms != 0 || command.condition != KvCondition::none) {
    return std::nullopt;
  }
  return text_of(command.key);
}

}  // namespace

KvMachine::KvMachine(Loop* loop, Storage* storage, uint32_t partition, AppliedState applied,
                     MachineObserver* observer)
    : applied_(applied),
      observer_(observer),
      engine_(loop, storage, partition),
      view_timer_(Ref<Timer>::adopt(loop->make_timer(&retry_view_))) {}

Status KvMachine::apply(const CommittedEntry* entries, uint32_t count, Completion* later) noexcept {
  assert(entries_ == nullptr && count != 0);
  assert(entries[0].index == applied_.index + 1);
  entries_ = entries;
  count_ = count;
  next_ = 0;
  term_ = applied_.term;
  later_ = later;
  outcomes_.assign(count, EntryOutcome{});
  begin_batch();
  const Status status = proceed();
  if (status.code == StatusCode::would_block) return status;
  entries_ = nullptr;
  if (!status.ok()) abort_batch(status);
  return status;
}

bool KvMachine::is_blind_put(ByteView payload) const {
  const auto key = key_of_plain_put(payload);
  return key && !keys_.put_must_read(*key);
}

// An earlier leader's entries may take locks, so they must be applied first.
bool KvMachine::foretell(const CommittedEntry* entry) noexcept {
  const auto key = key_of_plain_put(view_of(entry->payload));
  if (!key || applied_.term != entry->term) return false;
  if (!txns_.known() || txns_.conflicts({*key, true})) return false;
  // A seal may precede it in the log. A leader proposes one only after it has applied the begin.
  if (split().handover.phase != HandoverPhase::none || !is_complete()) return false;
  // An acknowledged put waits for a full batch, which would delay its event.
  if (history_.tail().active() && history_.covers(*key)) return false;
  auto* proposal = static_cast<WriteProposal*>(entry->proposal);
  proposal->code = KvCode::ok;
  proposal->revision = revision(entry->term, entry->index);
  return true;
}

// A fence ends the batch, so that the engine's state is the one that the fence marks. So does a
// split command, whose range erases a later lookup would miss.
void KvMachine::begin_batch() {
  batch_begin_ = next_;
  batch_end_ = next_;
  prefetched_end_ = next_;
  uint64_t room = 0;
  for (bool fenced = false; batch_end_ < count_ && !fenced; ++batch_end_) {
    const BufferRef& payload = entries_[batch_end_].payload;
    room += payload.size + 1 + kValueHeaderBytes;
    fenced = is_fence(view_of(payload)) || has_type(view_of(payload), CommandType::split);
  }
  batch_.begin(room);
  for_each_part([](auto& part) { part.batch_begins(); });
}

// Ok: all applied. would_block: an engine operation or a timer goes on with it.
Status KvMachine::proceed() {
  txns_.read();
  awaits_txns_ = !txns_.known();
  if (awaits_txns_) return make_status(StatusCode::would_block);
  while (next_ < batch_end_) {
    const Status status = apply_next();
    if (status.code == StatusCode::would_block) {
      batch_.fetch();
      prefetch();
    }
    if (!status.ok()) return status;
    history_.end_change_set();
    if (outcomes_[next_].code != kMoved) {
      journal_.entry_ends(entries_[next_]);
      check_split_journal(&txns_, journal_);
    }

    batch_.end_entry();
    ++next_;
    // A small entry may have a large value written again: those behind it are another batch.
    if (batch_.bytes() + txns_.added_bytes() >= kMostBatchBytes) batch_end_ = next_;
  }
  for_each_part([](auto& part) { part.save(); });
  return usage_.measure(batch_.operations()) ? write_batch() : make_status(StatusCode::would_block);
}

// While one entry waits for the disk, the keys of the next ones are read too. Otherwise a shard
// would apply one conditional write per disk access.
void KvMachine::prefetch() {
  if (next_ < prefetched_end_) return;
  batch_.forget_prefetched();
  std::set<std::string_view> requested;
  for (const ByteView key : keys_read_by(view_of(entries_[next_].payload), keys_)) {
    requested.insert(text_of(key));
  }
  for (prefetched_end_ = next_ + 1; prefetched_end_ < batch_end_; ++prefetched_end_) {
    for (const ByteView key : keys_read_by(view_of(entries_[prefetched_end_].payload), keys_)) {
      if (requested.size() > kPrefetchedKeys) return;
      if (!requested.insert(text_of(key)).second) continue;
      if (!batch_.prefetch(static_cast<char>(kDataPrefix) + string_of(key), observer_)) return;
    }
  }
}

Status KvMachine::write_batch() {
  const CommittedEntry& last = entries_[batch_end_ - 1];
  const Status status = batch_.write({last.index, last.term});
  return status.ok() ? finish_batch() : status;
}

uint64_t KvMachine::revision(uint64_t term, uint64_t index) const {
  return revision_at(term, index) + txns_.table().revision_offset;
}

std::optional<uint64_t> KvMachine::revision_of(AppliedState view) const {
  if (!txns_.known() || epoch_of(view.term) != epoch_of(applied_.term)) return std::nullopt;
  return position_ - applied_.index + view.index;
}

// Moves to the revision floor at the first entry after a recovery. Clients never see the control
// group's revisions.
void KvMachine::enter_term(const CommittedEntry& entry) {
  const uint64_t previous_term = std::exchange(term_, entry.term);
  const uint64_t epoch = epoch_of(entry.term);
  if (epoch <= epoch_of(previous_term) || engine_.partition() == kControlGroup) return;
  if (entry.term < floor_term_of(epoch) && txns_.table().revision_offset == 0) return;
  const uint64_t next =
      revision_after_loss(revision(previous_term, entry.index - 1),
                          revision_floor(entry.timestamp_ms, txns_.table().floor_lead));
  txns_.set_revision_offset(next - revision_at(entry.term, entry.index));
  txns_.note_loss(next);
  keyspaces_.note_change();
}

Status KvMachine::apply_next() {
  if (keyspaces_.is_suspended()) return keyspaces_.resume();
  const CommittedEntry& entry = entries_[next_];
  if (entry.term != term_) enter_term(entry);
  const uint64_t entry_revision = revision(entry.term, entry.index);
  const bool is_early = !is_complete() && entry.payload.size != 0 &&
                        !has_type(view_of(entry.payload), CommandType::split);
  if (is_early || is_stopped_by_seal(split().handover, view_of(entry.payload))) {
    outcomes_[next_] = outcome_behind_seal(split().intake, view_of(entry.payload));
    return ok_status();
  }
  Status status = clock_.load();
  if (status.ok()) status = history_.entry_begins(entry, entry_revision);
  if (status.ok()) status = journal_.entry_begins(entry, entry_revision);
  if (status.ok()) status = sessions_.advance(entry.timestamp_ms);
  if (!status.ok() || entry.payload.size == 0) return status;  // empty: the consensus's own entry
  keys_.entry_begins(entry_revision);
  status = apply_command({&entry, &outcomes_[next_], &keys_, &sessions_, &clock_, &txns_, &history_,
                          &journal_, &keyspaces_, &batch_, observer_->result_memory()});
  if (is_sealed()) observer_->machine_seals();
  return status;
}

Status KvMachine::finish_batch() {
  const CommittedEntry& last = entries_[batch_end_ - 1];
  applied_ = {last.index, last.term};
  position_ = revision(last.term, last.index);
  for (uint32_t i = batch_begin_; i < batch_end_; ++i) {
    if (!entries_[i].proposal) continue;
    auto* proposal = static_cast<WriteProposal*>(entries_[i].proposal);
    proposal->code = outcomes_[i].code;
    proposal->wanted_allowance = outcomes_[i].wanted_allowance;
    proposal->revision = outcomes_[i].revision;
    proposal->value = std::move(outcomes_[i].value);
  }
  observer_->machine_applied(batch_.bytes());
  observer_->machine_rewrote(batch_.rewritten_bytes());
  observer_->machine_sessions(sessions_.counts());
  observer_->machine_journal(journal_.size());
  const bool history_changed = history_.changed_in_batch() || keyspaces_.changed_in_batch();
  for_each_part([](auto& part) { part.batch_written(); });
  if (history_changed) observer_->machine_history_changed();
  if (keys_.soonest_expiry() != 0) observer_->machine_timed(keys_.soonest_expiry());
  const bool is_split = has_type(view_of(last.payload), CommandType::split);
  const bool forks = is_split && split().fork.attempt == position_;
  awaits_view_ = forks || (is_fence(view_of(last.payload)) && !is_sealed() && is_complete());
  if (is_split) split_applied();
  if (!awaits_view_) return next_batch();
  view_by_ns_ = engine_.loop()->now_ns() + kViewPatienceNs;
  return open_view();
}

void KvMachine::split_applied() {
  const Intake& intake = split().intake;
  if (intake.cursor == first_split_cursor()) usage_.invalidate();
  if (std::exchange(intake_is_written_, intake.complete) != intake.complete)
    changes_ = RecentChanges(position_);
  observer_->machine_changed();
}

Status KvMachine::next_batch() {
  if (batch_end_ == count_) {
    batch_.begin(0);  // or every idle shard would keep its last batch in memory
    return ok_status();
  }
  begin_batch();
  return proceed();
}

// Of what the fence marks, so nothing is applied before. An engine that has no view to give, or not
// soon, leaves the cut to the other replicas.
Status KvMachine::open_view() {
  StorageView* view = nullptr;
  const Status status = engine_.storage()->open_view(engine_.partition(), &view);
  const uint64_t now_ns = engine_.loop()->now_ns();
  if (status.code == StatusCode::busy && now_ns < view_by_ns_) {
    view_timer_->arm(now_ns + kEngineBusyRetryNs);
    return make_status(StatusCode::would_block);
  }
  awaits_view_ = false;
  if (!status.ok()) return next_batch();
  FencedView state{Ref<StorageView>::adopt(view), clock_.stored()};
  Fence fence;
  const ByteView bytes = view_of(entries_[batch_end_ - 1].payload);
  if (!is_fence(bytes)) {
    observer_->machine_forks(state);
  } else if (decode_fence(bytes, &fence).ok()) {
    observer_->machine_fenced(fence.id, std::move(state));
  }
  return next_batch();
}

bool KvMachine::has_passed_fork(SplitPlanId plan) const {
  const ForkPoint& fork = split().fork;
  return txns_.known() && !plan.follows(fork.plan) && position_ >= fork.attempt && !awaits_view_;
}

void KvMachine::resume(Status status) {
  if (status.code == StatusCode::would_block) return;
  if (!status.ok()) abort_batch(status);
  entries_ = nullptr;
  std::exchange(later_, nullptr)->complete(status);
}

void KvMachine::batch_cancelled() {
  awaits_view_ = false;
  usage_.invalidate();
  entries_ = nullptr;
  std::exchange(later_, nullptr)->complete(make_status(StatusCode::cancelled));
}

// The batch may be applied again, so its effects on cached state are dropped.
void KvMachine::abort_batch(Status status) {
  for_each_part([](auto& part) { part.invalidate(); });
  observer_->machine_failed(status);
}

void KvMachine::load_metadata() {
  clock_.read();
  txns_.read();
}

void KvMachine::load_history() {
  struct HistoryRead final : ValueDone {
    explicit HistoryRead(KvMachine* owner) : machine(owner), revision(owner->position()) {}
    void got(Status status, ByteView value) noexcept override {
      const std::unique_ptr<HistoryRead> self(this);
      if (machine->engine_.end()) machine->history_loaded(revision, status, value);
    }
    KvMachine* machine;
    const uint64_t revision;
    const std::string key = history_table_key();
  };
  if (entries_ || !txns_.known() || std::exchange(loading_history_, true)) return;
  engine_.begin();
  auto* read = new HistoryRead(this);
  engine_.storage()->submit_get(engine_.loop(), engine_.partition(), view_of(read->key), read);
}

void KvMachine::history_loaded(uint64_t revision, Status status, ByteView value) {
  loading_history_ = false;
  const bool outdated = history_.known() || entries_ || position() != revision;
  if (outdated || status.code == StatusCode::busy) return;
  HistoryTable table;
  if (status.ok()) status = decode_history_table(value, &table);
  if (!status.ok() && status.code != StatusCode::not_found) {
    return observer_->machine_failed(status);
  }
  history_.set_loaded(std::move(table), revision);
  observer_->machine_history_changed();
}

void KvMachine::txns_loaded(Status status) {
  const bool cancelled = status.code == StatusCode::cancelled;
  if (status.ok()) {
    intake_is_written_ = split().intake.complete;
    const uint64_t loaded = revision(applied_.term, applied_.index);
    if (std::exchange(position_, loaded) != loaded) changes_ = RecentChanges(loaded);
    observer_->machine_txns_changed();
    observer_->machine_changed();
  }
  if (std::exchange(awaits_txns_, false)) {
    cancelled ? batch_cancelled() : resume(status.ok() ? proceed() : status);
  } else if (!status.ok() && !cancelled) {
    observer_->machine_failed(status);
  }
}

void KvMachine::retry_reads() {
  load_metadata();
  observer_->machine_applied(0);
}

void KvMachine::find_due(ShardTime from, ShardTime now, DueDone done) {
  scan_due_keys(&engine_, &txns_, from, time(), now,
                [this, done = std::move(done)](Status status, auto due, ShardTime next) {
                  if (is_data_fault(status)) observer_->machine_failed(status);
                  done(status, std::move(due), next);
                });
}

uint64_t KvMachine::durable_index() noexcept {
  return engine_.storage()->durable_index(engine_.partition());
}

void KvMachine::make_durable(Completion* done) noexcept {
  engine_.storage()->submit_flush(engine_.loop(), done);
}

void* KvMachine::extension(const char* interface_id) noexcept {
  const std::string_view id = interface_id;
  if (id == StateSize::kInterfaceId) return static_cast<StateSize*>(this);
  return id == StateServing::kInterfaceId ? static_cast<StateServing*>(this) : nullptr;
}

uint64_t KvMachine::state_bytes() noexcept {
  const auto sizes = query_interface<StorageSizes>(engine_.storage());
  return sizes ? sizes->partition_bytes(engine_.partition()) : 0;
}

Status KvMachine::open_snapshot(SnapshotReader** out) noexcept {
  if (!observer_->may_send_snapshot()) return make_status(StatusCode::busy);
  return open_snapshot_reader(engine_.loop(), engine_.storage(), engine_.partition(), observer_,
                              out);
}

Status KvMachine::begin_install(AppliedState state, ByteView label, SnapshotWriter** out) noexcept {
  if (batch_.has_reads_in_flight() || !observer_->prepare_install()) {
    return make_status(StatusCode::busy);
  }
  // The last attempt may have been too slow for the sender's log, so the next does not yield.
  const Status status =
      open_snapshot_writer(engine_.loop(), observer_->workers(), engine_.storage(),
                           engine_.partition(), state, label, this, !has_unfinished_install_, out);
  if (status.ok()) has_unfinished_install_ = true;
  return status;
}

ByteView KvMachine::installed_label() noexcept {
  return engine_.storage()->import_label(engine_.partition());
}

void KvMachine::installed(AppliedState state) noexcept {
  applied_ = state;
  position_ = revision_at(state.term, state.index);
  intake_is_written_ = false;
  has_unfinished_install_ = false;
  observer_->machine_installed();
  batch_.forget_full_engine();
  for_each_part([](auto& part) { part.invalidate(); });
  changes_ = RecentChanges(position());
  report_installed_sessions();
  observer_->machine_applied(0);  // an import is already durable, so it adds nothing to flush
}

// An idle shard applies no batch that would report the count. Read errors are left to the next
// batch, which loads the same record.
void KvMachine::report_installed_sessions() {
  struct TableRead final : ValueDone {
    explicit TableRead(KvMachine* owner) : machine(owner), index(owner->applied_.index) {}
    void got(Status status, ByteView value) noexcept override {
      const std::unique_ptr<TableRead> self(this);
      if (!machine->engine_.end() || machine->applied_.index != index) return;
      SessionTable table;
      if (status.ok()) status = decode_session_table(value, &table);
      if (!status.ok() && status.code != StatusCode::not_found) return;
      machine->observer_->machine_sessions({.clients = table.total()});
    }
    KvMachine* machine;
    const uint64_t index;
    const std::string key = session_table_key();
  };
  engine_.begin();
  auto* read = new TableRead(this);
  engine_.storage()->submit_get(engine_.loop(), engine_.partition(), view_of(read->key), read);
}

void KvMachine::limit_retries() {
  batch_.limit_retries(engine_.loop()->now_ns() + kStopPatienceNs);
}

void KvMachine::close(Completion* done) noexcept {
  batch_.close();
  for_each_part([](auto& part) { part.close(); });
  view_timer_->cancel();
  engine_.close(done);
}

}  // namespace grey::kv
