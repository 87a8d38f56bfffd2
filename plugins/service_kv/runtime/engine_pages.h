// Reads a key range of the engine, page by page:
//   EnginePages pages(scope, view, start, end);
//   while (co_await pages.next()) use(pages.items());
//   co_return pages.status();
#ifndef GREY_SERVICE_KV_RUNTIME_ENGINE_PAGES_H_
#define GREY_SERVICE_KV_RUNTIME_ENGINE_PAGES_H_

#include <span>
#include <string>

#include "grey/storage.h"
#include "runtime/scope.h"

namespace grey::kv {

class EnginePages final : private ScanDone {
 public:
  // `start` is inclusive, and an empty `end` is the end of the partition. The source is borrowed.
  EnginePages(Scope* scope, StorageView* view, std::string start, std::string end);
  EnginePages(Scope* scope, Storage* storage, uint32_t partition, std::string start,
              std::string end);

  // These apply from the next page on; see ScanRequest.
  uint32_t max_items = UINT32_MAX;
  uint64_t max_bytes = 1 << 20;
  uint32_t value_head = 0;
  bool keys_only = false;
  bool retries_busy = true;

  // False after the last page, which may be empty, and after a failure. A further call then repeats
  // the failed read. A stopped scope gives `busy`.
  Async<bool> next();
  // Borrowed from the engine until the job suspends or calls next().
  std::span<const ScanItem> items() const { return items_; }
  bool more() const { return more_; }
  Status status() const { return status_; }

 private:
  void submit();
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override;

  Scope* const scope_;
  StorageView* const view_ = nullptr;
  Storage* const storage_ = nullptr;
  const uint32_t partition_ = 0;
  std::string start_;
  const std::string end_;
  Resumer read_;
  std::span<const ScanItem> items_;
  bool more_ = true;
  Status status_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RUNTIME_ENGINE_PAGES_H_
