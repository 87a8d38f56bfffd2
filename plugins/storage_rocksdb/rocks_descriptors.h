// What the engine does when the process has few file descriptors, or none left for a while.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_DESCRIPTORS_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_DESCRIPTORS_H_

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>

namespace grey::rocks {

// The tables that may be open at once: `wanted`, but no more than an eighth of the files that the
// process may have open, since each can take three descriptors.
int most_open_tables(int64_t wanted);

// `target`, but for files that cannot be opened for want of a descriptor: to RocksDB that looks
// like a full disk, which it waits for, and not like a fault, after which it would write no more.
std::shared_ptr<rocksdb::FileSystem> waiting_for_descriptors(
    std::shared_ptr<rocksdb::FileSystem> target);

// Whether that is what a status speaks of.
bool lacks_descriptor(const rocksdb::Status& status);

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_DESCRIPTORS_H_
