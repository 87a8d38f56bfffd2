#include "runtime/engine_pages.h"

#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/status.h"

namespace grey::kv {
namespace {

constexpr uint64_t kBusyEnginePauseNs = 20'000'000;

}  // namespace

EnginePages::EnginePages(Scope* scope, StorageView* view, std::string start, std::string end)
    : scope_(scope),
      view_(view),
      start_(std::move(start)),
      end_(std::move(end)),
      status_(ok_status()) {}

EnginePages::EnginePages(Scope* scope, Storage* storage, uint32_t partition, std::string start,
                         std::string end)
    : scope_(scope),
      storage_(storage),
      partition_(partition),
      start_(std::move(start)),
      end_(std::move(end)),
      status_(ok_status()) {}

Async<bool> EnginePages::next() {
  items_ = {};
  if (!more_) co_return false;
  status_ = make_status(StatusCode::busy);
  while (!scope_->stopping()) {
    submit();
    assert(!read_.await_ready() && "the engine responded inside the call");
    co_await read_;
    if (status_.code != StatusCode::busy || !retries_busy) break;
    co_await scope_->sleep(kBusyEnginePauseNs);
  }
  co_return status_.ok();
}

void EnginePages::submit() {
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = partition_;
  request.start = view_of(start_);
  request.end = view_of(end_);
  request.max_items = max_items;
  request.max_bytes = max_bytes;
  request.keys_only = keys_only ? 1 : 0;
  request.value_head = value_head;
  if (view_) return view_->submit_scan(scope_->loop(), &request, this);
  storage_->submit_scan(scope_->loop(), &request, this);
}

void EnginePages::page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept {
  status_ = status;
  if (status.ok()) {
    items_ = {items, count};
    more_ = more && count != 0;
    if (more_) start_ = string_of(items_.back().key) + '\0';
  }
  read_.resume();
}

}  // namespace grey::kv
