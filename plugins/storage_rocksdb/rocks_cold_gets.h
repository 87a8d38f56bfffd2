// Gets that must wait for the disk. Those of one event-loop iteration share a worker task, which
// requests all their blocks before it waits for any. The disk then works on many reads at once,
// however few workers there are, and a batch costs two thread switches instead of two per get.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_COLD_GETS_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_COLD_GETS_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/storage.h"
#include "rocks_direct_reads.h"
#include "rocks_engine.h"

namespace grey::rocks {

class ColdGets {
 public:
  ColdGets(Host* host, RocksEngine* engine);

  // See Storage::submit_get. It starts with the block that this thread's latest lookup has missed.
  void submit(Loop* loop, uint32_t partition, ByteView key, ValueDone* done);

 private:
  class Batch;

  void get_alone(Loop* loop, uint32_t partition, Buffer key, ValueDone* done) const;

  Host* const host_;
  RocksEngine* const engine_;
  const bool has_little_memory_;
  DirectReads reads_;
  std::vector<std::shared_ptr<Batch>> gathering_;  // by loop, and used only on that loop
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_COLD_GETS_H_
