// A storage view with writes on top of it that exist only in memory.
#ifndef GREY_SERVICE_KV_OVERLAY_VIEW_H_
#define GREY_SERVICE_KV_OVERLAY_VIEW_H_

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/storage.h"

namespace grey::kv {

// Used on one loop.
class OverlayView final : public Implements<StorageView> {
 public:
  explicit OverlayView(Ref<StorageView> base);

  // Not while a scan is in progress.
  void write(const WriteBatch& batch);

  void position(uint64_t* applied_index, uint64_t* applied_term) noexcept override;
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override;

 private:
  class Scan;

  bool hides(std::string_view base_key) const;

  Ref<StorageView> base_;
  std::map<std::string, std::optional<std::string>, std::less<>> written_;  // no value: deleted
  std::vector<std::pair<std::string, std::string>> erased_ranges_;
  uint64_t index_ = 0;
  uint64_t term_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_OVERLAY_VIEW_H_
