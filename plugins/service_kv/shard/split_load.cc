#include "shard/split_load.h"

#include <algorithm>
#include <cassert>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/mark.h"
#include "grey/glue/status.h"
#include "shard/inheritance.h"
#include "shard/journal_records.h"
#include "shard/lease_edits.h"
#include "shard/value_record.h"

namespace grey::kv {

namespace {

// An inherited reference asks its home as soon as the child serves.
constexpr ShardTime kDueAtOnce = 1;

void erase_between(ApplyBatch* batch, const std::string& from, const std::string& to) {
  batch->erase_range(batch->copy(view_of(from)), batch->copy(view_of(to)));
}

// Applies writes of the parent to a child. Lease timers and counts are derived from the leases.
class InheritedWrites {
 public:
  InheritedWrites(const ApplyContext& context, const SplitCommand& load)
      : batch_(context.batch), load_(load), leases_(context.batch, context.keys) {}

  // Changes nothing unless it returns ok.
  Status apply(std::span<const WriteOp> writes) {
    std::vector<InheritedRecord> records;
    records.reserve(writes.size());
    for (const WriteOp& write : writes) {
      records.push_back(classify_record(write.key));
      if (edits_lease(write, records.back())) leases_.add(records.back().lease);
    }
    Status status = leases_.load();
    for (size_t i = 0; i < writes.size() && status.ok(); ++i) {
      if (edits_lease(writes[i], records[i])) status = edit_lease(writes[i], records[i]);
    }
    if (!status.ok()) return status;
    for (size_t i = 0; i < writes.size(); ++i) {
      if (records[i].rule != Inheritance::lease && records[i].belongs_to(load_.slots))
        add(writes[i]);
    }
    leases_.save();
    return status;
  }

 private:
  // A child that is not a lease's home has a reference only if it has had one of its keys.
  bool edits_lease(const WriteOp& write, const InheritedRecord& record) const {
    const bool is_own = record.belongs_to(load_.slots);
    if (record.rule == Inheritance::lease) return is_own || write.kind == WriteKind::erase;
    return record.rule == Inheritance::attachment && is_own && write.kind == WriteKind::put &&
           !load_.slots.contains(lease_slot(record.lease) % kSlots);
  }

  Status edit_lease(const WriteOp& write, const InheritedRecord& record) {
    std::optional<LeaseRecord>& lease = leases_.at(record.lease);
    if (record.rule == Inheritance::attachment) {
      if (!lease) lease = {false, LeaseState::live, kDueAtOnce, 0, {}, {}};
    } else if (write.kind == WriteKind::erase) {
      lease.reset();
    } else {
      if (const Status status = decode_lease(write.value, &lease.emplace()); !status.ok())
        return status;
      // A listed group stands for its descendants, so a revoke reaches the sibling.
      lease->groups.push_back(load_.parent);
    }
    return ok_status();
  }

  void add(const WriteOp& write) {
    const ByteView key = batch_->copy(write.key);
    if (write.kind == WriteKind::erase) return batch_->erase(key);
    const ByteView value = write.value.size != 0 ? batch_->copy(write.value) : ByteView{nullptr, 0};
    write.kind == WriteKind::put ? batch_->put(key, value) : batch_->erase_range(key, value);
  }

