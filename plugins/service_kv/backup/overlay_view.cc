#include "backup/overlay_view.h"

#include <algorithm>
#include <memory>
#include <span>

#include "grey/glue/plugin.h"

namespace grey::kv {

// Merges one page of the base view with the overlay. Deletes itself.
class OverlayView::Scan final : public ScanDone {
 public:
  Scan(OverlayView* view, Loop* loop, const ScanRequest& request, ScanDone* done)
      : view_(Ref<OverlayView>::share(view)), loop_(loop), request_(request), done_(done) {}

  void read_from(std::string start) {
    start_ = std::move(start);
    request_.start = view_of(start_);
    view_->base_->submit_scan(loop_, &request_, this);
  }

  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    if (status.ok()) {
      const std::string end =
          more ? string_of(items[count - 1].key) + '\0' : string_of(request_.end);
      more = !merge({items, count}, end) || more;
      if (merged_.empty() && more) return read_from(end);  // the whole page was deleted
    }
    const std::unique_ptr<Scan> self(this);
    done_->page(status, merged_.data(), static_cast<uint32_t>(merged_.size()), more);
  }

 private:
  // False if the page filled up before `end`.
  bool merge(std::span<const ScanItem> base, std::string_view end) {
    auto next = view_->written_.lower_bound(start_);
    const auto add_written_below = [&](std::string_view bound) {
      for (; next != view_->written_.end() && (bound.empty() || next->first < bound); ++next) {
        const auto& [key, value] = *next;
        if (value && !add({view_of(key), view_of(*value)})) return false;
      }
      return true;
    };
    for (const ScanItem& item : base) {
      if (!add_written_below(text_of(item.key))) return false;
      if (!view_->hides(text_of(item.key)) && !add(item)) return false;
    }
    return add_written_below(end);
  }

  bool add(const ScanItem& item) {
    bytes_ += item.key.size + item.value.size;
    const bool full = merged_.size() >= request_.max_items || bytes_ > request_.max_bytes;
    if (full && !merged_.empty()) return false;
    merged_.push_back(item);
    return true;
  }

  Ref<OverlayView> view_;
  Loop* loop_;
  ScanRequest request_;
  ScanDone* done_;
  std::string start_;
  std::vector<ScanItem> merged_;
  uint64_t bytes_ = 0;
};

OverlayView::OverlayView(Ref<StorageView> base) : base_(std::move(base)) {
  base_->position(&index_, &term_);
}

void OverlayView::write(const WriteBatch& batch) {
  for (const WriteOp& op : std::span(batch.ops, batch.op_count)) {
    if (op.kind == WriteKind::put) {
      written_[string_of(op.key)] = string_of(op.value);
    } else if (op.kind == WriteKind::erase) {
      written_[string_of(op.key)].reset();
    } else if (text_of(op.key) < text_of(op.value)) {
      written_.erase(written_.lower_bound(text_of(op.key)),
                     written_.lower_bound(text_of(op.value)));
      erased_ranges_.emplace_back(string_of(op.key), string_of(op.value));
    }
  }
  index_ = batch.applied_index;
  term_ = batch.applied_term;
}

bool OverlayView::hides(std::string_view base_key) const {
  const auto covers = [&](const auto& range) {
    return range.first <= base_key && base_key < range.second;
  };
  return written_.contains(base_key) ||
         std::any_of(erased_ranges_.begin(), erased_ranges_.end(), covers);
}

void OverlayView::position(uint64_t* applied_index, uint64_t* applied_term) noexcept {
  *applied_index = index_;
  *applied_term = term_;
}

void OverlayView::submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept {
  // It returns whole values, even if the request wants less.
  if (request->reverse != 0) {
    return post(
        loop, [done] { done->page(make_status(StatusCode::invalid_argument), nullptr, 0, false); });
  }
  // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
  (new Scan(this, loop, *request, done))->read_from(string_of(request->start));
}

}  // namespace grey::kv
