#include "request/watch_listing.h"
#include "grey/common/keyspace_names.h"

#include <algorithm>
#include <string>
#include <utility>

namespace grey::kv {
namespace {

constexpr uint64_t kListingPageBytes = 128 << 10;
constexpr uint32_t kListingPageItems = 1024;

// Deletes itself.
class ListingRead final : private ScanDone {
 public:
  ListingRead(RouteHost* host, ShardReplica* replica, Operation* operation, TimeLeft left,
              WatchReadDone done)
      : host_(host),
        replica_(replica),
        operation_(operation),
        left_(std::move(left)),
        done_(std::move(done)) {}

  void start(Ref<StorageView> view, uint64_t revision) {
    revision_ = revision;
    view_ = std::move(view);
    WatchRead read;
    decode_watch_read(operation_->payload.view(), &read);
    const auto [first, end] = key_range_of(read.filter);
    start_ = static_cast<char>(kDataPrefix) + (read.listed.empty() ? first : read.listed + '\0');
    end_ = static_cast<char>(end.empty() ? kDataEnd : kDataPrefix) + end;
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(start_);
    request.end = view_of(end_);
    request.max_items = kListingPageItems;
    request.max_bytes = kListingPageBytes;
    view_->submit_scan(host_->loop(), &request, this);
  }

 private:
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    host_->fetches()->release();
    if (!replica_->has_data_of(operation_->read().reader) || status.code == StatusCode::expired) {
      status = make_status(StatusCode::cancelled);
    }
    if (status.ok()) status = reply(items, count, more);
    const WatchReadDone done = std::move(done_);
    delete this;
    done(status);
  }

  Status reply(const ScanItem* items, uint32_t count, bool more) {
    WatchPage page{history_position(revision_)};
    page.more = more && count != 0;
    ChangeSet keys;
    for (uint32_t i = 0; i < count; ++i) {
      ValueRecord record;
      if (Status status = decode_value_record(items[i].value, &record); !status.ok()) return status;
      const ByteView key{items[i].key.data + 1, items[i].key.size - 1};
      if (i + 1 == count) page.listed = text_of(key);
      if (is_keyspace_key(text_of(key)) && host_->topology().hides_keyspace_keys()) continue;
      const bool timed = record.expires_ms != 0;
      const uint64_t ttl_ms = timed ? left_(key, record.expires_ms) : lease_ttl_ms(record.lease);
      if (timed && ttl_ms == 0) continue;
      keys.events.push_back(
          {KvEventType::put, 0, record.revision, ttl_ms, {}, 0, key, record.value});
      std::ranges::copy(record.lease, keys.events.back().lease);
    }
    const std::string set = encode_change_set(keys, {});
    if (!set.empty()) page.sets.push_back({page.through, view_of(set)});
    return reply_with_page(host_, *replica_, operation_, std::move(page));
  }

  RouteHost* const host_;
  ShardReplica* const replica_;
  Operation* const operation_;
  const TimeLeft left_;
  WatchReadDone done_;
  Ref<StorageView> view_;
  uint64_t revision_ = 0;  // of the view
  std::string start_;
  std::string end_;
};

}  // namespace

void serve_watch_list(RouteHost* host, ShardReplica* replica, Operation* operation, TimeLeft left,
                      WatchReadDone done) {
  StorageView* opened = nullptr;
  const Status status = host->storage()->open_view(replica->group_number(), &opened);
  if (!status.ok()) return done(status);
  Ref<StorageView> view = Ref<StorageView>::adopt(opened);
  AppliedState position{};
  view->position(&position.index, &position.term);
  const std::optional<uint64_t> revision = replica->machine()->revision_of(position);
  if (!revision) return done(make_status(StatusCode::busy));
  if (!host->fetches()->try_acquire()) return done(make_status(StatusCode::would_block));
  (new ListingRead(host, replica, operation, std::move(left), std::move(done)))
      ->start(std::move(view), *revision);
}

}  // namespace grey::kv