  ApplyBatch* const batch_;
  const SplitCommand& load_;
  LeaseEdits leases_;
};

// Replayed pieces are also stored, because a backup chain may not have read them yet.
Status load_records(const ApplyContext& context, const SplitCommand& load) {
  std::vector<WriteOp> writes;
  writes.reserve(load.records.size());
  std::string journal;
  for (const ScanItem& record : load.records) {
    writes.push_back({WriteKind::put, 0, record.key, record.value});
    if (load.from.front() == kReplayStage) journal.append(text_of(record.value));
  }
  if (!decode_journal_writes(view_of(journal), &writes)) {
    return make_status(StatusCode::corruption, "malformed journal record in a split command");
  }
  return InheritedWrites(context, load).apply(writes);
}

// Keeps the clock and the transaction table, which are in memory too.
void erase_earlier_attempt(ApplyBatch* batch) {
  GREY_MARK("split: a child starts again");
  erase_between(batch, session_table_key(), clock_key());
  erase_between(batch, timer_bound(0), txn_record_prefix(TxnRecord::marker));
  erase_between(batch, txn_record_prefix(TxnRecord::last_erase), {static_cast<char>(kDataEnd)});
}

uint64_t raise_revision(const ApplyContext& context, uint64_t lowest) {
  const uint64_t revision = std::max(context.revision(), lowest);
  context.txns->set_revision_offset(revision -
                                    revision_at(context.entry->term, context.entry->index));
  return revision;
}

// The child's revisions continue the parent's, so ETags, watch positions and the points of backup
// chains stay comparable.
void take_over(const ApplyContext& context, const SplitCommand& load, InheritedTables tables) {
  const uint64_t revision = raise_revision(context, load.seal_revision);
  if (tables.tracked_since != 0) context.txns->track_erases(tables.tracked_since);
  context.txns->note_loss(tables.intact_since);
  context.sessions->adopt(tables.sessions);
  context.history->adopt(std::move(tables.history), revision);
  context.journal->adopt(std::move(tables.journal), revision);
}

Status continue_intake(const ApplyContext& context, const SplitCommand& load, Intake* intake) {
  assert(!intake->complete && "a child that may have served loads nothing");
  assert(load.attempt == intake->attempt && "a child holds the data of one attempt");
  InheritedTables tables;
  const bool is_last = load.seal_revision != 0;
  Status status = is_last ? decode_inherited_tables(view_of(load.tables), &tables) : ok_status();
  if (status.ok()) status = load_records(context, load);
  if (!status.ok()) return status;
  context.clock->adopt(load.time);
  intake->cursor = load.to;
  for (const ScanItem& record : load.records) {
    if (is_before_replay(load.from)) intake->bytes += record.key.size + record.value.size;
  }
  if (!is_last) return status;
  take_over(context, load, std::move(tables));
  *intake = {intake->attempt, "", intake->bytes, true, load.seal_revision};
  return status;
}

// The records of these kinds are unusable without their tables.
void open_incomplete(const ApplyContext& context, Intake* intake) {
  GREY_MARK("split: a child opens without its parent");
  if (intake->attempt != 0) {
    erase_between(context.batch, session_table_key(), clock_key());
    erase_between(context.batch, history_table_key(), history_end_key());
    erase_between(context.batch, journal_table_key(), journal_end_key());
  }
  *intake = {.complete = true};
}

}  // namespace

Buffer encode_intake(const Intake& intake) {
  std::string bytes;
  WireWriter writer(&bytes);
  write_intake(intake, &writer);
  return Buffer::copy_of(bytes);
}

Status apply_split_load(const ApplyContext& context, const SplitCommand& command) {
  SplitState state = context.txns->table().split;
  Intake& intake = state.intake;
  if (intake.complete) {
    GREY_MARK("split: a load meets a complete child");
  } else if (command.verb == SplitVerb::open) {
    context.txns->note_loss(raise_revision(context, command.attempt));
    open_incomplete(context, &intake);
  } else if (command.attempt > intake.attempt) {
    if (intake.attempt != 0) erase_earlier_attempt(context.batch);
    intake = {command.attempt, first_split_cursor()};
  } else if (!command.from.empty() && command.attempt == intake.attempt &&
             command.from == intake.cursor) {
    if (const Status status = continue_intake(context, command, &intake); !status.ok())
      return status;
  }
  if (context.entry->proposal) context.outcome->value = encode_intake(intake);
  if (state != context.txns->table().split) context.txns->set_split(std::move(state));
  return ok_status();
}

}  // namespace grey::kv
