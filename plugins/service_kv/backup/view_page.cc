#include "backup/view_page.h"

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
  PageReader(Host* host, Loop* loop, const FencedView& view, uint32_t shard,
             std::function<void(ViewPage)> done)
      : host_(host),
        loop_(loop),
        view_(view.view),
        now_(view.time),
        shard_(shard),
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
      start_ = string_of(items[count - 1].key) + '\0';  // all of it has expired
      return scan();
    }
    view_ = {};
    if (page_.status != ViewPageStatus::ok || builder_.items() == 0) return answer();
    page_.last = string_of(items[count - 1].key);
    const bool queued = submit(host_->workers(), [this] {
      if (auto packed = builder_.pack(shard_)) {
        page_.part = std::move(*packed);
      } else {
        log_line(host_, LogLevel::warning, "cannot compress shard ", shard_,
                 " for a backup; check this node's free memory");
        page_.status = ViewPageStatus::failed;
      }
      post(loop_, [this] { answer(); });
    });
    if (queued) return;
    page_ = {ViewPageStatus::busy, false, {}, {}};
    answer();
  }

  void take(const ScanItem& item) {
    ValueRecord record;
    page_.fault = decode_value_record(item.value, &record);
    if (!page_.fault.ok()) {
      page_.status = ViewPageStatus::failed;
      return;
    }
    const ShardTime expires = record.expires_ms;
    if (expires != 0 && expires <= now_) return;
    builder_.add({{item.key.data + 1, item.key.size - 1},
                  record.value,
                  record.revision,
                  expires == 0 ? lease_ttl_ms(record.lease) : expires - now_});
  }

  void answer() {
    done_(std::move(page_));
    delete this;
  }

  Host* host_;
  Loop* loop_;
  Ref<StorageView> view_;
  const ShardTime now_;
  const uint32_t shard_;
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
                    std::string after, std::function<void(ViewPage)> done) {
  (new PageReader(host, loop, view, shard, std::move(done)))->start(std::move(after));
}

}  // namespace grey::kv
