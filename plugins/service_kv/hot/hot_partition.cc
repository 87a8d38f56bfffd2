#include "hot/hot_partition.h"

#include <algorithm>
#include <string>

#include "backup/overlay_view.h"
#include "grey/glue/engine.h"
#include "grey/glue/mark.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

// These two bound the time of one write-back.
constexpr uint64_t kMaxHeldRecords = 512;
constexpr uint64_t kMaxHeldBytes = 1 << 20;
constexpr uint64_t kMaxHeldBytesPerLoop = 8 << 20;
constexpr Status kPartitionBusy = make_status(StatusCode::busy, "the partition is being written");

bool is_write_fault(Status status) {
  return !status.ok() && status.code != StatusCode::busy && status.code != StatusCode::no_space;
}

bool is_metadata_bound(ByteView key) {
  return key.size == 0 || key.data[0] == kMetadataPrefix;
}

class CachingSink final : public ValueSink {
 public:
  CachingSink(RecordCache* cache, uint64_t tag, ByteView key, ValueSink* next)
      : cache_(cache), tag_(tag), key_(key), next_(next) {}

  void value(ByteView value) noexcept override {
    cache_->insert(tag_, text_of(key_), text_of(value));
    next_->value(value);
  }

 private:
  RecordCache* const cache_;
  const uint64_t tag_;
  const ByteView key_;
  ValueSink* const next_;
};

}  // namespace

class HotPartition::Import final : public Implements<StorageImport> {
 public:
  Import(HotPartition* partition, StorageImport* import)
      : partition_(partition), import_(Ref<StorageImport>::adopt(import)) {}

  ByteView progress() noexcept override { return import_->progress(); }
  void submit_add(Loop* loop, const ScanItem* items, uint32_t count, ByteView progress,
                  Completion* done) noexcept override {
    import_->submit_add(loop, items, count, progress, done);
  }
  void submit_commit(Loop* /*loop*/, Completion* done) noexcept override {
    partition_->commit(import_.get(), done);
  }

 private:
  HotPartition* const partition_;
  const std::shared_ptr<bool> token_ = partition_->import_token_;
  const Ref<StorageImport> import_;
};

HotResources::HotResources(Loop* loop, Storage* storage, uint64_t bytes)
    : engine(storage),
      scope(loop),
      max_pending_bytes(std::min(bytes / 4, kMaxHeldBytesPerLoop)),
      cache(bytes - max_pending_bytes) {
  limits.struct_size = sizeof(limits);
  engine->limits(&limits);
}

HotPartition::HotPartition(HotResources* shared, uint32_t number)
    : shared_(shared), number_(number) {
  invalidate_cache();
}

// The index is read first, because a write-back may clear it meanwhile.
Status HotPartition::open_partition(PartitionState* state) const {
  const uint64_t index = pending_index_.load(std::memory_order_acquire);
  const Status status = shared_->engine->open_partition(number_, state);
  if (status.ok() && index != 0) {
    state->applied_index = index;
    state->applied_term = pending_term_.load(std::memory_order_relaxed);
  }
  return status;
}

bool HotPartition::can_hold(const WriteBatch& batch) const {
  if (loop()->now_ns() >= holds_until_ns_ || shared_->scope.stopping()) return false;
  if (pending_records() + batch.op_count > kMaxHeldRecords) return false;
  const std::optional<uint64_t> cost = PendingWrites::cost_of(batch);
  if (!cost || !fits(shared_->limits, batch)) return false;
  if (*cost + (pending_ ? pending_->bytes() : 0) > kMaxHeldBytes) return false;
  const uint64_t added = *cost + (pending_ ? 0 : PendingWrites::kEmptyBytes);
  return shared_->usage.pending_bytes.get() + added <= shared_->max_pending_bytes;
}

Status HotPartition::try_write(const WriteBatch& batch) {
  if (!content_status_.ok()) return content_status_;
  bool holds = can_hold(batch);
  if (!holds && pending_) {
    if (const Status earlier = write_back(); !earlier.ok()) return earlier;
    holds = can_hold(batch);
  }
  if (holds) {
    if (pending_) shared_->usage.pending_bytes.subtract(pending_->bytes());
    if (!pending_) pending_ = std::make_unique<PendingWrites>();
    pending_->add(batch);
    shared_->usage.pending_bytes.add(pending_->bytes());
    pending_term_.store(batch.applied_term, std::memory_order_relaxed);
    pending_index_.store(batch.applied_index, std::memory_order_release);
  } else if (const Status status = write_engine(batch); !status.ok()) {
    return status;
  }
  holds_until_ns_ = loop()->now_ns() + kWriteBackDelayNs;
  return ok_status();
}

