#include "split/fork/child_import.h"

#include <algorithm>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"
#include "shard/split_command.h"
#include "shard/txn_records.h"

namespace grey::kv {

std::map<std::string, std::string> own_records_of_fork(const Handover& parent) {
  const Intake intake{parent.attempt, forked_split_cursor(), parent.bytes / 2};
  return {{txn_record_prefix(TxnRecord::marker), "\1"},
          {txn_record_prefix(TxnRecord::split), encode_split_state({.intake = intake})}};
}

ChildImport::ChildImport(Loop* loop, Ref<StorageImport> import, SlotRange slots,
                         const Handover& parent)
    : loop_(loop),
      import_(std::move(import)),
      slots_(slots),
      resumed_after_(string_of(import_->progress())),
      own_records_(own_records_of_fork(parent)) {}

void ChildImport::offer(const ScanItem& item, const InheritedRecord& record) {
  if (!record.is_forked() || !record.belongs_to(slots_)) return;
  take_own_records(&item.key);
  take(item.key, item.value);
}

void ChildImport::take_own_records(const ByteView* key) {
  while (!own_records_.empty() && (!key || own_records_.begin()->first < text_of(*key))) {
    const auto record = own_records_.extract(own_records_.begin());
    take(view_of(record.key()), view_of(record.mapped()));
  }
}

void ChildImport::take(ByteView key, ByteView value) {
  if (text_of(key) <= resumed_after_) return;
  uint8_t* key_copy = arena_.take(key.size + value.size);
  uint8_t* value_copy = std::copy_n(key.data, key.size, key_copy);
  std::copy_n(value.data, value.size, value_copy);
  items_.push_back({{key_copy, key.size}, {value_copy, value.size}});
}

Async<Status> ChildImport::write() {
  if (items_.empty()) co_return ok_status();
  Awaited<Status> added;
  import_->submit_add(loop_, items_.data(), static_cast<uint32_t>(items_.size()), items_.back().key,
                      completion(added.callback()));
  const Status status = co_await added;
  if (status.ok()) {
    items_.clear();
    arena_.clear(arena_.used());
  }
  co_return status;
}

Async<Status> ChildImport::commit() {
  Awaited<Status> committed;
  import_->submit_commit(loop_, completion(committed.callback()));
  co_return co_await committed;
}

}  // namespace grey::kv
