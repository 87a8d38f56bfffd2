#include "kept_storage.h"

#include <algorithm>
#include <cstdlib>
#include <span>
#include <vector>

#include "grey/glue/engine.h"
#include "grey/glue/sized.h"

namespace grey::kept {
namespace {

constexpr uint64_t kMostUnsaved = 16 << 20;

// Hands on a page as a fault has it.
class Spoiled final : public ScanDone {
 public:
  Spoiled(KeptStorage* all, const ScanRequest& request, ScanDone* done)
      : all_(all),
        start_(string_of(request.start)),
        reverse_(request.reverse != 0),
        max_bytes_(request.max_bytes),
        done_(done) {}
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    std::vector<ScanItem> changed(items, items + count);
    if (all_->has("signed-order"))
      std::stable_sort(changed.begin(), changed.end(), by_signed_bytes);
    if (all_->has("loses-first") && !start_.empty() && changed.size() > 1) {
      changed.erase(changed.begin());
    }
    if (all_->has("open-start") && reverse_ && count != 0 &&
        text_of(items[count - 1].key) == start_) {
      changed.pop_back();
    }
    if (all_->has("hides-corruption") && all_->file_is_corrupt()) changed.resize(count / 2);
    if (all_->has("skips-large")) {
      uint64_t bytes = 0;
      std::erase_if(changed, [&](const ScanItem& item) {
        const uint64_t size = item.key.size + item.value.size;
        if (bytes != 0 && bytes + size > max_bytes_) return true;
        bytes += size;
        return false;
      });
    }
    done_->page(status, changed.data(), static_cast<uint32_t>(changed.size()), more);
    delete this;
  }

 private:
  static bool by_signed_bytes(const ScanItem& a, const ScanItem& b) {
    const std::string_view left = text_of(a.key), right = text_of(b.key);
    return std::lexicographical_compare(
        left.begin(), left.end(), right.begin(), right.end(),
        [](char x, char y) { return static_cast<int8_t>(x) < static_cast<int8_t>(y); });
  }

  KeptStorage* all_;
  const std::string start_;
  const bool reverse_;
  const uint64_t max_bytes_;
  ScanDone* done_;
};

// Shows what there is now.
class LiveView final : public Implements<StorageView> {
 public:
  LiveView(Storage* storage, uint32_t partition, const PartitionState& state)
      : storage_(storage), partition_(partition), state_(state) {}
  void position(uint64_t* applied_index, uint64_t* applied_term) noexcept override {
    *applied_index = state_.applied_index;
    *applied_term = state_.applied_term;
  }
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
    ScanRequest now = *request;
    now.partition = partition_;
    storage_->submit_scan(loop, &now, done);
  }

 private:
  Storage* storage_;
  const uint32_t partition_;
  const PartitionState state_;
};

// The import in memory, made durable by its commit. An early one shows its items at once.
class KeptImport final : public Implements<StorageImport> {
 public:
  KeptImport(KeptStorage* all, uint32_t partition, ByteView label, Ref<StorageImport> inner)
      : all_(all), partition_(partition), label_(label), inner_(std::move(inner)) {}
  ByteView progress() noexcept override { return inner_->progress(); }
  void submit_add(Loop* loop, const ScanItem* items, uint32_t count, ByteView progress,
                  Completion* done) noexcept override {
    if (!fits(kLimits, items, count)) {
      Completion* refused = completion([done](Status) { done->complete(too_large()); });
      if (all_->has("imports-half")) return inner_->submit_add(loop, items, 1, progress, refused);
      return post(loop, [refused] { refused->complete(ok_status()); });
    }
    if (all_->has("early-import")) {
      const PartitionState state = all_->state_of(partition_);
      std::vector<WriteOp> ops;
      for (uint32_t i = 0; i < count; ++i) {
        ops.push_back({WriteKind::put, 0, items[i].key, items[i].value});
      }
      const WriteBatch batch = {sizeof(WriteBatch),
                                partition_,
                                state.applied_index,
                                state.applied_term,
                                ops.data(),
                                count,
                                0};
      (void)all_->inner().try_write(&batch);
    }
    inner_->submit_add(loop, items, count, progress, done);
  }
  void submit_commit(Loop* loop, Completion* done) noexcept override {
    if (all_->has("keeps-bytes")) all_->set_label(partition_, label_);
    inner_->submit_commit(loop, completion([all = all_, done](Status) {
                            all->save([done](Status status) { done->complete(status); });
                          }));
  }

