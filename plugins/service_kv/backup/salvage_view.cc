#include "backup/salvage_view.h"

#include <algorithm>

#include "grey/glue/bytes.h"
#include "shard/data_fault.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

// The rebuild waits, and a failing disk can take seconds for each read.
constexpr uint64_t kSalvageBudgetNs = 60'000'000'000;
constexpr uint64_t kMinFailedReadNs = 1'000'000;

}  // namespace

void SalvageView::submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept {
  loop_ = loop;
  request_ = *request;
  done_ = done;
  start_ = string_of(request->start);
  max_items_ = request->max_items;
  search_.reset();
  read();
}

void SalvageView::read() {
  read_began_ns_ = loop_->now_ns();
  if (start_ >= text_of(request_.end)) {
    return post(loop_, [this] { page(ok_status(), nullptr, 0, false); });
  }
  ScanRequest request = request_;
  request.start = view_of(start_);
  request.max_items = max_items_;
  if (max_items_ == 1) request.max_bytes = 1;  // read-ahead could reach into the gap
  base_->submit_scan(loop_, &request, this);
}

void SalvageView::page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept {
  for (uint32_t i = 0; i < count && status.ok(); ++i) {
    ValueRecord record;
    status = decode_value_record(items[i].value, &record);
  }
  if (is_data_fault(status)) {
    failing_ns_ += std::max(loop_->now_ns() - read_began_ns_, kMinFailedReadNs);
    if (failing_ns_ > kSalvageBudgetNs) return done_->page(ok_status(), nullptr, 0, false);
  } else if (!status.ok() || !search_) {
    return done_->page(status, items, count, more);
  }
  if (max_items_ > 1) {
    max_items_ = std::max(max_items_ / 4, 1U);
    return read();
  }
  if (search_) {
    search_->record(status.ok());
  } else {
    search_.emplace(start_);
    ++gaps_;
  }
  start_ = search_->key();
  if (search_->done()) search_.reset();
  read();
}

std::string SalvageView::summary() const {
  return "unreadable key ranges: " + std::to_string(gaps_) +
         (failing_ns_ > kSalvageBudgetNs ? "; stopped early after too many read errors" : "");
}

}  // namespace grey::kv
