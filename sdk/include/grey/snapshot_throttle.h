// Lets the service change the limits of snapshot transfers while the node runs.
#ifndef GREY_SNAPSHOT_THROTTLE_H_
#define GREY_SNAPSHOT_THROTTLE_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// An optional interface of Consensus: query that object for it. Any thread, after the plugin has
// started. Both limits are per node and direction, and last until the next call or a restart.
class SnapshotThrottle : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.snapshot_throttle/1";

  // Replaces the configured rate, also for transfers in progress. 0 restores it.
  virtual void override_rate(uint64_t bytes_per_second) noexcept = 0;

  // Allows `count` more concurrent transfers than configured. Lowering it aborts none.
  virtual void set_extra_transfers(uint32_t count) noexcept = 0;

 protected:
  ~SnapshotThrottle() = default;
};

}  // namespace grey

#endif  // GREY_SNAPSHOT_THROTTLE_H_