void HotPartition::submit_write(const WriteBatch* batch, Completion* done) {
  if (const Status status = write_back(); !status.ok()) return refuse(done, status);
  shared_->engine->submit_write(loop(), batch, track_change(done));
}

Status HotPartition::write_engine(const WriteBatch& batch) {
  const Status status = shared_->engine->try_write(&batch);
  if (!status.ok()) {
    holds_until_ns_ = 0;
    if (is_write_fault(status)) invalidate_cache();
    return status;
  }
  RecordCache& cache = shared_->cache;
  for (const WriteOp& write : std::span(batch.ops, batch.op_count)) {
    if (write.kind == WriteKind::erase_range) {
      metadata_tag_ = cache.new_tag();
      if (!is_metadata_bound(write.value)) data_tag_ = cache.new_tag();
    } else {
      const HotValue value = write.kind == WriteKind::put ? text_of(write.value) : HotValue();
      cache.update(tag_of(write.key), text_of(write.key), value);
    }
  }
  shared_->usage.cache_bytes.set(cache.bytes());
  return status;
}

WriteBatch HotPartition::pending_batch(const std::vector<WriteOp>& operations) const {
  WriteBatch batch{};
  batch.struct_size = sizeof(batch);
  batch.partition = number_;
  batch.applied_index = pending_index_;
  batch.applied_term = pending_term_;
  batch.ops = operations.data();
  batch.op_count = static_cast<uint32_t>(operations.size());
  return batch;
}

Status HotPartition::write_back() {
  if (!pending_) return content_status_;
  const bool awaits_import = is_write_fault(write_back_status_) && import_token_.use_count() > 1;
  if (changes_in_flight_ == 0 && !awaits_import) {
    std::vector<WriteOp> operations = pending_->operations({}, {});
    std::erase_if(operations, [this](const WriteOp& write) {
      HotValue stored;
      return write.kind == WriteKind::erase &&
             shared_->cache.find(tag_of(write.key), text_of(write.key), &stored) && !stored;
    });
    const Status status = write_engine(pending_batch(operations));
    if (status.code != StatusCode::would_block) {
      write_back_ended(status);
      return status;
    }
    if (!shared_->scope.stopping()) {
      shared_->scope.spawn(write_back_on_worker(std::move(operations)));
    }
  }
  return write_back_status_.ok() ? kPartitionBusy : write_back_status_;
}

Async<> HotPartition::write_back_on_worker(std::vector<WriteOp> operations) {
  GREY_MARK("hot: a write-back waits for a worker");
  const WriteBatch batch = pending_batch(operations);
  Awaited<Status> written;
  shared_->engine->submit_write(loop(), &batch, track_change(completion(written.callback())));
  const Status status = co_await written;
  write_back_ended(status);
}

void HotPartition::write_back_ended(Status status) {
  if (status.ok()) return discard_pending();
  GREY_MARK("hot: the engine refuses a write-back");
  if (is_write_fault(status) && !is_write_fault(write_back_status_)) unreported_fault_ = status;
  write_back_status_ = status;
}

Status HotPartition::try_get(ByteView key, ValueSink* sink) {
  if (!content_status_.ok()) return content_status_;
  HotValue value;
  RecordCache& cache = shared_->cache;
  if ((pending_ && pending_->find(text_of(key), &value)) ||
      cache.find(tag_of(key), text_of(key), &value)) {
    shared_->usage.hits.add(1);
    if (!value) return make_status(StatusCode::not_found);
    sink->value(view_of(*value));
    return ok_status();
  }
  shared_->usage.misses.add(1);
  if (changes_in_flight_ != 0) return shared_->engine->try_get(number_, key, sink);
  CachingSink caching(&cache, tag_of(key), key, sink);
  const Status status = shared_->engine->try_get(number_, key, &caching);
  if (status.code == StatusCode::not_found) cache.insert(tag_of(key), text_of(key), std::nullopt);
  shared_->usage.cache_bytes.set(cache.bytes());
  return status;
}

