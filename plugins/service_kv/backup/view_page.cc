#include "backup/view_page.h"

#include <optional>
#include <utility>

#include "grey/glue/plugin.h"
#include "runtime/engine_pages.h"
#include "runtime/loops.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint64_t kBytesOfPage = 512 << 10;
constexpr uint32_t kItemsOfPage = 16384;

backup::Item backup_item(ByteView engine_key, const ValueRecord& record, ShardTime now) {
  return {{engine_key.data + 1, engine_key.size - 1},
          record.value,
          record.revision,
          record.expires_ms == 0 ? lease_ttl_ms(record.lease) : record.expires_ms - now};
}

}  // namespace

ViewPageStatus status_of(StatusCode code) {
  switch (code) {
    case StatusCode::ok:
      return ViewPageStatus::ok;
    case StatusCode::expired:
      return ViewPageStatus::missing;
    case StatusCode::busy:
      return ViewPageStatus::busy;
    default:
      return ViewPageStatus::failed;
  }
}

Async<ViewPage> read_view_page(Host* host, Scope* scope, FencedView view, uint32_t shard,
                               std::string after, PageForm form, SlotRange slots) {
  assert(form != PageForm::increment && "an increment is read from the journal");
  const std::string start = after.empty() ? string_of({&kDataPrefix, 1}) : after + '\0';
  EnginePages pages(scope, view.view.get(), start, string_of({&kDataEnd, 1}));
  pages.max_items = kItemsOfPage;
  pages.max_bytes = kBytesOfPage;
  pages.retries_busy = false;
  backup::PartBuilder builder;
  // All keys of an engine page may have expired, or have other slots.
  while (builder.items() == 0 && pages.more()) {
    if (!co_await pages.next()) co_return unreadable_page(pages.status());
    for (const ScanItem& item : pages.items()) {
      if (!is_in_slots(item.key, slots)) continue;
      ValueRecord record;
      const Status status = decode_value_record(item.value, &record);
      if (!status.ok()) co_return unreadable_page(status);
      if (record.expires_ms != 0 && record.expires_ms <= view.time) continue;
      builder.add(form == PageForm::base ? link_item(item.key, record)
                                         : backup_item(item.key, record, view.time));
    }
  }
  ViewPage page;
  page.more = pages.more();
  if (builder.items() != 0) page.last = string_of(pages.items().back().key);
  co_return co_await pack_view_page(host, scope->loop(), shard, std::move(builder),
                                    std::move(page));
}

backup::Item link_item(ByteView engine_key, const ValueRecord& record) {
  const uint64_t leased = backup::kLeasedItem | lease_ttl_ms(record.lease);
  return {{engine_key.data + 1, engine_key.size - 1},
          record.value,
          record.revision,
          record.lease == kNoLease ? record.expires_ms : leased};
}

Async<ViewPage> pack_view_page(Host* host, Loop* loop, uint32_t shard, backup::PartBuilder builder,
                               ViewPage page) {
  if (builder.items() == 0) co_return page;
  std::optional<std::string> packed;
  const auto pack = [&] { packed = builder.pack(shard); };
  const bool has_run = co_await on_worker(loop, host->workers(), pack);
  if (!has_run) co_return ViewPage{ViewPageStatus::busy, false, {}, {}};
  if (packed) {
    page.part = std::move(*packed);
  } else {
    log_line(host, LogLevel::warning, "cannot compress shard ", shard,
             " for a backup; check this node's free memory");
    page.status = ViewPageStatus::failed;
  }
  co_return page;
}

}  // namespace grey::kv
