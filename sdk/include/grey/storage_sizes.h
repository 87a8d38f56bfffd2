// How large each partition of a storage engine is, for whoever spreads partitions over nodes. An
// engine need not know; one that does answers Storage::query() with this.
// Like Storage, it may be used from the end of the plugin's start() until its stop().
#ifndef GREY_STORAGE_SIZES_H_
#define GREY_STORAGE_SIZES_H_

#include "grey/object.h"

namespace grey {

class StorageSizes : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.storage.sizes/1";

  // About how many bytes of disk (of memory, for an engine without a disk) the partition takes, as
  // the engine can tell without reading its data: half or twice as many may be true, and what was
  // deleted may count for a while. 0 for one that is not open. Any thread; reads a few pages, so
  // ask every few seconds at most.
  // It is also called on event loops, so it must not wait for a flush or a compaction.
  virtual uint64_t partition_bytes(uint32_t partition) noexcept = 0;

 protected:
  ~StorageSizes() = default;
};

}  // namespace grey

#endif  // GREY_STORAGE_SIZES_H_
