// A few keys of each table, chosen by the disk space that they take. Looking them up estimates how
// much of the table is deleted, without reading it (docs/formats/rocksdb-keys.md).
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TABLE_SAMPLES_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TABLE_SAMPLES_H_

#include <rocksdb/env.h>
#include <rocksdb/metadata.h>
#include <rocksdb/table_properties.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace grey::rocks {

struct TableSample {
  std::string key;
  uint64_t table_bytes = 0;  // of the part of the table that this key represents
  uint64_t entry_bytes = 0;  // of the key and its value; 0 for a tombstone
};

// Stores the samples as a property of each new table.
std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> make_table_sampler();

// A table of an earlier release has no such property, and is read whole. Adds to `bytes_read`.
// Empty if the table cannot be opened. Blocking.
std::optional<std::vector<TableSample>> read_samples(rocksdb::Env* env,
                                                     const rocksdb::SstFileMetaData& table,
                                                     uint64_t* bytes_read);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_TABLE_SAMPLES_H_
