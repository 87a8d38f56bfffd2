#include "backup/overlay_storage.h"

#include <memory>

#include "grey/glue/plugin.h"

namespace grey::kv {
namespace {

// Views have no point lookup, so this scans a range that holds one key. Deletes itself.
struct PointScan final : ScanDone {
  PointScan(ByteView key, ValueDone* caller) : end(string_of(key) + '\0'), done(caller) {}
  void page(Status status, const ScanItem* items, uint32_t count, bool) noexcept override {
    const std::unique_ptr<PointScan> self(this);
    if (status.ok() && count == 0) status = make_status(StatusCode::not_found);
    done->got(status, status.ok() ? items[0].value : ByteView{nullptr, 0});
  }
  const std::string end;
  ValueDone* done;
};

}  // namespace

Status OverlayStorage::try_write(const WriteBatch* batch) noexcept {
  view_->write(*batch);
  return ok_status();
}

void OverlayStorage::submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept {
  view_->write(*batch);
  post(loop, [done] { done->complete(ok_status()); });
}

void OverlayStorage::submit_get(Loop* loop, uint32_t, ByteView key, ValueDone* done) noexcept {
  // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
  auto* scan = new PointScan(key, done);
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.start = key;
  request.end = view_of(scan->end);
  request.max_items = 1;
  request.max_bytes = 1;
  view_->submit_scan(loop, &request, scan);
}

void OverlayStorage::refuse(Loop* loop, Completion* done) {
  post(loop, [done] { done->complete(refusal()); });
}

}  // namespace grey::kv