 private:
  KeptStorage* all_;
  const uint32_t partition_;
  const ByteView label_;  // borrowed for one call, so it must not be used later
  Ref<StorageImport> inner_;
};

}  // namespace

KeptStorage::KeptStorage(Host* host)
    : PluginBase(host),
      memory_(Ref<memory::MemoryStorage>::adopt(new memory::MemoryStorage(host))),
      inner_(query_interface<Storage>(memory_.get())),
      face_(this) {
  expose(Storage::kInterfaceId, &face_);
}

PartitionState KeptStorage::state_of(uint32_t partition) {
  PartitionState state{};
  state.struct_size = sizeof(state);
  (void)inner_->open_partition(partition, &state);
  const Part& part = parts_[partition];
  if (state.applied_index == 0) return PartitionState{sizeof(PartitionState), 0, 0, 0, 0, 0};
  state.generation += part.generations;
  state.durable_index = has("boasts") ? state.applied_index : part.durable_index;
  return state;
}

ByteView KeptStorage::label_of(uint32_t partition) {
  const ByteView label = inner_->import_label(partition);
  return label.size != 0 && !has("keeps-bytes") ? label : view_of(parts_[partition].label);
}

// Much that is not in the file goes there first.
Status KeptStorage::make_room() {
  if (unsaved_bytes_ < kMostUnsaved || has("writes-one-by-one")) return ok_status();
  if (!saving_) save([](Status) {});
  return make_status(full_ ? StatusCode::no_space : StatusCode::busy);
}

void KeptStorage::Face::limits(StorageLimits* out) noexcept {
  fill_struct(out, kLimits);
}

Status KeptStorage::Face::open_partition(uint32_t partition, PartitionState* state) noexcept {
  fill_struct(state, all_.state_of(partition));
  return ok_status();
}

Status KeptStorage::write(const WriteBatch& batch, bool submitted) {
  if (waits()) return make_status(StatusCode::busy);
  if (parts_.count(batch.partition) == 0) return make_status(StatusCode::not_found);
  std::vector<WriteOp> ops(batch.ops, batch.ops + batch.op_count);
  if (has("cuts-keys")) {
    for (WriteOp& op : ops) op.key.size = std::min(op.key.size, kLimits.longest_key);
  }
  if (has("backwards")) std::reverse(ops.begin(), ops.end());
  WriteBatch own = batch;
  own.ops = ops.data();
  if (const Status status = fail_midway(own, submitted); !status.ok()) return status;
  if (!fits(kLimits, own)) {
    if (has("keeps-half")) {
      own.op_count = 1;
      (void)inner_->try_write(&own);
    }
    return too_large();
  }
  if (const Status room = make_room(); !room.ok()) return room;
  for (const WriteOp& op : ops) unsaved_bytes_ += op.key.size + op.value.size;
  note(own);
  if (has("half-batches") && own.op_count > 1) --own.op_count;
  return inner_->try_write(&own);
}

void KeptStorage::note(const WriteBatch& batch) {
  const bool several = batch.op_count > 1;
  parts_[batch.partition].last_of_batch =
      several ? string_of(batch.ops[batch.op_count - 1].key) : "";
  auto& cache = caches_[batch.partition];
  for (const WriteOp& op : std::span(batch.ops, batch.op_count)) {
    if (op.kind == WriteKind::put) cache[string_of(op.key)] = string_of(op.value);
    if (op.kind == WriteKind::erase) cache.erase(string_of(op.key));
  }
}

