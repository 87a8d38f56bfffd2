// How the engine verifies a partition, and how it continues when its file is corrupt.
#include "lmdb_engine.h"

namespace grey::lmdb {
namespace {

// Per read transaction, which keeps freed pages from being reused.
constexpr uint64_t kVerifiedBytesAtOnce = 16 << 20;

int verify_region(LmdbFile* file, const std::string& prefix, bool* has_links) {
  for (std::string from = prefix;;) {
    const ReadNow now(file);
    if (now.code() != 0) return now.code();
    PageCursor cursor(now.state(), space_of(prefix));
    int code = cursor.seek(from);
    for (uint64_t bytes = 0; code == 0 && bytes < kVerifiedBytesAtOnce; code = cursor.step(true)) {
      if (!cursor.key().starts_with(prefix)) return 0;
      ByteView value{nullptr, 0};
      if (!cursor.check_path() || cursor.value(UINT64_MAX, &value) != 0) return MDB_CORRUPTED;
      if (is_top_link(cursor.key())) *has_links = true;
      bytes += cursor.key().size() + value.size;
    }
    if (code != 0) return code == MDB_NOTFOUND ? 0 : code;
    from = cursor.key();
  }
}

int verify_records(WriteTxn& txn) {
  const std::string prefix = region_prefix(kRecordSpace, false);
  int code = txn.seek(prefix);
  while (code == 0 && txn.key().starts_with(prefix)) {
    ByteView ignored{nullptr, 0};
    code = txn.value(UINT64_MAX, &ignored);
    if (code == 0) code = txn.step(true);
  }
  return code == MDB_NOTFOUND ? 0 : code;
}

uint32_t current_space(Partition& partition) {
  const std::lock_guard lock(partition.mutex);
  return partition.position.space;
}

}  // namespace

Status LmdbEngine::commit(const LmdbFile::Work& work) {
  int code = 0;
  Status status = file_.write([&](WriteTxn& txn) { return code = work(txn); });
  if (status.code != StatusCode::corruption || code == kLostKeys) return status;
  std::set<uint32_t> incomplete;
  status = file_.rewrite(plan_salvage(), &incomplete);
  for (const uint32_t space : incomplete) mark_corrupt(space);
  return status.ok() ? file_.write(work) : status;
}

SalvagePlan LmdbEngine::plan_salvage() {
  SalvagePlan plan;
  plan.records[record_key(RecordTag::format, 0)] = std::string(1, kFormatVersion);
  const std::shared_lock all(partitions_mutex_);
  for (const auto* partitions : {&partitions_, &stored_}) {
    for (const auto& [number, partition] : *partitions) {
      const std::lock_guard lock(partition->mutex);
      if (const auto& position = partition->stored_position) {
        plan.records[record_key(RecordTag::position, number)] = encode(*position);
        plan.spaces.insert(position->space);
      }
      if (const auto& unfinished = partition->unfinished) {
        plan.records[record_key(RecordTag::import, number)] = encode(*unfinished);
        plan.spaces.insert(unfinished->space);
      }
    }
  }
  return plan;
}

// The tables stay readable, and the consensus log keeps their entries, because the durable index
// no longer advances. They stop counting, or they would hold up the other partitions' writes.
void LmdbEngine::suspend_writes(Partition& partition) {
  const std::lock_guard lock(partition.mutex);
  mark_corrupt(partition.position.space);
  uncount_tables(partition);
  partition.unwritable = true;
}

void LmdbEngine::mark_corrupt(uint32_t space) {
  const std::lock_guard lock(flush_mutex_);
  corrupt_spaces_.insert(space);
}

bool LmdbEngine::is_marked_corrupt(uint32_t space) {
  const std::lock_guard lock(flush_mutex_);
  return corrupt_spaces_.contains(space);
}

bool LmdbEngine::is_corrupt(uint32_t number) {
  const PartitionRef partition = find(number);
  return partition && is_marked_corrupt(current_space(*partition));
}

Status LmdbEngine::verify_partition(uint32_t number) {
  const PartitionRef partition = find(number);
  if (!partition) return make_status(StatusCode::not_found, "no such partition");
  if (!options_.read_only) {
    // Checks what all partitions share: meta pages, free list and records.
    const std::lock_guard changing(changing_);
    if (const Status shared = commit(verify_records); !shared.ok()) return shared;
  }
  const uint32_t space = current_space(*partition);
  bool has_links = false;
  int code = verify_region(&file_, region_prefix(space, true), &has_links);
  if (code == 0 && has_links) code = verify_region(&file_, region_prefix(space, false), &has_links);
  const Status status = to_status(code);
  const std::lock_guard lock(partition->mutex);
  if (partition->position.space != space) {
    return make_status(StatusCode::busy, "the partition was replaced during the check");
  }
  if (status.code == StatusCode::corruption) {
    mark_corrupt(space);
    log_line(host_, LogLevel::error, file_.path(), " is corrupt in partition ", number);
  }
  return status;
}

}  // namespace grey::lmdb
