#include "split/parent_pages.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <span>
#include <utility>

#include "grey/glue/bytes.h"
#include "shard/journal_records.h"
#include "shard/split_command.h"
#include "shard/value_record.h"

namespace grey::kv {

namespace {

// Each page is a log entry that every replica of a child applies without yielding.
constexpr uint64_t kParentPageBytes = 256 << 10;
constexpr uint32_t kParentPageItems = 2048;

// Deletes itself.
class ParentPageRead final : private ScanDone {
 public:
  ParentPageRead(const ParentSource& source, std::function<void(const ParentPage&)> done)
      : source_(source), done_(std::move(done)), ended_(source.calls->delay_drain()) {}

  // The journal after `attempt` grows while it is read, and is left to the second stage.
  void start(uint64_t attempt, std::string_view from, std::string_view limit) {
    stage_ = from.front();
    start_ = from.substr(1);
    if (stage_ == kReplayStage) {
      end_ = journal_end_key();
    } else if (start_ < journal_end_key()) {
      end_ = journal_key_after(attempt);
      after_end_ = kCopyStage + journal_end_key();
    } else {
      end_ = {static_cast<char>(kDataEnd)};
      after_end_ = kReplayStage + journal_key_after(attempt);
    }
    if (!limit.empty() && limit.front() == stage_ && limit.substr(1) < end_) {
      end_ = limit.substr(1);
      after_end_ = limit;
    }
    scan();
  }

 private:
  void scan() {
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.partition = source_.group;
    request.start = view_of(start_);
    request.end = view_of(end_);
    request.max_items = kParentPageItems;
    request.max_bytes = kParentPageBytes;
    source_.storage->submit_scan(source_.calls->loop(), &request, this);
  }

  // A page of the journal ends with a whole write.
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    if (!status.ok()) return finish({status});
    std::span<const ScanItem> taken(items, count);
    while (stage_ == kReplayStage && !taken.empty() && journal_piece_continues(taken.back().key)) {
      taken = taken.first(taken.size() - 1);
    }
    if (taken.empty() && more && count != 0) return keep_and_continue({items, count});
    ParentPage page{status, std::move(kept_)};
    page.records.insert(page.records.end(), taken.begin(), taken.end());
    const bool has_rest = more || taken.size() != count;
    page.next = stage_ + (taken.empty() ? start_ : string_of(taken.back().key) + '\0');
    if (!has_rest && !after_end_.empty()) page.next = after_end_;
    page.is_current = !has_rest && after_end_.empty();
    finish(page);
  }

  void keep_and_continue(std::span<const ScanItem> pieces) {
    for (const ScanItem& piece : pieces) {
      const ByteView key = view_of(bytes_.emplace_back(text_of(piece.key)));
      kept_.push_back({key, view_of(bytes_.emplace_back(text_of(piece.value)))});
    }
    start_ = string_of(pieces.back().key) + '\0';
    scan();
  }

  void finish(const ParentPage& page) {
    done_(page);
    const std::function<void()> ended = ended_;
    delete this;
    ended();
  }

  const ParentSource source_;
  const std::function<void(const ParentPage&)> done_;
  const std::function<void()> ended_;
  char stage_ = kCopyStage;
  std::string start_;
  std::string end_;
  std::string after_end_;  // the next cursor once the range is exhausted; empty: it stays
  std::deque<std::string> bytes_;
  std::vector<ScanItem> kept_;  // points into bytes_
};

}  // namespace

void read_parent_page(const ParentSource& source, uint64_t attempt, std::string_view from,
                      std::string_view limit, std::function<void(const ParentPage&)> done) {
  (new ParentPageRead(source, std::move(done)))->start(attempt, from, limit);
}

}  // namespace grey::kv
