// Holds the operations for groups that a loop does not know yet, and gets the control state that
// they, and those that have met a split, are waiting for.
#ifndef GREY_SERVICE_KV_REQUEST_TOPOLOGY_WAIT_H_
#define GREY_SERVICE_KV_REQUEST_TOPOLOGY_WAIT_H_

#include <cstdint>
#include <functional>
#include <vector>

#include "request/internal_calls.h"
#include "request/operation.h"

namespace grey::kv {

// A linearizable read whose revision is that of the newest control state.
InternalCall control_revision_read(uint64_t deadline_ns);

// On one loop.
class TopologyWait {
 public:
  explicit TopologyWait(InternalCalls* calls) : calls_(calls) {}

  // Reads the control group for a short while. That makes this node's replica apply what is
  // committed, which it would otherwise do in batches.
  void hurry();

  void hold(Operation* operation);
  // Removes the operations that `selects`, in order of arrival.
  std::vector<Operation*> take(const std::function<bool(const Operation&)>& selects);
  bool is_empty() const { return held_.empty(); }

 private:
  Async<> read_control_group();

  InternalCalls* const calls_;
  uint64_t hurry_until_ns_ = 0;
  bool is_reading_ = false;
  std::vector<Operation*> held_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_TOPOLOGY_WAIT_H_
