#include "misreading_storage.h"

#include <cstring>
#include <memory>

#include "grey/glue/mark.h"
#include "grey/glue/plugin.h"
#include "raft_judge.h"

namespace grey::sim {
namespace {

struct FaultyPartition {
  ReadFaults* faults;
  uint32_t number;

  Status read(ByteView key) const {
    const auto fault = faults->find(number);
    if (fault == faults->end() || hash_of(key) % fault->second.one_key_in != 0) return ok_status();
    GREY_MARK("sim: an engine read fails");
    return make_status(fault->second.code, "injected read error");
  }

  Completion* clear_before(Completion* done) const {
    return completion([*this, done](Status status) {
      if (status.ok() && faults->erase(number) != 0) {
        GREY_MARK("sim: an unreadable partition is replaced");
      }
      done->complete(status);
    });
  }
};

// Deletes itself.
class FaultyScan final : public ScanDone {
 public:
  FaultyScan(FaultyPartition partition, ScanDone* done) : partition_(partition), done_(done) {}

  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    for (uint32_t i = 0; i < count && status.ok(); ++i) status = partition_.read(items[i].key);
    done_->page(status, items, status.ok() ? count : 0, status.ok() && more);
    delete this;
  }

 private:
  FaultyPartition partition_;
  ScanDone* done_;
};

class FaultyView final : public Implements<StorageView> {
 public:
  FaultyView(FaultyPartition partition, StorageView* view)
      : partition_(partition), view_(Ref<StorageView>::adopt(view)) {}

  void position(uint64_t* applied_index, uint64_t* applied_term) noexcept override {
    view_->position(applied_index, applied_term);
  }
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
    view_->submit_scan(loop, request, std::make_unique<FaultyScan>(partition_, done).release());
  }

 private:
  FaultyPartition partition_;
  Ref<StorageView> view_;
};

class RepairingImport final : public Implements<StorageImport> {
 public:
  RepairingImport(FaultyPartition partition, StorageImport* import)
      : partition_(partition), import_(Ref<StorageImport>::adopt(import)) {}

  ByteView progress() noexcept override { return import_->progress(); }
  void submit_add(Loop* loop, const ScanItem* items, uint32_t count, ByteView progress,
                  Completion* done) noexcept override {
    import_->submit_add(loop, items, count, progress, done);
  }
  void submit_commit(Loop* loop, Completion* done) noexcept override {
    import_->submit_commit(loop, partition_.clear_before(done));
  }

 private:
  FaultyPartition partition_;
  Ref<StorageImport> import_;
};

}  // namespace

Object* MisreadingStorage::query(const char* interface_id) noexcept {
  return std::strcmp(interface_id, kInterfaceId) == 0 ? this : engine_->query(interface_id);
}

Status MisreadingStorage::try_write(const WriteBatch* batch) noexcept {
  if (stalled_->contains(batch->partition)) return make_status(StatusCode::busy);
  if (refuses_some_writes && ++writes_ % 7 == 0) {
    return make_status(writes_ % 2 == 0 ? StatusCode::busy : StatusCode::would_block);
  }
  operations_.writes += batch->op_count;
  return engine_->try_write(batch);
}

Status MisreadingStorage::try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept {
  ++operations_.reads;
  const Status status = FaultyPartition{faults_, partition}.read(key);
  if (status.ok()) return engine_->try_get(partition, key, sink);
  // Exercises both the synchronous and the asynchronous error path.
  return key.size % 2 == 0 ? status : make_status(StatusCode::would_block);
}

void MisreadingStorage::submit_get(Loop* loop, uint32_t partition, ByteView key,
                                   ValueDone* done) noexcept {
  ++operations_.reads;
  const Status status = FaultyPartition{faults_, partition}.read(key);
  if (status.ok()) return engine_->submit_get(loop, partition, key, done);
  post(loop, [status, done] { done->got(status, {}); });
}

void MisreadingStorage::submit_scan(Loop* loop, const ScanRequest* request,
                                    ScanDone* done) noexcept {
  ++operations_.reads;
  const FaultyPartition partition{faults_, request->partition};
  engine_->submit_scan(loop, request, std::make_unique<FaultyScan>(partition, done).release());
}

Status MisreadingStorage::open_view(uint32_t partition, StorageView** out) noexcept {
  ++operations_.reads;
  const Status status = engine_->open_view(partition, out);
  if (status.ok()) *out = make_ref<FaultyView>(FaultyPartition{faults_, partition}, *out).detach();
  return status;
}

Status MisreadingStorage::begin_import(uint32_t partition, uint64_t applied_index,
                                       uint64_t applied_term, ByteView label,
                                       StorageImport** out) noexcept {
  const Status status = engine_->begin_import(partition, applied_index, applied_term, label, out);
  if (!status.ok()) return status;
  *out = make_ref<RepairingImport>(FaultyPartition{faults_, partition}, *out).detach();
  return status;
}

void MisreadingStorage::submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept {
  engine_->submit_drop(loop, partition, FaultyPartition{faults_, partition}.clear_before(done));
}

void MisreadingStorage::submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept {
  if (faults_->empty()) return engine_->submit_verify(loop, error, done);
  const Status status = make_status(faults_->begin()->second.code, "injected read error");
  post(loop, [status, done] { done->complete(status); });
}

}  // namespace grey::sim