// The engine's result is not cached, because a write may overtake it.
void HotPartition::submit_get(ByteView key, ValueDone* done) {
  HotValue held;
  Status status = content_status_;
  if (status.ok() && !(pending_ && pending_->find(text_of(key), &held))) {
    return shared_->engine->submit_get(loop(), number_, key, done);
  }
  if (status.ok() && !held) status = make_status(StatusCode::not_found);
  post(loop(), [done, status, value = std::string(held.value_or(""))] {
    done->got(status, view_of(value));
  });
}

void HotPartition::submit_scan(const ScanRequest* request, ScanDone* done) {
  const bool is_affected = pending_ && pending_->touches(request->start, request->end);
  if ((is_affected ? write_back() : content_status_).ok()) {
    return shared_->engine->submit_scan(loop(), request, done);
  }
  StorageView* view = nullptr;
  const Status status = open_overlay(request->start, request->end, &view);
  if (status.ok()) return Ref<StorageView>::adopt(view)->submit_scan(loop(), request, done);
  post(loop(), [done, status] { done->page(status, nullptr, 0, false); });
}

Status HotPartition::open_view(StorageView** out) {
  if (write_back().ok()) return shared_->engine->open_view(number_, out);
  return open_overlay({}, {}, out);
}

// Keeps the partition readable while its engine is stalled, full or failing.
Status HotPartition::open_overlay(ByteView start, ByteView end, StorageView** out) {
  if (!content_status_.ok()) return content_status_;
  if (is_committing_) return kPartitionBusy;
  StorageView* base = nullptr;
  const Status status = shared_->engine->open_view(number_, &base);
  if (!status.ok()) return status;
  GREY_MARK("hot: pending writes are merged into a view");
  auto view = make_ref<OverlayView>(Ref<StorageView>::adopt(base));
  view->write(pending_batch(pending_->operations(start, end)));
  *out = view.detach();
  return status;
}

Status HotPartition::begin_import(uint64_t index, uint64_t term, ByteView label,
                                  StorageImport** out) {
  // A later write at or above the import's position would erase what it has added. A faulty
  // partition may take no write until it is replaced, so its write-backs pause instead.
  if (!is_write_fault(write_back_status_)) (void)write_back();
  const bool will_pause = is_write_fault(write_back_status_) && changes_in_flight_ == 0;
  if (pending_ && pending_index_ >= index && !will_pause) return kPartitionBusy;
  const Status status = shared_->engine->begin_import(number_, index, term, label, out);
  if (status.ok()) *out = make_ref<Import>(this, *out).detach();
  return status;
}

void HotPartition::commit(StorageImport* import, Completion* done) {
  if (write_back_status_.ok()) (void)write_back();  // lets scans continue during the commit
  if (changes_in_flight_ != 0) return refuse(done, kPartitionBusy);
  is_committing_ = true;
  const auto committed = [this, done](Status status) {
    is_committing_ = false;
    if (status.code != StatusCode::busy) {
      // After a failure, the engine may have either generation, and only one fits these writes.
      if (pending_) content_status_ = make_status(StatusCode::failed, "an import has failed");
      if (status.ok()) content_status_ = status;
      discard_pending();
    }
    done->complete(status);
  };
  import->submit_commit(loop(), track_change(completion(committed)));
}

// If the drop fails, the partition has lost its last batches, as in a crash.
void HotPartition::submit_drop(Completion* done) {
  if (changes_in_flight_ != 0) return refuse(done, kPartitionBusy);
  discard_pending();
  content_status_ = ok_status();
  shared_->engine->submit_drop(loop(), number_, track_change(done));
}

Completion* HotPartition::track_change(Completion* done) {
  ++changes_in_flight_;
  holds_until_ns_ = 0;
  invalidate_cache();
  return completion([this, done](Status status) {
    --changes_in_flight_;
    done->complete(status);
  });
}

void HotPartition::discard_pending() {
  if (pending_) shared_->usage.pending_bytes.subtract(pending_->bytes());
  pending_.reset();
  pending_index_.store(0, std::memory_order_release);
  write_back_status_ = unreported_fault_ = ok_status();
}

void HotPartition::invalidate_cache() {
  metadata_tag_ = shared_->cache.new_tag();
  data_tag_ = shared_->cache.new_tag();
}

uint64_t HotPartition::tag_of(ByteView key) const {
  return is_metadata_bound(key) ? metadata_tag_ : data_tag_;
}

void HotPartition::refuse(Completion* done, Status status) const {
  post(loop(), [done, status] { done->complete(status); });
}

}  // namespace grey::kv
