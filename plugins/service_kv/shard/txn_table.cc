#include "shard/txn_table.h"

#include <cassert>
#include <utility>

namespace grey::kv {
namespace {

// Deletes itself.
class TableLoader final : private ScanDone {
 public:
  TableLoader(SubmitScan submit, TxnTableLoaded done)
      : submit_(std::move(submit)), done_(std::move(done)) {}

  void scan() {
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(start_);
    request.end = view_of(end_);
    request.max_items = 4096;
    request.max_bytes = 4 << 20;
    submit_(&request, this);
  }

 private:
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    for (uint32_t i = 0; i < count && status.ok(); ++i) status = take(items[i]);
    if (status.ok() && more) {
      start_ = string_of(items[count - 1].key) + '\0';
      return scan();
    }
    for (auto& [id, record] : lock_records_) {
      if (status.ok()) status = table_.add_lock(id, std::move(record));
    }
    const std::unique_ptr<TableLoader> self(this);
    done_(status, std::move(table_));
  }

  Status take(const ScanItem& item) {
    WireReader key(item.key);
    key.number<uint8_t>();
    const auto kind = static_cast<TxnRecord>(key.number<uint8_t>());
    if (kind == TxnRecord::floor) {
      return decode_floor(item.value, &table_.floors[key.number<uint32_t>()]);
    }
    if (kind == TxnRecord::tracking) {
      return decode_revision_record(item.value, &table_.tracked_since);
    }
    if (kind == TxnRecord::revision_offset) {
      return decode_revision_record(item.value, &table_.revision_offset);
    }
    if (kind == TxnRecord::intact_since) {
      return decode_revision_record(item.value, &table_.intact_since);
    }
    if (kind == TxnRecord::split) return decode_split_state(item.value, &table_.split);
    const TxnId id = read_txn_id(&key);
    if (kind == TxnRecord::decision) return decode_decision(item.value, &table_.decisions[id]);
    lock_records_[id].append(text_of(item.value));
    return ok_status();
  }

  const SubmitScan submit_;
  const TxnTableLoaded done_;
  std::string start_ = txn_record_prefix(TxnRecord::lock);
  const std::string end_ = txn_record_prefix(TxnRecord::end);
  std::map<TxnId, std::string> lock_records_;
  TxnTable table_;
};

}  // namespace

Status TxnTable::add_lock(const TxnId& id, std::string record) {
  auto lock = std::make_unique<Lock>();
  lock->id = id;
  lock->record = std::move(record);
  const Status status = decode_lock(lock.get());
  if (!status.ok()) return status;
  keys.add(lock.get());
  locks.emplace(id, std::move(lock));
  return status;
}

void TxnTable::erase_lock(const TxnId& id) {
  const auto found = locks.find(id);
  assert(found != locks.end());
  keys.remove(found->second.get());
  locks.erase(found);
}

const Lock* TxnTable::open_lock(const TxnId& id) const {
  const auto found = locks.find(id);
  return found == locks.end() || found->second->released ? nullptr : found->second.get();
}

Floor TxnTable::floor_of(uint32_t node) const {
  const auto found = floors.find(node);
  return found == floors.end() ? Floor{} : found->second;
}

void load_txn_table(SubmitScan submit, TxnTableLoaded done) {
  (new TableLoader(std::move(submit), std::move(done)))->scan();
}

}  // namespace grey::kv
