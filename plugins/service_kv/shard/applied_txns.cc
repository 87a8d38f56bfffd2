#include "shard/applied_txns.h"

#include <algorithm>
#include <cassert>
#include <memory>
#include <utility>

namespace grey::kv {
namespace {

struct IgnoredValue final : ValueSink {
  void value(ByteView) noexcept override {}
};

}  // namespace

// Deletes itself when the engine has responded.
struct AppliedTxns::MarkerRead final : ValueDone {
  explicit MarkerRead(AppliedTxns* owner) : txns(owner), number(++owner->reads_) {}
  void got(Status status, ByteView) noexcept override {
    const std::unique_ptr<MarkerRead> self(this);
    txns->marker_read(number, status);
  }
  AppliedTxns* txns;
  const uint64_t number;
  const std::string key = txn_record_prefix(TxnRecord::marker);
};

AppliedTxns::AppliedTxns(EngineCalls* engine, ApplyBatch* batch, MachineObserver* observer,
                         bool empty, std::function<void(Status)> loaded)
    : engine_(engine),
      batch_(batch),
      observer_(observer),
      loaded_(std::move(loaded)),
      retry_(Ref<Timer>::adopt(engine->loop()->make_timer(this))),
      known_(empty) {}

void AppliedTxns::read() {
  if (known_ || reading_) return;
  auto request = std::make_unique<MarkerRead>(this);
  Storage* storage = engine_->storage();
  IgnoredValue ignored;
  const Status status = storage->try_get(engine_->partition(), view_of(request->key), &ignored);
  known_ = status.code == StatusCode::not_found;
  if (known_) return;
  reading_ = true;
  engine_->begin();
  MarkerRead* pending = request.release();
  storage->submit_get(engine_->loop(), engine_->partition(), view_of(pending->key), pending);
}

void AppliedTxns::invalidate() {
  for (const auto& [id, lock] : table_.locks) {
    if (lock->skipped_timer != 0) observer_->machine_timed(lock->skipped_timer);
  }
  known_ = reading_ = marked_ = changed_ = false;
  set_floor_lead(std::exchange(table_, {}).floor_lead);
  added_.clear();
  released_.clear();
  open_bytes_ = added_bytes_ = 0;
  retry_->cancel();
  read();
}

void AppliedTxns::marker_read(uint64_t number, Status status) {
  if (status.code == StatusCode::not_found) return read_ended(number, ok_status(), {});
  if (!status.ok() || number != reads_) return read_ended(number, status, {});
  marked_ = true;
  load_txn_table(
      [this](ScanRequest* request, ScanDone* done) {
        request->partition = engine_->partition();
        engine_->storage()->submit_scan(engine_->loop(), request, done);
      },
      [this, number](Status result, TxnTable table) {
        read_ended(number, result, std::move(table));
      });
}

void AppliedTxns::read_ended(uint64_t number, Status status, TxnTable table) {
  if (!engine_->end() || number != reads_) return;
  const uint64_t now_ns = engine_->loop()->now_ns();
  if (status.code == StatusCode::busy) return retry_->arm(now_ns + kEngineBusyRetryNs);
  reading_ = false;
  known_ = status.ok();
  if (known_) {
    table.floor_lead = table_.floor_lead;
    table_ = std::move(table);
    for (auto& [id, lock] : table_.locks) {
      lock->since_ns = now_ns;
      open_bytes_ += lock->record.size();
    }
    for (auto& [id, decision] : table_.decisions) decision.since_ns = now_ns;
  }
  loaded_(status);
}

void AppliedTxns::run() noexcept {
  reading_ = false;
  if (batch_->out_of_retries()) return loaded_(make_status(StatusCode::cancelled));
  read();
  if (known_) loaded_(ok_status());
}

bool AppliedTxns::conflicts(const KeyClaim& claim) const {
  bool found = false;
  table_.keys.for_each_conflict(claim, [&](const Lock& lock) { found = found || !lock.released; });
  return found;
}

bool AppliedTxns::suspends_expiry(std::string_view key, ShardTime expires) const {
  bool found = false;
  table_.keys.for_each_conflict({key, true}, [&](const Lock& lock) {
    found = found || (!lock.released && lock.time < expires);
  });
  return found;
}

bool AppliedTxns::postpone_sweep(std::string_view key, ShardTime expires) {
  return (suspends_expiry(key, expires) || conflicts({key, false})) &&
         recheck_on_release(key, expires);
}

bool AppliedTxns::recheck_on_release(std::string_view key, ShardTime timer) {
  bool locked = false;
  table_.keys.for_each_conflict({key, true}, [&](const Lock& lock) {
    ShardTime& skipped = table_.locks.at(lock.id)->skipped_timer;
    skipped = skipped == 0 ? timer : std::min(skipped, timer);
    locked = locked || !lock.released;
  });
  return locked;
}

bool AppliedTxns::is_full() const {
  return table_.locks.size() - released_.size() >= kMaxOpenLocks ||
         open_bytes_ >= kMaxOpenLockBytes;
}

void AppliedTxns::add_lock(const Lock& lock) {
  // Staging replaces a lock with one of the same id.
  if (std::erase(released_, lock.id) != 0) table_.erase_lock(lock.id);
  assert(!table_.locks.contains(lock.id) && "a transaction has one lock per shard");
  [[maybe_unused]] const Status status = table_.add_lock(lock.id, encode_lock(lock));
  assert(status.ok());
  Lock& added = *table_.locks.at(lock.id);
  added.since_ns = engine_->loop()->now_ns();
  added.current_at_ns = observer_->current_at_ns();
  added.stored = false;
  added.skipped_timer = lock.skipped_timer;
  open_bytes_ += added.record.size();
  added_bytes_ += added.record.size();
  added_.push_back(lock.id);
  mark_changed();
}

void AppliedTxns::release_lock(const TxnId& id) {
  Lock& lock = *table_.locks.at(id);
  assert(!lock.released && "a lock is resolved once");
  assert(open_bytes_ >= lock.record.size());
  lock.released = changed_ = true;
  released_.push_back(id);
  open_bytes_ -= lock.record.size();
  for (uint32_t piece = 0; lock.stored && piece * kLockPieceBytes < lock.record.size(); ++piece) {
    batch_->erase(batch_->copy(view_of(lock_piece_key(id, piece))));
  }
}

void AppliedTxns::add_decision(const TxnId& id, Decision decision) {
  assert(decision.branch != Branch::none && "only commits are recorded");
  assert(!decision.participants.empty() && "the last resolve triggers its erasure");
  erase_decision(id);
  decision.stored = false;
  decision.since_ns = engine_->loop()->now_ns();
  table_.decisions.emplace(id, std::move(decision));
  added_.push_back(id);
  mark_changed();
}

void AppliedTxns::erase_decision(const TxnId& id) {
  const auto erased = table_.decisions.extract(id);
  if (erased && erased.mapped().stored) batch_->erase(batch_->copy(view_of(decision_key(id))));
}

void AppliedTxns::save() {
  for (const TxnId& id : added_) {
    const auto decision = table_.decisions.find(id);
    if (decision != table_.decisions.end() && !std::exchange(decision->second.stored, true)) {
      put(decision_key(id), encode_decision(decision->second));
    }
    if (!table_.open_lock(id) || std::exchange(table_.locks.at(id)->stored, true)) continue;
    const std::string_view record = table_.locks.at(id)->record;
    for (uint32_t piece = 0; piece * kLockPieceBytes < record.size(); ++piece) {
      put(lock_piece_key(id, piece), record.substr(piece * kLockPieceBytes, kLockPieceBytes));
    }
  }
  added_.clear();
  added_bytes_ = 0;
}

void AppliedTxns::raise_floor(uint32_t node, Floor floor) {
  Floor& stored = table_.floors[node];
  stored = {std::max(stored.refused, floor.refused), std::max(stored.forgotten, floor.forgotten)};
  mark_changed();
  put(floor_key(node), encode_floor(stored));
}

void AppliedTxns::track_erases(uint64_t revision) {
  assert(table_.tracked_since == 0);
  table_.tracked_since = revision;
  mark_changed();
  put(txn_record_prefix(TxnRecord::tracking), encode_revision_record(revision));
}

void AppliedTxns::set_revision_offset(uint64_t offset) {
  table_.revision_offset = offset;
  mark_changed();
  put(txn_record_prefix(TxnRecord::revision_offset), encode_revision_record(offset));
}

void AppliedTxns::note_loss(uint64_t revision) {
  if (revision <= table_.intact_since) return;
  table_.intact_since = revision;
  mark_changed();
  put(txn_record_prefix(TxnRecord::intact_since), encode_revision_record(revision));
}

void AppliedTxns::set_split(SplitState split) {
  assert((split.intake.complete || !table_.split.intake.complete) && "a child stays complete");
  table_.split = std::move(split);
  mark_changed();
  put(txn_record_prefix(TxnRecord::split), encode_split_state(table_.split));
}

void AppliedTxns::mark_changed() {
  assert(known_ && "no entry is applied before the table is loaded");
  changed_ = true;
  if (!std::exchange(marked_, true)) put(txn_record_prefix(TxnRecord::marker), "\1");
}

void AppliedTxns::put(const std::string& key, std::string_view value) {
  batch_->put(batch_->copy(view_of(key)), batch_->copy(view_of(value)));
}

void AppliedTxns::batch_written() {
  if (!std::exchange(changed_, false)) return;
  assert(added_.empty() && "locks and decisions are stored in the batch of their entry");
  for (const TxnId& id : std::exchange(released_, {})) table_.erase_lock(id);
  observer_->machine_txns_changed();
}

}  // namespace grey::kv
