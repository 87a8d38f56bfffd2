// Writes items of any shards into the partitions of a storage engine, many at once.
#ifndef GREY_SERVICE_KV_PARTITION_FILLER_H_
#define GREY_SERVICE_KV_PARTITION_FILLER_H_

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "grey/backup/format.h"
#include "grey/host.h"
#include "grey/storage.h"
#include "shard/lease_id.h"
#include "shard/value_record.h"

namespace grey::kv {

// Borrows the item's value.
ValueRecord restored_record(const backup::Item& item, uint64_t revision);

// Blocking, on one thread that is no loop's.
class PartitionFiller {
 public:
  // Every batch carries this position.
  PartitionFiller(Host* host, Storage* storage, uint64_t applied_index, uint64_t applied_term)
      : host_(host), storage_(storage), index_(applied_index), term_(applied_term) {}

  Status open(uint32_t partition);
  // Copies the item. Writes when much has gathered.
  Status add(uint32_t partition, const backup::Item& item, uint64_t revision);
  // Adds the timer or the lease of a restored_record() that is stored in another way.
  Status add_expiry(uint32_t partition, ByteView key, const ValueRecord& record);
  // Erases the watch history and the change journal, so that their readers notice the gap.
  void erase_history(uint32_t partition);
  // Notes that the shard continues after a loss, so that its keyspaces raise their revisions.
  void note_loss(uint32_t partition);
  // Writes what has gathered, also the position of partitions without items, and makes it durable.
  Status finish();
  // Whether the engine says so, after finish().
  bool is_durable() const;

 private:
  void keep(uint32_t partition, const std::string& key, const std::string& value);
  void restore_lease(uint32_t partition, ByteView key, const LeaseId& id);
  Status write();

  Host* host_;
  Storage* storage_;
  const uint64_t index_;
  const uint64_t term_;
  std::map<uint32_t, std::vector<WriteOp>> ops_;   // by partition, of all that are open
  std::vector<std::unique_ptr<uint8_t[]>> bytes_;  // of ops_
  uint64_t gathered_ = 0;
  std::map<uint32_t, std::set<LeaseId>> leases_;  // by partition
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PARTITION_FILLER_H_
