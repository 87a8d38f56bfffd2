#include "shard/due_scan.h"

#include <string>
#include <utility>

#include "grey/glue/prefix.h"
#include "shard/lease_records.h"

namespace grey::kv {
namespace {

// Deletes itself when the engine has responded for the last time.
class DueScan final : private ScanDone {
 public:
  DueScan(EngineCalls* engine, ShardTime now, DueDone done)
      : engine_(engine), now_(now), done_(std::move(done)) {}

  void scan(std::string start, std::string end, uint32_t max_items) {
    start_ = std::move(start);
    end_ = std::move(end);
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.partition = engine_->partition();
    request.start = view_of(start_);
    request.end = view_of(end_);
    request.max_items = max_items;
    request.max_bytes = 4 << 20;
    request.keys_only = 1;
    engine_->begin();
    engine_->storage()->submit_scan(engine_->loop(), &request, this);
  }

 private:
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    timers_.empty() ? take_timers(items, count, more) : take_attachments(items, count, more);
    if (!engine_->end()) return delete this;
    for (; status.ok() && taken_ < timers_.size(); ++taken_) {
      const DueKey& timer = timers_[taken_];
      if (timer.kind != DueKind::ended_lease) {
        due_.push_back(timer);
      } else if (attachments_ < kMostSwept) {
        const std::string prefix = attachment_key(timer.lease, {nullptr, 0});
        return scan(prefix, behind_prefix(prefix), kMostSwept - attachments_);
      } else {
        next_ = timer.expires;
        break;
      }
    }
    done_(status, std::move(due_), next_);
    delete this;
  }

  void take_timers(const ScanItem* items, uint32_t count, bool more) {
    for (uint32_t i = 0; i < count && next_ == 0; ++i) {
      DueKey timer;
      if (!decode_timer_key(items[i].key, &timer)) continue;  // from a newer version
      if (timer.expires > now_ || timers_.size() == kMostSwept) {
        next_ = timer.expires;
      } else {
        timers_.push_back(std::move(timer));
      }
    }
    if (next_ == 0 && more) next_ = now_;
  }

  void take_attachments(const ScanItem* items, uint32_t count, bool more) {
    DueKey timer = timers_[taken_++];
    for (uint32_t i = 0; i < count; ++i) {
      const std::string_view key = text_of(items[i].key).substr(kAttachmentPrefixBytes);
      due_.push_back({timer.expires, std::string(key), DueKind::attachment, timer.lease});
    }
    attachments_ += count;
    if (!more) timer.kind = DueKind::emptied_lease;
    due_.push_back(timer);
  }

  EngineCalls* const engine_;
  const ShardTime now_;
  const DueDone done_;
  std::string start_;
  std::string end_;
  std::vector<DueKey> timers_;
  size_t taken_ = 0;  // of timers_, into due_
  std::vector<DueKey> due_;
  uint32_t attachments_ = 0;
  ShardTime next_ = 0;
};

}  // namespace

void scan_due_keys(EngineCalls* engine, ShardTime from, ShardTime now, DueDone done) {
  (new DueScan(engine, now, std::move(done)))
      ->scan(timer_bound(from), timer_bound(~ShardTime{0}), kMostSwept + 1);
}

}  // namespace grey::kv
