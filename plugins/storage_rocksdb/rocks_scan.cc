#include "rocks_scan.h"

#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <algorithm>
#include <mutex>
#include <string>
#include <utility>

#include "grey/glue/engine.h"
#include "rocks_iterator.h"
#include "rocks_large_blocks.h"
#include "rocks_page_cache.h"

namespace grey::rocks {
namespace {

constexpr uint64_t kMostReserved = 1 << 20;  // for a page that may be as large as `max_bytes`

// An iterator and the bounds that it borrows.
class Cursor {
 public:
  Cursor(RocksEngine* engine, rocksdb::ReadOptions options, std::string lower, std::string upper,
         bool reverse)
      : lower_(std::move(lower)),
        upper_(std::move(upper)),
        lower_bound_(lower_),
        upper_bound_(upper_) {
    options.iterate_lower_bound = &lower_bound_;
    options.iterate_upper_bound = &upper_bound_;
    // What a compaction has replaced meanwhile is deleted by RocksDB's own threads, not by the one
    // that ends the iterator, which may be a loop.
    options.background_purge_on_iterator_cleanup = true;
    iterator_ = std::make_unique<CheckedIterator>(engine, options, reverse);
  }
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;

  CheckedIterator& iterator() { return *iterator_; }
  const std::string& upper() const { return upper_; }

  // Where a page has ended, as the `lower` of a scan that goes on there.
  std::string next;
  uint64_t bytes = 0;  // that it has given
  uint64_t made_at_ns = 0;

 private:
  const std::string lower_;
  const std::string upper_;
  const rocksdb::Slice lower_bound_;
  const rocksdb::Slice upper_bound_;
  std::unique_ptr<CheckedIterator> iterator_;
};

}  // namespace

// Seeking opens a table of every level and reads ahead in each of them: for pages of 256 KiB that
// was most of the work of a snapshot's sender. So a view goes on where its last page has ended.
//
// An iterator holds on to the tables and memtables of its beginning. It is not gone on with after a
// while, but one that nobody goes on with stays until the view is released.
class KeptCursor {
 public:
  // Null when there is none at this place.
  std::unique_ptr<Cursor> take(const std::string& lower, const std::string& upper,
                               uint64_t now_ns) {
    const std::lock_guard lock(mutex_);
    if (!cursor_ || cursor_->next != lower || cursor_->upper() != upper) return nullptr;
    return is_young(*cursor_, now_ns) ? std::move(cursor_) : nullptr;
  }
  // The one before it ends.
  void keep(std::unique_ptr<Cursor> cursor, uint64_t now_ns) {
    if (!is_young(*cursor, now_ns)) return;
    const std::lock_guard lock(mutex_);
    std::swap(cursor_, cursor);
  }

 private:
  static bool is_young(const Cursor& cursor, uint64_t now_ns) {
    constexpr uint64_t kMostBytes = 32 << 20;
    constexpr uint64_t kMostNs = 2'000'000'000;
    return cursor.bytes < kMostBytes && now_ns - cursor.made_at_ns < kMostNs;
  }

  std::mutex mutex_;
  std::unique_ptr<Cursor> cursor_;
};

namespace {

class Scan {
 public:
  Scan(const ScanRequest& request, uint32_t partition, uint64_t generation)
      : request_(request),
        partition_(partition),
        generation_(generation),
        lower_(data_prefix(partition, generation)),
        upper_(lower_) {
    lower_.append(text_of(request.start));
    if (request.end.size != 0) {
      upper_.append(text_of(request.end));
    } else {
      upper_ = data_prefix(partition, generation + 1);
    }
  }

  // Of the newest state.
  ScanPage run(RocksEngine* engine) {
    ScanPage page;
    if (lower_ >= upper_) return page;
    rocksdb::ManagedSnapshot snapshot(engine->db());
    rocksdb::ReadOptions options;
    options.snapshot = snapshot.snapshot();
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
    uint64_t& skipped = rocksdb::get_perf_context()->internal_delete_skipped_count = 0;
    LargeBlockGuard guard;
    Cursor cursor(engine, options, lower_, upper_, request_.reverse != 0);
    KeyRange passed = fill(engine, cursor, page);
    engine->tombstones().record(std::move(passed), skipped);
    return engine->is_current(partition_, generation_) ? std::move(page)
                                                       : replaced(StatusCode::busy);
  }

