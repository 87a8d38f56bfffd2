// Changes the control state: whoever wants a change says what to make of the newest state, and may
// be asked again when somebody else was faster.
#ifndef GREY_SERVICE_KV_CONTROL_WRITER_H_
#define GREY_SERVICE_KV_CONTROL_WRITER_H_

#include <functional>
#include <memory>

#include "layout/control_state.h"
#include "request/router.h"

namespace grey::kv {

// Everything on loop 0.
class ControlWriter {
 public:
  // Makes the change in the state it is given; false: there is nothing to change (any more). It is
  // given the newest state each time, so what was done without an answer is seen as done.
  using Edit = std::function<bool(ControlState* state)>;

  // `router` is that of loop 0; `founding`: the state of a cluster that has none yet.
  ControlWriter(Scope* scope, Router* router, ControlState founding);

  // Makes one change at a time, in order. After `ok` it is durable; after any other code it may
  // still take effect. Returns `starting` as soon as the writer's scope stops. `edit` is called
  // neither inside the call nor after the result, so it may refer to the awaiting job's variables.
  Async<KvCode> change(Edit edit, uint64_t deadline_ns);
  bool idle() const { return finished_ == requested_; }
  // What this node has read last; null: no state yet.
  void set_state(std::shared_ptr<const ControlState> state);

 private:
  Async<KvCode> write(Edit edit, uint64_t deadline_ns);
  Async<KvCode> catch_up();
  uint64_t revision() const { return state_ ? state_->revision : 0; }

  Scope* const scope_;
  Router* const router_;
  const ControlState founding_;
  std::shared_ptr<const ControlState> state_;
  Signal state_changed_;
  uint64_t requested_ = 0;  // counts changes
  uint64_t finished_ = 0;
  Signal turn_ended_;
};

// What makes `after` of `before` in one step: nothing is done if the state has another revision.
Buffer control_change(const ControlState& before, const ControlState& after);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_WRITER_H_
