// The readable user keys of a corrupt replica. Scans skip unreadable ranges instead of failing.
// Engines read one entry ahead, so the key just before such a range may be skipped too.
#ifndef GREY_SERVICE_KV_SALVAGE_VIEW_H_
#define GREY_SERVICE_KV_SALVAGE_VIEW_H_

#include <optional>
#include <string>
#include <utility>

#include "backup/gap_search.h"
#include "grey/glue/plugin.h"
#include "grey/storage.h"

namespace grey::kv {

// One forward scan of user keys at a time. The caller holds a reference until it completes.
class SalvageView final : public Implements<StorageView>, private ScanDone {
 public:
  explicit SalvageView(Ref<StorageView> base) : base_(std::move(base)) {}

  void position(uint64_t* index, uint64_t* term) noexcept override { base_->position(index, term); }
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override;

  // What was skipped so far, for the log.
  std::string summary() const;

 private:
  void read();
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override;

  Ref<StorageView> base_;
  Loop* loop_ = nullptr;
  ScanRequest request_{};
  ScanDone* done_ = nullptr;
  std::string start_;
  uint32_t max_items_ = 0;  // shrinks on the way to a gap
  std::optional<GapSearch> search_;
  uint64_t gaps_ = 0;
  uint64_t read_began_ns_ = 0;
  uint64_t failing_ns_ = 0;  // spent in failed reads
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SALVAGE_VIEW_H_
