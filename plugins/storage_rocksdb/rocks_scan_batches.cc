#include "rocks_scan_batches.h"

#include <utility>

namespace grey::rocks {

class ScanBatches::Batch : public std::enable_shared_from_this<Batch> {
 public:
  explicit Batch(Loop* loop) : loop_(loop) { scans_.reserve(kMaxScans); }

  [[nodiscard]] bool accepts(uint32_t items) const {
    return !started_ && scans_.size() < kMaxScans && items_ + items <= kMaxItems;
  }

  void add(uint32_t items, std::function<ScanPage()> read, ScanDone* done) {
    items_ += items;
    scans_.push_back({std::move(read), done, {}});
  }

  void start(Workers* workers) {
    started_ = true;
    if (grey::submit(workers, [self = shared_from_this()] { self->read_all(); })) return;
    for (Entry& scan : scans_) {
      scan.page.status = make_status(StatusCode::busy, "the worker queue is full");
    }
    respond();
  }

 private:
  struct Entry {
    std::function<ScanPage()> read;
    ScanDone* done;
    ScanPage page;
  };

  void read_all() {
    for (Entry& scan : scans_) scan.page = std::exchange(scan.read, nullptr)();
    respond();
  }

  void respond() {
    post(loop_, [scans = std::move(scans_)] {
      for (const Entry& scan : scans) scan.page.deliver(scan.done);
    });
  }

  Loop* const loop_;
  bool started_ = false;  // loop only
  uint64_t items_ = 0;
  std::vector<Entry> scans_;  // the worker's once the batch has started
};

void ScanBatches::submit(Loop* loop, uint32_t max_items, std::function<ScanPage()> read,
                         ScanDone* done) {
  if (max_items > kMaxItems / 2 || !loop->is_current()) {
    return scan_on_worker(workers_, loop, done, std::move(read));
  }
  std::shared_ptr<Batch> batch = gathering_[loop->index()].lock();
  if (!batch || !batch->accepts(max_items)) {
    gathering_[loop->index()] = batch = std::make_shared<Batch>(loop);
    auto start = [batch, workers = workers_] { batch->start(workers); };
    loop->defer(TurnPhase::flush, new OnceTask<decltype(start)>(std::move(start)));
  }
  batch->add(max_items, std::move(read), done);
}

}  // namespace grey::rocks