  // Of a frozen one: who reads that reads all of it, once, page by page.
  ScanPage run(RocksEngine* engine, const rocksdb::Snapshot* snapshot, KeptCursor* kept) {
    ScanPage page;
    if (lower_ >= upper_) return page;
    const UncachedReads uncached;
    page.reserve(std::min(request_.max_bytes, kMostReserved));
    const uint64_t now_ns = engine->options().env->NowNanos();
    LargeBlockGuard guard(request_.max_bytes);
    std::unique_ptr<Cursor> cursor;
    if (!request_.reverse) cursor = kept->take(lower_, upper_, now_ns);
    if (!cursor) {
      rocksdb::ReadOptions options;
      options.snapshot = snapshot;
      options.fill_cache = false;
      options.readahead_size = read_ahead_bytes(engine);
      cursor = std::make_unique<Cursor>(engine, options, lower_, upper_, request_.reverse != 0);
      cursor->made_at_ns = now_ns;
    }
    fill(engine, *cursor, page);
    // The quarantine does not track what it hides of replaced generations.
    if (engine->quarantine().has_ever_masked() && !engine->is_current(partition_, generation_)) {
      return replaced(StatusCode::expired);
    }
    if (request_.reverse || !page.more || guard.has_read_large_block()) return page;
    cursor->next = lower_.substr(0, kDataPrefixBytes);
    cursor->next.append(page.last_key()).push_back('\0');
    cursor->bytes += page.bytes();
    kept->keep(std::move(cursor), now_ns);
    return page;
  }

 private:
  // RocksDB reads ahead in the index and the data of each table, also beyond the partition's end.
  uint64_t read_ahead_bytes(RocksEngine* engine) const {
    constexpr uint64_t kPartitionDivisor = 16;
    if (engine->quarantine().is_masking()) return 0;
    return std::min(request_.max_bytes, engine->partition_bytes(partition_) / kPartitionDivisor);
  }

  static ScanPage replaced(StatusCode code) {
    ScanPage page;
    page.status = make_status(code, "the partition was replaced during the scan");
    return page;
  }

  // Returns the keys that the iterator has passed.
  KeyRange fill(RocksEngine* engine, Cursor& cursor, ScanPage& page) const {
    CheckedIterator& it = cursor.iterator();
    while (it.valid() && take(it, page)) it.advance();
    KeyRange passed{lower_, upper_};
    if (it.valid()) (request_.reverse ? passed.from : passed.to) = it.key().ToString();
    page.status = engine->read_status(it.status(), passed);
    return passed;
  }

  // Where only keys are asked for no value is touched.
  bool take(const CheckedIterator& it, ScanPage& page) const {
    rocksdb::Slice key = it.key();
    key.remove_prefix(kDataPrefixBytes);
    return page.take(request_, bytes_of(key),
                     request_.keys_only ? ByteView{nullptr, 0} : bytes_of(it.value()));
  }

  const ScanRequest request_;
  const uint32_t partition_;
  const uint64_t generation_;
  std::string lower_;
  std::string upper_;
};

}  // namespace

void submit_scan(RocksEngine* engine, ScanBatches* batches, Loop* loop, const ScanRequest& request,
                 uint32_t partition, uint64_t generation, ScanDone* done) {
  auto read = [engine, scan = Scan(request, partition, generation)]() mutable {
    return scan.run(engine);
  };
  batches->submit(loop, request.max_items, std::move(read), done);
}

RocksView::RocksView(RocksEngine* engine, Workers* workers, uint32_t partition,
                     const Position& position)
    : engine_(engine),
      workers_(workers),
      partition_(partition),
      position_(position),
      snapshot_(engine->view_snapshot()),
      kept_(std::make_shared<KeptCursor>()) {}

void RocksView::position(uint64_t* applied_index, uint64_t* applied_term) noexcept {
  *applied_index = position_.applied_index;
  *applied_term = position_.applied_term;
}

void RocksView::submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept {
  auto read = [engine = engine_, scan = Scan(*request, partition_, position_.generation),
               snapshot = snapshot_,
               kept = kept_]() mutable { return scan.run(engine, snapshot.get(), kept.get()); };
  scan_on_worker(workers_, loop, done, std::move(read));
}

}  // namespace grey::rocks
