// How a storage engine shares its disk with the consensus log. Optional: an engine that supports it
// answers Storage::query() with this interface. The consensus plugin calls it, and decides when the
// disk is too full for new data (GroupStatus::no_space). A plugin that does not call it can fill
// the disk so far that the engine cannot flush.
#ifndef GREY_STORAGE_SPACE_H_
#define GREY_STORAGE_SPACE_H_

#include "grey/object.h"

namespace grey {

// Both methods are called on a worker, a few times a second. They may be called before the engine
// has started and after it has stopped.
class StorageSpace : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.storage.space/1";

  // Free disk space that the engine needs to flush what it has buffered and to reclaim deleted
  // data. The node refuses new data before it would use this space.
  virtual uint64_t reserved_bytes() noexcept = 0;

  // Asks the engine to flush and to return the space of deleted data to the file system, in the
  // background. Repeated for as long as disk space is low.
  virtual void reclaim() noexcept = 0;

 protected:
  ~StorageSpace() = default;
};

}  // namespace grey

#endif  // GREY_STORAGE_SPACE_H_
