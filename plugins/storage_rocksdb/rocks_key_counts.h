// Estimates key counts by sampling. RocksDB's own estimates count every version of a key and cannot
// be limited to a partition.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_KEY_COUNTS_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_KEY_COUNTS_H_

#include "grey/glue/plugin.h"
#include "grey/storage_key_counts.h"
#include "rocks_engine.h"

namespace grey::rocks {

class RocksKeyCounts final : public InterfaceOf<StorageKeyCounts> {
 public:
  RocksKeyCounts(Object* owner, RocksEngine* engine) : InterfaceOf(owner), engine_(engine) {}

  Status estimate_keys(uint32_t partition, ByteView start, ByteView end,
                       uint64_t* count) noexcept override;

 private:
  RocksEngine* engine_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_KEY_COUNTS_H_
