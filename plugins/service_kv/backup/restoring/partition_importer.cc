#include "backup/restoring/partition_importer.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "backup/restoring/restored_storage.h"
#include "grey/glue/bytes.h"
#include "grey/glue/memory_share.h"
#include "grey/glue/wait.h"

namespace grey::kv {
namespace {

constexpr uint64_t kImportPageBytes = 512 << 10;
constexpr uint32_t kExpiryPageItems = 16384;
constexpr uint64_t kImportRetryNs = 20'000'000;
constexpr int kImportAttempts = 500;

// Repeats a call while the engine is busy. An engine without space for a commit says that too, and
// its first refusal has the cause.
Status wait_unless_busy(Loop* loop, const std::function<void(Completion*)>& begin) {
  const Status first = wait_on(loop, begin);
  Status status = first;
  for (int attempt = 1; status.code == StatusCode::busy && attempt < kImportAttempts; ++attempt) {
    Completion* paused = nullptr;
    FunctionTask wake([&paused] { paused->complete(ok_status()); });
    Ref<Timer> timer;
    (void)wait_on(loop, [&](Completion* done) {
      paused = done;
      timer = Ref<Timer>::adopt(loop->make_timer(&wake));
      timer->arm(loop->now_ns() + kImportRetryNs);
    });
    status = wait_on(loop, [&](Completion* done) {
      timer = {};
      begin(done);
    });
  }
  return status.code == StatusCode::busy ? first : status;
}

// The keys of one page that expire, with the heads of their records.
struct ExpiryPage final : ScanDone {
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    has_more = status.ok() && more && count != 0;
    if (has_more) next_key = string_of(items[count - 1].key) + '\0';
    for (uint32_t i = 0; i < count && status.ok(); ++i) {
      ValueRecord record;
      status = decode_value_record(items[i].value, &record);
      record.value = {nullptr, 0};
      if (record.expires_ms != 0 || record.lease != kNoLease) {
        keys.emplace_back(text_of(items[i].key).substr(1), record);
      }
    }
    done->complete(status);
  }

  Completion* done = nullptr;
  std::vector<std::pair<std::string, ValueRecord>> keys;
  std::string next_key;
  bool has_more = false;
};

}  // namespace

// An engine may buffer several MiB for each import, and keep a file open.
PartitionImporter::PartitionImporter(Host* host, Storage* storage, uint64_t index, uint64_t term)
    : loop_(host->loop(0)),
      storage_(storage),
      index_(index),
      term_(term),
      max_imports_(static_cast<uint32_t>(memory_share(host->config(), {16 << 20, 8, 128}))),
      filler_(host, storage, index, term) {}

Status PartitionImporter::open(uint32_t partition) {
  PartitionState state{};
  state.struct_size = sizeof(state);
  unused_.insert(partition);
  return storage_->open_partition(partition, &state);
}

Status PartitionImporter::begin_import(uint32_t partition) {
  if (imports_.size() == max_imports_) return filler_.open(partition);
  StorageImport* import = nullptr;
  const Status status = wait_unless_busy(loop_, [&](Completion* done) {
    done->complete(
        storage_->begin_import(partition, index_, term_, view_of(kRestoreLabel), &import));
  });
  if (status.ok()) imports_[partition].target = Ref<StorageImport>::adopt(import);
  return status;
}

Status PartitionImporter::add(uint32_t partition, const backup::Item& item) {
  if (unused_.erase(partition) != 0) {
    if (const Status status = begin_import(partition); !status.ok()) return status;
  }
  const auto found = imports_.find(partition);
  if (found == imports_.end() || text_of(item.key) <= found->second.last_key) {
    const Status status = end_import(partition);
    return status.ok() ? filler_.add(partition, item, index_) : status;
  }
  Import& import = found->second;
  const ValueRecord record = restored_record(item, index_);
  const uint64_t key_size = 1 + item.key.size;
  uint8_t* key = import.arena.take(key_size + record.encoded_bytes());
  key[0] = kDataPrefix;
  uint8_t* value = std::copy_n(item.key.data, item.key.size, key + 1);
  encode_value_record(record, value);
  import.items.push_back({{key, key_size}, { value, record.encoded_bytes() }});
  import.last_key = text_of(item.key);
  import.has_expiries = import.has_expiries || item.ttl_ms != 0;
  return import.arena.used() < kImportPageBytes ? ok_status() : write(&import);
}

Status PartitionImporter::write(Import* import) {
  if (import->items.empty()) return ok_status();
  const auto count = static_cast<uint32_t>(import->items.size());
  const Status status = wait_unless_busy(loop_, [&](Completion* done) {
    import->target->submit_add(loop_, import->items.data(), count, view_of(""), done);
  });
  import->items.clear();
  import->arena.clear(kImportPageBytes);
  return status;
}

Status PartitionImporter::end_import(uint32_t partition) {
  auto entry = imports_.extract(partition);
  if (!entry) return ok_status();
  Import& import = entry.mapped();
  Status status = write(&import);
  if (status.ok()) {
    status = wait_unless_busy(loop_,
                              [&](Completion* done) { import.target->submit_commit(loop_, done); });
  }
  if (status.ok()) status = filler_.open(partition);
  return status.ok() && import.has_expiries ? index_expiries(partition) : status;
}

// These records sort before the keys, and could not all be held until the import has ended.
Status PartitionImporter::index_expiries(uint32_t partition) {
  std::string start = string_of({&kDataPrefix, 1});
  while (true) {
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.partition = partition;
    request.start = view_of(start);
    request.max_items = kExpiryPageItems;
    request.max_bytes = kImportPageBytes;
    request.value_head = kMaxValueHeaderBytes;
    ExpiryPage page;
    Status status = wait_unless_busy(loop_, [&](Completion* done) {
      page.done = done;
      storage_->submit_scan(loop_, &request, &page);
    });
    for (const auto& [key, record] : page.keys) {
      if (status.ok()) status = filler_.add_expiry(partition, view_of(key), record);
    }
    if (!status.ok() || !page.has_more) return status;
    start = page.next_key;
  }
}

Status PartitionImporter::end_imports() {
  Status status = ok_status();
  while (status.ok() && !imports_.empty()) status = end_import(imports_.begin()->first);
  return status;
}

Status PartitionImporter::finish() {
  Status status = end_imports();
  for (const uint32_t partition : std::exchange(unused_, {})) {
    if (status.ok()) status = filler_.open(partition);
  }
  return status.ok() ? filler_.finish() : status;
}

}  // namespace grey::kv
