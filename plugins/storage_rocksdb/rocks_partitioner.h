// Where compactions end one table and begin the next.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_PARTITIONER_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_PARTITIONER_H_

#include <rocksdb/sst_partitioner.h>

#include <cstdint>
#include <memory>

namespace grey::rocks {

// Such a key fills a data block, which ends at 90% of 4 KiB, and so has its own index entry.
inline constexpr uint64_t kLongKeyBytes = 3600;

// A table that spans two partitions stands in the way of an import between them: the imported table
// then does not fit into its level, and is compacted on its way down. So tables end with their
// partition and generation, if they are not small: from 1 MiB on in the lowest level, from 4 in
// others.
//
// A table also ends once its long keys have added `max_index_bytes` to its index. RocksDB holds
// that about eight times until the table is finished, and the size limit of a table does not bound
// it, because keys that share a long prefix compress well.
std::shared_ptr<rocksdb::SstPartitionerFactory> make_partitioner_factory(uint64_t max_index_bytes);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_PARTITIONER_H_
