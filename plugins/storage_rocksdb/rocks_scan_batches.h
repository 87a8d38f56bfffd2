// Gives a worker several small scans at a time. A listing reads a few keys from every partition,
// and waking a thread costs more than such a scan.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_SCAN_BATCHES_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_SCAN_BATCHES_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "grey/glue/engine.h"

namespace grey::rocks {

class ScanBatches {
 public:
  // Low enough that a listing from the disk still uses several workers.
  static constexpr size_t kMaxScans = 8;
  static constexpr uint64_t kMaxItems = 512;

  ScanBatches(Workers* workers, uint32_t loops) : workers_(workers), gathering_(loops) {}

  // As scan_on_worker(). The scan starts by the end of the loop's iteration.
  void submit(Loop* loop, uint32_t max_items, std::function<ScanPage()> read, ScanDone* done);

 private:
  class Batch;

  Workers* const workers_;
  std::vector<std::weak_ptr<Batch>> gathering_;  // by loop
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_SCAN_BATCHES_H_
