// Checks the stored data of one partition. Optional: an engine that supports it returns this
// interface from Storage::query(). Storage::submit_verify() checks the whole engine instead.
// Like Storage, it may be used from the end of the plugin's start() until its stop().
#ifndef GREY_STORAGE_INTEGRITY_H_
#define GREY_STORAGE_INTEGRITY_H_

#include "grey/loop.h"
#include "grey/plugin.h"

namespace grey {

class StorageIntegrity : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.storage.integrity/1";

  // Reads the partition's current generation from its files, bypassing the engine's caches, and
  // verifies the checksums. Reads and writes may continue meanwhile. Completes on `loop` with ok,
  // with `corruption` or `io_error` if the partition must be replaced, or with another code (such
  // as `busy`) if nothing is known. The engine logs the file and offset.
  // `not_found` for a partition that is not open. Called on `loop`; does not block. `done` is
  // borrowed until it completes, exactly once. Several checks may be in progress at a time.
  virtual void submit_verify_partition(Loop* loop, uint32_t partition,
                                       Completion* done) noexcept = 0;

  // Whether the engine has found the partition's current generation corrupt, possibly in
  // background work that has no caller to report to. Committing an import or dropping the
  // partition resets it. Any thread; does not block. False for a partition that is not open.
  virtual bool is_corrupt(uint32_t partition) noexcept = 0;

 protected:
  ~StorageIntegrity() = default;
};

}  // namespace grey

#endif  // GREY_STORAGE_INTEGRITY_H_
