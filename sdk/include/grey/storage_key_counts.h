// Estimated key counts, for the cluster's status. Optional: an engine that can estimate them
// returns this interface from Storage::query(). Like Storage, it may be used from the end of the
// plugin's start() until its stop().
#ifndef GREY_STORAGE_KEY_COUNTS_H_
#define GREY_STORAGE_KEY_COUNTS_H_

#include "grey/bytes.h"
#include "grey/object.h"
#include "grey/status.h"

namespace grey {

class StorageKeyCounts : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.storage.key_counts/1";

  // Estimates the number of keys from `start`, inclusive, to `end`, exclusive; `start` is less than
  // `end`. Overwritten and deleted keys should not count, and buffered writes should. The engine
  // may read its write buffer and a few MiB of the partition, but never all of a large one.
  // `not_found` for a partition that is not open. After any error the count is unknown.
  // Blocking: on a worker. Writes, imports and other estimates may run meanwhile; return `busy` if
  // they prevent an estimate. The bounds are borrowed for the call.
  virtual Status estimate_keys(uint32_t partition, ByteView start, ByteView end,
                               uint64_t* count) noexcept = 0;

 protected:
  ~StorageKeyCounts() = default;
};

}  // namespace grey

#endif  // GREY_STORAGE_KEY_COUNTS_H_
