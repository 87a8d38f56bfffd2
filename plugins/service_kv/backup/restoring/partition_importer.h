// Stores restored items through StorageImport, which writes each record once.
//
// An import needs ascending keys. A partition whose items arrive in another order keeps what has
// been imported, and takes the rest as ordinary writes.
#ifndef GREY_SERVICE_KV_BACKUP_RESTORING_PARTITION_IMPORTER_H_
#define GREY_SERVICE_KV_BACKUP_RESTORING_PARTITION_IMPORTER_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "backup/partition_filler.h"
#include "grey/glue/ref.h"
#include "shard/arena.h"

namespace grey::kv {

// Blocking, on one thread that is no loop's.
class PartitionImporter {
 public:
  // `index` is the partitions' position and the records' revision.
  PartitionImporter(Host* host, Storage* storage, uint64_t index, uint64_t term);

  // So many can be in progress. Further partitions get ordinary writes.
  uint32_t max_imports() const { return max_imports_; }

  Status open(uint32_t partition);
  // Copies the item.
  Status add(uint32_t partition, const backup::Item& item);
  // Commits the partition's import, if it has one. Later items become ordinary writes.
  Status end_import(uint32_t partition);
  Status end_imports();
  // As in PartitionFiller.
  Status finish();
  bool is_durable() const { return filler_.is_durable(); }

 private:
  struct Import {
    Ref<StorageImport> target;
    Arena arena;
    std::vector<ScanItem> items;
    std::string last_key;  // a user's key
    bool has_expiries = false;
  };

  Status begin_import(uint32_t partition);
  Status write(Import* import);
  Status index_expiries(uint32_t partition);

  Loop* const loop_;
  Storage* const storage_;
  const uint64_t index_;
  const uint64_t term_;
  const uint32_t max_imports_;
  PartitionFiller filler_;     // has the partitions that are in neither of the following
  std::set<uint32_t> unused_;  // partitions without an item
  std::map<uint32_t, Import> imports_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_RESTORING_PARTITION_IMPORTER_H_
