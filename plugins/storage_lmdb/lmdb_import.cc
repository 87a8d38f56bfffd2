#include "lmdb_import.h"

#include <utility>

#include "lmdb_tree.h"

namespace grey::lmdb {
namespace {

// Each transaction waits for two syncs; flushes wait for it.
constexpr uint64_t kStoredAtOnce = 8 << 20;

int put_items(WriteTxn& txn, uint32_t space, const std::vector<Change>& items) {
  int code = 0;
  for (const Change& item : items) {
    if (code == 0) code = tree_put(txn, space, item.key(), item.value(), true);
  }
  return code;
}

int put_record(WriteTxn& txn, uint32_t partition, const ImportRecord& record) {
  const std::string bytes = encode(record);
  return txn.put(record_key(RecordTag::import, partition), view_of(bytes));
}

Status not_switched(Status reason) {
  return make_status(StatusCode::busy, reason.text);
}

Status ended() {
  return make_status(StatusCode::failed, "the import was superseded");
}

}  // namespace

LmdbImport::LmdbImport(LmdbEngine* engine, Workers* workers, uint32_t partition,
                       ImportRecord record, uint64_t ticket)
    : engine_(engine),
      workers_(workers),
      partition_(partition),
      ticket_(ticket),
      record_(std::move(record)) {}

void LmdbImport::submit_add(Loop* loop, const ScanItem* items, uint32_t count, ByteView progress,
                            Completion* done) noexcept {
  run_on_worker(workers_, loop, done,
                [self = Ref<LmdbImport>::share(this), items, count, progress] {
                  return self->add(items, count, progress);
                });
}

void LmdbImport::submit_commit(Loop* loop, Completion* done) noexcept {
  run_on_worker(workers_, loop, done,
                [self = Ref<LmdbImport>::share(this)] { return self->commit(); });
}

// What has gathered goes first: so a refusal leaves nothing of this add behind.
Status LmdbImport::add(const ScanItem* items, uint32_t count, ByteView progress) {
  if (!fits(kLimits, items, count)) return too_large();
  if (bytes_ >= kStoredAtOnce) {
    if (const Status status = store(); !status.ok()) return status;
  }
  for (uint32_t i = 0; i < count; ++i) {
    items_.emplace_back(text_of(items[i].key), items[i].value, false);
    bytes_ += items_.back().bytes();
  }
  record_.progress = string_of(progress);
  return ok_status();
}

Status LmdbImport::store() {
  const Status status = engine_->add_to_import(partition_, ticket_, record_, items_);
  if (!status.ok()) return status;
  items_.clear();
  bytes_ = 0;
  return status;
}

// `busy` says that nothing was done, so whatever ends before the switch says so.
Status LmdbImport::commit() {
  Status status = items_.empty() ? ok_status() : store();
  if (!status.ok()) return status.code == StatusCode::failed ? status : not_switched(status);
  status = engine_->commit_import(partition_, ticket_, record_);
  return status.code == StatusCode::no_space ? not_switched(status) : status;
}

Status LmdbEngine::begin_import(uint32_t number, ImportRecord* record, uint64_t* ticket) {
  const PartitionRef partition = find(number);
  if (!partition) return make_status(StatusCode::not_found, "no such partition");
  const std::lock_guard lock(partition->mutex);
  const auto& there = partition->unfinished;
  if (there && !partition->overtaken && !is_marked_corrupt(there->space) &&
      there->applied_index == record->applied_index &&
      there->applied_term == record->applied_term && there->label == record->label) {
    *record = *there;
  } else {
    record->space = next_space_++;
    partition->imported_bytes = 0;
  }
  *ticket = partition->import_ticket = next_ticket_++;
  partition->import_index = record->applied_index;
  return ok_status();
}

Status LmdbEngine::add_to_import(uint32_t number, uint64_t ticket, const ImportRecord& record,
                                 const std::vector<Change>& items) {
  const std::lock_guard changing(changing_);
  const PartitionRef partition = find(number);
  if (!partition || !holds_ticket(*partition, ticket)) return ended();
  uint64_t bytes = 0;
  for (const Change& item : items) bytes += item.bytes();
  // Flushes must go on, but a small import may be what frees a full disk.
  const uint64_t headroom = std::min(2 * options_.write_buffer, partition->imported_bytes + bytes);
  if (!file_.has_room(bytes + headroom)) {
    return make_status(StatusCode::no_space, "not enough disk space for an import");
  }
  const auto work = [&](WriteTxn& txn) {
    if (is_marked_corrupt(record.space)) return kLostKeys;
    const int code = put_items(txn, record.space, items);
    return code != 0 ? code : put_record(txn, number, record);
  };
  bool blocked = false;
  const Status status = commit(work, &blocked);
  const std::lock_guard lock(partition->mutex);
  // Resuming this import would meet the same page again.
  if (blocked && partition->unfinished) mark_corrupt(partition->unfinished->space);
  if (!status.ok()) return status;
  partition->imported_bytes += bytes;
  if (partition->unfinished && partition->unfinished->space != record.space) {
    add_garbage(partition->unfinished->space);
  }
  partition->unfinished = record;
  // A write may have come past it meanwhile.
  partition->overtaken = partition->import_ticket != ticket;
  return status;
}

Status LmdbEngine::commit_import(uint32_t number, uint64_t ticket, const ImportRecord& record) {
  // The switch deletes the old data. Flushes continue during the check.
  const Status verified = verify_import(number, record.space);
  const std::lock_guard changing(changing_);
  const PartitionRef partition = find(number);
  if (!partition || !holds_ticket(*partition, ticket)) return ended();
  if (!verified.ok()) return not_switched(verified);
  PositionRecord next;
  {
    const std::lock_guard lock(partition->mutex);
    next = {partition->position.generation + 1, record.space, record.applied_index,
            record.applied_term, record.label};
  }
  bool incomplete = false;
  const Status status = commit([&](WriteTxn& txn) {
    incomplete = is_marked_corrupt(record.space);
    if (incomplete) return kLostKeys;
    const std::string bytes = encode(next);
    const int code = txn.put(record_key(RecordTag::position, number), view_of(bytes));
    return code != 0 ? code : erase_record(txn, RecordTag::import, number);
  });
  if (!status.ok()) return incomplete ? not_switched(status) : status;
  const std::lock_guard lock(partition->mutex);
  // Of an import without any items there is no trace in the file, but of one before it.
  if (partition->unfinished && partition->unfinished->space != next.space) {
    add_garbage(partition->unfinished->space);
  }
  add_garbage(partition->position.space);
  forget_tables(*partition);
  partition->exists = true;
  partition->position = next;
  partition->stored_position = next;
  partition->durable_index = next.applied_index;
  partition->unfinished.reset();
  partition->overtaken = false;
  partition->import_ticket = 0;
  return status;
}

bool LmdbEngine::holds_ticket(Partition& partition, uint64_t ticket) {
  const std::lock_guard lock(partition.mutex);
  return partition.import_ticket == ticket;
}

// `sign` is 1 to add the partition's tables to the totals, or -1 to subtract them.
void LmdbEngine::count_tables(const Partition& partition, int sign) {
  const auto count = [&, factor = static_cast<uint64_t>(sign)](const MemTable& table) {
    count_buffered(partition, factor * table.bytes(), factor * table.size());
  };
  for (const ClosedTable& closed : partition.closed) count(*closed.table);
  if (partition.open) count(*partition.open);
}

void LmdbEngine::forget_tables(Partition& partition) {
  count_tables(partition, -1);
  partition.suspended = false;
  partition.due_tables = 0;
  partition.closed.clear();
  partition.open.reset();
}

Status LmdbEngine::drop(uint32_t number) {
  PartitionState ignored{};
  if (const Status opened = open_partition(number, &ignored); !opened.ok()) return opened;
  const std::lock_guard changing(changing_);
  const PartitionRef partition = find(number);
  if (!partition) return ok_status();
  const Status status = commit([&](WriteTxn& txn) {
    const int code = erase_record(txn, RecordTag::position, number);
    return code != 0 ? code : erase_record(txn, RecordTag::import, number);
  });
  if (!status.ok()) return status;
  {
    const std::unique_lock lock(partitions_mutex_);
    partitions_.erase(number);
  }
  const std::lock_guard lock(partition->mutex);
  add_garbage(partition->position.space);
  if (partition->unfinished) add_garbage(partition->unfinished->space);
  forget_tables(*partition);
  partition->import_ticket = 0;
  return status;
}

}  // namespace grey::lmdb
