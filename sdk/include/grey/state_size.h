// The size of a group's state (an extension of grey::StateMachine).
#ifndef GREY_STATE_SIZE_H_
#define GREY_STATE_SIZE_H_

#include <cstdint>

namespace grey {

// Lets a consensus plugin compare the cost of a snapshot with that of replaying its log.
class StateSize {
 public:
  static constexpr char kInterfaceId[] = "grey.state_machine.size/1";

  // About how many bytes a snapshot would take; 0: unknown. On the group's loop. It may read a few
  // pages, so ask every few seconds at most.
  virtual uint64_t state_bytes() noexcept = 0;

 protected:
  ~StateSize() = default;
};

}  // namespace grey

#endif  // GREY_STATE_SIZE_H_
