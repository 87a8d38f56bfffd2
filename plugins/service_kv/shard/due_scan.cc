#include "shard/due_scan.h"

#include <string>
#include <utility>

#include "grey/glue/mark.h"
#include "grey/glue/prefix.h"
#include "shard/lease_records.h"

namespace grey::kv {
namespace {

// Of the keys of timers in one sweep. Attachments may add as much again.
constexpr uint64_t kMaxDueKeyBytes = 4 << 20;

// Deletes itself when the engine has responded for the last time.
class DueScan final : private ScanDone {
 public:
  DueScan(EngineCalls* engine, AppliedTxns* txns, ShardTime applied, ShardTime now, DueDone done)
      : engine_(engine), txns_(txns), applied_(applied), now_(now), done_(std::move(done)) {}

  void scan_timers(std::string start) { scan(std::move(start), timer_bound(~ShardTime{0})); }

 private:
  void scan(std::string start, std::string end) {
    start_ = std::move(start);
    end_ = std::move(end);
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.partition = engine_->partition();
    request.start = view_of(start_);
    request.end = view_of(end_);
    request.max_items = kMostSwept + 1;
    request.max_bytes = kMaxDueKeyBytes;
    request.keys_only = 1;
    engine_->begin();
    engine_->storage()->submit_scan(engine_->loop(), &request, this);
  }

  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    if (!engine_->end()) return delete this;
    const bool stopped = in_lease_ ? take_attachments(items, count) : take_timers(items, count);
    if (status.ok() && !stopped && more && count != 0) {
      return scan(string_of(items[count - 1].key) + '\0', end_);
    }
    if (in_lease_) {
      finish_lease(stopped || more);
    } else if (!stopped && more) {
      next_ = now_;
    }
    for (; status.ok() && taken_ < timers_.size(); ++taken_) {
      const DueKey& timer = timers_[taken_];
      if (timer.kind != DueKind::ended_lease) {
        due_.push_back(timer);
      } else if (attachments_ < kMostSwept) {
        const std::string prefix = attachment_key(timer.lease, {nullptr, 0});
        in_lease_ = true;
        return scan(prefix, behind_prefix(prefix));
      } else {
        next_ = timer.expires;
        break;
      }
    }
    if (status.ok() && due_.empty() && !timers_.empty() && !next_timer_key_.empty()) {
      // All were leases with only locked keys.
      timers_.clear();
      taken_ = next_ = 0;
      in_lease_ = false;
      return scan_timers(std::exchange(next_timer_key_, {}));
    }
    done_(status, std::move(due_), next_);
    delete this;
  }

  // These two return true if they stopped before the end of the page.
  bool take_timers(const ScanItem* items, uint32_t count) {
    for (uint32_t i = 0; i < count; ++i) {
      DueKey timer;
      if (!decode_timer_key(items[i].key, &timer)) continue;  // from a newer version
      if (timer.expires > now_ || timers_.size() == kMostSwept || key_bytes_ >= kMaxDueKeyBytes) {
        next_ = timer.expires;
        next_timer_key_ = string_of(items[i].key);
        return true;
      }
      const bool overdue_key = timer.kind == DueKind::key && timer.expires <= applied_;
      if (overdue_key && txns_->postpone_sweep(timer.key, timer.expires)) continue;
      key_bytes_ += timer.key.size();
      timers_.push_back(std::move(timer));
    }
    return false;
  }

  bool take_attachments(const ScanItem* items, uint32_t count) {
    const DueKey& timer = timers_[taken_];
    for (uint32_t i = 0; i < count; ++i) {
      if (attachments_ == kMostSwept || key_bytes_ >= 2 * kMaxDueKeyBytes) return true;
      const std::string_view key = text_of(items[i].key).substr(kAttachmentPrefixBytes);
      if (txns_->recheck_on_release(key, timer.expires)) {
        GREY_MARK("lease: a key of an ended lease is locked");
        lease_has_locked_keys_ = true;
        continue;
      }
      due_.push_back({timer.expires, std::string(key), DueKind::attachment, timer.lease});
      key_bytes_ += key.size();
      ++attachments_;
    }
    return false;
  }

  void finish_lease(bool more) {
    DueKey timer = timers_[taken_++];
    const bool locked = std::exchange(lease_has_locked_keys_, false);
    const bool has_keys = !due_.empty() && due_.back().kind == DueKind::attachment;
    if (!more && !locked) timer.kind = DueKind::emptied_lease;
    // A timer that is not yet overdue in the log is listed once, so that later scans omit it.
    if (more || has_keys || !locked || timer.expires > applied_) due_.push_back(timer);
  }

  EngineCalls* const engine_;
  AppliedTxns* const txns_;
  const ShardTime applied_;
  const ShardTime now_;
  const DueDone done_;
  std::string start_;
  std::string end_;
  std::vector<DueKey> timers_;
  size_t taken_ = 0;  // of timers_, into due_
  std::vector<DueKey> due_;
  bool in_lease_ = false;  // pages have the attachments of timers_[taken_]
  bool lease_has_locked_keys_ = false;
  uint32_t attachments_ = 0;
  uint64_t key_bytes_ = 0;
  ShardTime next_ = 0;
  std::string next_timer_key_;  // the first after timers_; empty: there is none
};

}  // namespace

void scan_due_keys(EngineCalls* engine, AppliedTxns* txns, ShardTime from, ShardTime applied,
                   ShardTime now, DueDone done) {
  (new DueScan(engine, txns, applied, now, std::move(done)))->scan_timers(timer_bound(from));
}

}  // namespace grey::kv
