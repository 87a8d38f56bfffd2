#include "backup/restoring/restored_storage.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "grey/consensus.h"
#include "grey/glue/bytes.h"
#include "shard/arena.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

bool is_user_key(ByteView key) {
  return key.size != 0 && key.data[0] == kDataPrefix;
}

// `record` may be only the head of one. The result is `record`, or a copy in `arena`.
ByteView with_real_revision(ByteView record, uint64_t revision, Arena* arena) {
  if (stored_revision(record) != kProvisionalRevision) return record;
  uint8_t* copy = arena->take(record.size);
  std::copy_n(record.data, record.size, copy);
  set_stored_revision(revision, copy);
  return {copy, record.size};
}

struct RestoredSink final : ValueSink {
  RestoredSink(ValueSink* its_target, uint64_t its_revision)
      : target(its_target), revision(its_revision) {}
  void value(ByteView record) noexcept override {
    Arena arena;
    target->value(with_real_revision(record, revision, &arena));
  }

  ValueSink* const target;
  const uint64_t revision;
};

// Owns itself until the engine has responded.
class RestoredGet final : public ValueDone {
 public:
  RestoredGet(ValueDone* target, uint64_t revision) : target_(target), revision_(revision) {}
  void got(Status status, ByteView record) noexcept override {
    const std::unique_ptr<RestoredGet> self(this);
    Arena arena;
    target_->got(status, status.ok() ? with_real_revision(record, revision_, &arena) : record);
  }

 private:
  ValueDone* const target_;
  const uint64_t revision_;
};

// Likewise.
class RestoredScan final : public ScanDone {
 public:
  RestoredScan(ScanDone* target, uint64_t revision) : target_(target), revision_(revision) {}
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    const std::unique_ptr<RestoredScan> self(this);
    if (!status.ok()) return target_->page(status, items, count, more);
    Arena arena;
    std::vector<ScanItem> changed;
    changed.reserve(count);
    for (ScanItem item : std::span(items, count)) {
      if (is_user_key(item.key)) item.value = with_real_revision(item.value, revision_, &arena);
      changed.push_back(item);
    }
    target_->page(status, changed.data(), count, more);
  }

 private:
  ScanDone* const target_;
  const uint64_t revision_;
};

class RestoredView final : public Implements<StorageView> {
 public:
  RestoredView(Ref<StorageView> view, uint64_t revision)
      : view_(std::move(view)), revision_(revision) {}

  void position(uint64_t* applied_index, uint64_t* applied_term) noexcept override {
    view_->position(applied_index, applied_term);
  }
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
    // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
    view_->submit_scan(loop, request, new RestoredScan(done, revision_));
  }

 private:
  const Ref<StorageView> view_;
  const uint64_t revision_;
};

}  // namespace

uint64_t RestoredStorage::revision_for(uint32_t partition) const {
  return partition == kControlGroup ? 0 : first_revision_.load(std::memory_order_relaxed);
}

bool RestoredStorage::lacks_first_revision(const GenesisRecord& record, uint32_t own_number) {
  if (record.admission.number == 0 || record.admission.number == own_number) return false;
  for (uint32_t partition = 1; partition <= record.settings.shards; ++partition) {
    PartitionState state{};
    state.struct_size = sizeof(state);
    if (!engine_->open_partition(partition, &state).ok()) continue;
    if (text_of(engine_->import_label(partition)) == kRestoreLabel) return true;
  }
  return false;
}

// Consensus expects only its own labels.
ByteView RestoredStorage::import_label(uint32_t partition) noexcept {
  const ByteView label = engine_->import_label(partition);
  return text_of(label) == kRestoreLabel ? ByteView{nullptr, 0} : label;
}

Object* RestoredStorage::query(const char* interface_id) noexcept {
  Object* own = Implements::query(interface_id);
  return own ? own : engine_->query(interface_id);
}

Status RestoredStorage::try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept {
  RestoredSink restored(sink, revision_for(partition));
  const bool may_be_restored = restored.revision != 0 && is_user_key(key);
  return engine_->try_get(partition, key, may_be_restored ? &restored : sink);
}

void RestoredStorage::submit_get(Loop* loop, uint32_t partition, ByteView key,
                                 ValueDone* done) noexcept {
  const uint64_t revision = revision_for(partition);
  // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
  if (revision != 0 && is_user_key(key)) done = new RestoredGet(done, revision);
  engine_->submit_get(loop, partition, key, done);
}

void RestoredStorage::submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept {
  const uint64_t revision = revision_for(request->partition);
  // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
  if (revision != 0 && request->keys_only == 0) done = new RestoredScan(done, revision);
  engine_->submit_scan(loop, request, done);
}

Status RestoredStorage::open_view(uint32_t partition, StorageView** out) noexcept {
  const Status status = engine_->open_view(partition, out);
  const uint64_t revision = revision_for(partition);
  if (status.ok() && revision != 0) {
    *out = make_ref<RestoredView>(Ref<StorageView>::adopt(*out), revision).detach();
  }
  return status;
}

}  // namespace grey::kv
