// Lets a state machine apply entries to an OverlayView instead of the storage engine.
#ifndef GREY_SERVICE_KV_OVERLAY_STORAGE_H_
#define GREY_SERVICE_KV_OVERLAY_STORAGE_H_

#include "backup/overlay_view.h"

namespace grey::kv {

// One volatile partition; partition numbers are ignored. Used on one loop.
class OverlayStorage final : public Implements<Storage> {
 public:
  explicit OverlayStorage(Ref<OverlayView> view) : view_(std::move(view)) {}

  Status try_write(const WriteBatch* batch) noexcept override;
  void submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept override;
  Status try_get(uint32_t, ByteView, ValueSink*) noexcept override {
    return make_status(StatusCode::would_block);
  }
  void submit_get(Loop* loop, uint32_t, ByteView key, ValueDone* done) noexcept override;
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
    view_->submit_scan(loop, request, done);
  }
  void limits(StorageLimits* out) noexcept override {
    out->longest_key = out->longest_value = UINT64_MAX;
  }
  uint64_t durable_index(uint32_t) noexcept override { return 0; }
  ByteView import_label(uint32_t) noexcept override { return {nullptr, 0}; }
  void statistics(StorageStatistics*) noexcept override {}

  // Only an engine can do these.
  Status open_partition(uint32_t, PartitionState*) noexcept override { return refusal(); }
  Status open_view(uint32_t, StorageView**) noexcept override { return refusal(); }
  Status begin_import(uint32_t, uint64_t, uint64_t, ByteView, StorageImport**) noexcept override {
    return refusal();
  }
  void submit_flush(Loop* loop, Completion* done) noexcept override { refuse(loop, done); }
  void submit_drop(Loop* loop, uint32_t, Completion* done) noexcept override { refuse(loop, done); }
  void submit_verify(Loop* loop, ErrorText*, Completion* done) noexcept override {
    refuse(loop, done);
  }

 private:
  static Status refusal() { return make_status(StatusCode::failed_precondition); }
  static void refuse(Loop* loop, Completion* done);

  Ref<OverlayView> view_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_OVERLAY_STORAGE_H_
