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
      : view_(Ref<OverlayView>::share(view)),
        loop_(loop),
        request_(request),
        done_(done),
        start_(string_of(request.start)),
        end_(string_of(request.end)) {}

  void read() {
    request_.start = view_of(start_);
    request_.end = view_of(end_);
    view_->base_->submit_scan(loop_, &request_, this);
  }

  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    if (status.ok()) {
      const bool reverse = request_.reverse != 0;
      std::string start = start_;  // of the range that the page covers
      std::string end = end_;
      if (more && reverse) start = string_of(items[count - 1].key);
      if (more && !reverse) end = string_of(items[count - 1].key) + '\0';
      more = !merge({items, count}, start, end) || more;
      if (merged_.empty() && more) {  // the whole page was deleted
        if (reverse) end_ = start;
        if (!reverse) start_ = end;
        return read();
      }
    }
    const std::unique_ptr<Scan> self(this);
    done_->page(status, merged_.data(), static_cast<uint32_t>(merged_.size()), more);
  }

 private:
  // False if the page filled up within the range.
  bool merge(std::span<const ScanItem> base, std::string_view start, std::string_view end) {
    const auto& written = view_->written_;
    const auto first = written.lower_bound(start);
    const auto last = end.empty() ? written.end() : written.lower_bound(std::max(start, end));
    if (request_.reverse == 0) return merge_in_order(base, first, last, std::less<>());
    return merge_in_order(base, std::make_reverse_iterator(last), std::make_reverse_iterator(first),
                          std::greater<>());
  }

  template <typename Iterator, typename Order>
  bool merge_in_order(std::span<const ScanItem> base, Iterator next, Iterator last, Order order) {
    const auto add_written_before = [&](std::string_view bound) {
      for (; next != last && (bound.empty() || order(next->first, bound)); ++next) {
        const auto& [key, value] = *next;
        if (value && !add({view_of(key), requested_part(*value)})) return false;
      }
      return true;
    };
    for (const ScanItem& item : base) {
      if (!add_written_before(text_of(item.key))) return false;
      if (!view_->hides(text_of(item.key)) && !add(item)) return false;
    }
    return add_written_before("");
  }

  ByteView requested_part(std::string_view value) const {
    if (request_.keys_only != 0) return {};
    return view_of(request_.value_head == 0 ? value : value.substr(0, request_.value_head));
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
  std::string end_;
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
  // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
  (new Scan(this, loop, *request, done))->read();
}

}  // namespace grey::kv
