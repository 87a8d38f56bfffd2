#include "backup/view_page.h"

#include <memory>
#include <utility>

#include "grey/glue/plugin.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint64_t kBytesOfPage = 512 << 10;
constexpr uint32_t kItemsOfPage = 16384;

// Deletes itself after its answer.
class PageReader final : private ScanDone {
 public:
  PageReader(Host* host, Loop* loop, const FencedView& view, uint32_t shard, PageForm form,
             SlotRange slots, std::function<void(ViewPage)> done)
      : host_(host),
        loop_(loop),
        view_(view.view),
        now_(view.time),
        shard_(shard),
        form_(form),
        slots_(slots),
        done_(std::move(done)) {}

  void start(std::string after) {
    start_ = after.empty() ? std::string(1, static_cast<char>(kDataPrefix)) : after + '\0';
    scan();
  }

 private:
  void scan() {
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(start_);
    request.end = view_of(end_);
    request.max_items = kItemsOfPage;
    request.max_bytes = kBytesOfPage;
    view_->submit_scan(loop_, &request, this);
  }

  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    page_.status = status_of(status.code);
    page_.fault = status;
    page_.more = more;
    for (uint32_t i = 0; i < count && page_.status == ViewPageStatus::ok; ++i) take(items[i]);
    if (page_.status == ViewPageStatus::ok && builder_.items() == 0 && more) {
      start_ = string_of(items[count - 1].key) + '\0';  // all of it has expired, or has other slots
      return scan();
    }
    view_ = {};
    if (page_.status != ViewPageStatus::ok) builder_ = {};
    if (builder_.items() != 0) page_.last = string_of(items[count - 1].key);
    pack_view_page(host_, loop_, shard_, std::move(builder_), std::move(page_), std::move(done_));
    delete this;
  }

  void take(const ScanItem& item) {
    if (!is_in_slots(item.key, slots_)) return;
    ValueRecord record;
    page_.fault = decode_value_record(item.value, &record);
    if (!page_.fault.ok()) {
      page_.status = ViewPageStatus::failed;
      return;
    }
    const ShardTime expires = record.expires_ms;
    if (expires != 0 && expires <= now_) return;
    if (form_ == PageForm::base) return builder_.add(link_item(item.key, record));
    builder_.add({{item.key.data + 1, item.key.size - 1},
                  record.value,
                  record.revision,
                  expires == 0 ? lease_ttl_ms(record.lease) : expires - now_});
  }

  Host* host_;
  Loop* loop_;
  Ref<StorageView> view_;
  const ShardTime now_;
  const uint32_t shard_;
  const PageForm form_;
  const SlotRange slots_;
  std::function<void(ViewPage)> done_;
  std::string start_;
  const std::string end_ = std::string(1, static_cast<char>(kDataEnd));
  backup::PartBuilder builder_;
  ViewPage page_;
};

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

void read_view_page(Host* host, Loop* loop, const FencedView& view, uint32_t shard,
                    std::string after, std::function<void(ViewPage)> done, PageForm form,
                    SlotRange slots) {
  (new PageReader(host, loop, view, shard, form, slots, std::move(done)))->start(std::move(after));
}

backup::Item link_item(ByteView engine_key, const ValueRecord& record) {
  const uint64_t leased = backup::kLeasedItem | lease_ttl_ms(record.lease);
  return {{engine_key.data + 1, engine_key.size - 1},
          record.value,
          record.revision,
          record.lease == kNoLease ? record.expires_ms : leased};
}

void pack_view_page(Host* host, Loop* loop, uint32_t shard, backup::PartBuilder builder,
                    ViewPage page, std::function<void(ViewPage)> done) {
  if (builder.items() == 0) return done(std::move(page));
  // Only the loop may destroy `done`, which holds a view.
  struct Packing {
    backup::PartBuilder builder;
    ViewPage page;
    std::function<void(ViewPage)> done;
    void finish() { std::exchange(done, nullptr)(std::move(page)); }
  };
  const auto packing =
      std::make_shared<Packing>(Packing{std::move(builder), std::move(page), std::move(done)});
  const bool queued = submit(host->workers(), [host, loop, shard, packing] {
    if (auto packed = packing->builder.pack(shard)) {
      packing->page.part = std::move(*packed);
    } else {
      log_line(host, LogLevel::warning, "cannot compress shard ", shard,
               " for a backup; check this node's free memory");
      packing->page.status = ViewPageStatus::failed;
    }
    post(loop, [packing] { packing->finish(); });
  });
  if (queued) return;
  packing->page = {ViewPageStatus::busy, false, {}, {}};
  packing->finish();
}

}  // namespace grey::kv
