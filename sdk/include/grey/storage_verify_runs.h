// Checks many partitions without reading the files that they share again for each. Optional: an
// engine that has StorageIntegrity may also return this interface from Storage::query().
// Like Storage, it may be used from the end of the plugin's start() until its stop().
#ifndef GREY_STORAGE_VERIFY_RUNS_H_
#define GREY_STORAGE_VERIFY_RUNS_H_

#include <cstdint>

#include "grey/loop.h"
#include "grey/object.h"
#include "grey/plugin.h"

namespace grey {

class StorageVerifyRuns : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.storage_verify_runs/1";

  // Does a part of StorageIntegrity::submit_verify_partition(), such as one file, and completes in
  // the same way. It skips what earlier steps with the same `run` have read, for any partition;
  // another `run` reads everything again. The engine may forget a run that is not in use.
  // With ok, `bytes_read` is 0 if the partition has passed. Otherwise the caller pauses to limit
  // the rate, and calls again; it may also give up. The steps end although writes continue.
  // Called on `loop`; does not block. `bytes_read` and `done` are borrowed until the completion.
  virtual void submit_verify_step(Loop* loop, uint32_t partition, uint64_t run,
                                  uint64_t* bytes_read, Completion* done) noexcept = 0;

 protected:
  ~StorageVerifyRuns() = default;
};

}  // namespace grey

#endif  // GREY_STORAGE_VERIFY_RUNS_H_