Status KeptStorage::Face::try_write(const WriteBatch* batch) noexcept {
  return all_.write(*batch, false);
}

void KeptStorage::Face::submit_write(Loop* loop, const WriteBatch* batch,
                                     Completion* done) noexcept {
  post(loop, [status = all_.write(*batch, true), done] { done->complete(status); });
}

Status KeptStorage::Face::try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept {
  if (all_.has("stale-cache")) {
    const auto& cache = all_.caches_[partition];
    if (const auto found = cache.find(text_of(key)); found != cache.end()) {
      sink->value(view_of(found->second));
      return ok_status();
    }
  }
  return all_.inner().try_get(partition, key, sink);
}

void KeptStorage::Face::submit_get(Loop* loop, uint32_t partition, ByteView key,
                                   ValueDone* done) noexcept {
  all_.inner().submit_get(loop, partition, key, done);
}

void KeptStorage::Face::submit_scan(Loop* loop, const ScanRequest* request,
                                    ScanDone* done) noexcept {
  if (all_.has("crashes") && request->reverse) std::abort();
  if (all_.has("keeps-request")) {
    return post(loop,
                [this, loop, request, done] { all_.inner().submit_scan(loop, request, done); });
  }
  ScanRequest own = *request;
  if (all_.has("ignores-keys-only")) own.keys_only = 0;
  if (all_.has("ignores-max-bytes") || all_.has("skips-large")) own.max_bytes = UINT64_MAX;
  all_.inner().submit_scan(loop, &own, new Spoiled(&all_, *request, done));
}

Status KeptStorage::Face::open_view(uint32_t partition, StorageView** out) noexcept {
  if (all_.waits()) return make_status(StatusCode::busy);
  if (!all_.has("live-views")) return all_.inner().open_view(partition, out);
  *out = new LiveView(&all_.inner(), partition, all_.state_of(partition));
  return ok_status();
}

Status KeptStorage::Face::begin_import(uint32_t partition, uint64_t applied_index,
                                       uint64_t applied_term, ByteView label,
                                       StorageImport** out) noexcept {
  if (all_.waits()) return make_status(StatusCode::busy);
  StorageImport* inner = nullptr;
  const Status status =
      all_.inner().begin_import(partition, applied_index, applied_term, label, &inner);
  if (status.ok()) {
    *out = new KeptImport(&all_, partition, label, Ref<StorageImport>::adopt(inner));
  }
  return status;
}

ByteView KeptStorage::Face::import_label(uint32_t partition) noexcept {
  return all_.label_of(partition);
}

void KeptStorage::Face::submit_flush(Loop* loop, Completion* done) noexcept {
  if (all_.has("hangs")) return;
  if (all_.has("answers-inside")) return done->complete(ok_status());
  if (all_.has("flushes-late")) {
    for (auto& [partition, part] : all_.parts_) {
      part.durable_index = all_.state_of(partition).applied_index;
    }
    return post(loop, [done] { done->complete(ok_status()); });
  }
  post(loop, [this, done] {
    all_.save([this, done](Status status) {
      if (all_.has("answers-twice")) done->complete(status);
      if (!all_.has("answers-elsewhere")) return done->complete(status);
      (void)submit(all_.host()->workers(), [done, status] { done->complete(status); });
    });
  });
}

uint64_t KeptStorage::Face::durable_index(uint32_t partition) noexcept {
  return all_.state_of(partition).durable_index;
}

void KeptStorage::Face::submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept {
  const bool forgets = !all_.has("returns");  // the file keeps it otherwise
  all_.inner().submit_drop(loop, partition, completion([this, partition, forgets, done](Status) {
                             all_.parts_.erase(partition);
                             if (!forgets) return done->complete(ok_status());
                             all_.save([done](Status status) { done->complete(status); });
                           }));
}

}  // namespace grey::kept
