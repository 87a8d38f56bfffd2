#include "control/control_reader.h"

#include <string>

#include "runtime/engine_pages.h"
#include "shard/data_fault.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint32_t kControlPageItems = 1000;
constexpr uint64_t kRetryNs = 20'000'000;

const std::string kFirstKey(1, static_cast<char>(kDataPrefix));
const std::string kBehindLast(1, static_cast<char>(kDataEnd));

Status decode_control_item(const ScanItem& item, ControlState* state) {
  ValueRecord record;
  const Status status = decode_value_record(item.value, &record);
  if (!status.ok()) return status;
  return decode_control_record(text_of(item.key).substr(1), record.value, record.revision, state);
}

Async<Status> read_control_view(Scope* scope, StorageView* view, ControlState* out) {
  *out = ControlState();
  uint64_t index = 0;
  view->position(&index, &out->term);
  EnginePages pages(scope, view, kFirstKey, kBehindLast);
  pages.max_items = kControlPageItems;
  pages.retries_busy = false;
  Status decoded = ok_status();
  while (co_await pages.next()) {
    for (const ScanItem& item : pages.items()) {
      if (decoded.ok()) decoded = decode_control_item(item, out);
    }
  }
  co_return pages.status().ok() ? decoded : pages.status();
}

}  // namespace

Async<Status> read_stored_control_state(Scope* scope, Storage* storage, ControlState* out) {
  while (!scope->stopping()) {
    StorageView* opened = nullptr;
    Status status = storage->open_view(kControlGroup, &opened);
    if (is_data_fault(status)) co_return status;
    if (status.ok()) {
      const auto view = Ref<StorageView>::adopt(opened);
      status = co_await read_control_view(scope, view.get(), out);
      // The view may have been taken back, or a queue may have been full.
      if (status.code != StatusCode::expired && status.code != StatusCode::busy) co_return status;
    }
    co_await scope->sleep(kRetryNs);
  }
  co_return make_status(StatusCode::cancelled);
}

Async<ControlRevision> read_control_revision(Router* router, uint64_t timeout_ns) {
  const InternalCall call = control_revision_read(router->own_loop()->now_ns() + timeout_ns);
  const ShardReply reply = co_await router->calls()->ask_shard(call);
  if (reply->code == KvCode::not_found) co_return ControlRevision{KvCode::ok, 0};
  co_return ControlRevision{reply->code, reply->revision};
}

Async<bool> has_newest_topology(Router* router, uint64_t timeout_ns) {
  const ControlRevision newest = co_await read_control_revision(router, timeout_ns);
  if (router->calls()->stopping() || newest.code != KvCode::ok) co_return false;
  co_return router->current_topology()->control->revision == newest.revision;
}

}  // namespace grey::kv
