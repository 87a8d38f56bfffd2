// Changes the control state: whoever wants a change says what to make of the newest state, and may
// be asked again when somebody else was faster.
#ifndef GREY_SERVICE_KV_CONTROL_WRITER_H_
#define GREY_SERVICE_KV_CONTROL_WRITER_H_

#include <deque>
#include <functional>
#include <memory>

#include "control/control_query.h"
#include "layout/control_state.h"

namespace grey::kv {

// Everything on loop 0.
class ControlWriter final : private OperationSink, private Task {
 public:
  // Makes the change in the state it is given; false: there is nothing to change (any more). It is
  // given the newest state each time, so what was done without an answer is seen as done.
  using Edit = std::function<bool(ControlState* state)>;
  // `ok`: so it is, durably. Anything else: it may be so, or may yet be.
  using Done = std::function<void(KvCode code)>;

  // `router` is that of loop 0; `founding`: the state of a cluster that has none yet.
  ControlWriter(Router* router, ControlState founding);

  void change(Edit edit, uint64_t deadline_ns, Done done);
  Async<KvCode> change(Edit edit, uint64_t deadline_ns) {
    Awaited<KvCode> code;
    change(std::move(edit), deadline_ns, code.callback());
    co_return co_await code;
  }
  bool idle() const { return changes_.empty(); }
  // What this node has read last; null: no state yet.
  void set_state(std::shared_ptr<const ControlState> state);
  // Those who wait are answered `starting`. `stopped` once nothing calls any more.
  void stop(std::function<void()> stopped);

 private:
  struct Change {
    Edit edit;
    uint64_t deadline_ns;
    Done done;
  };

  void run() noexcept override;
  void begin();
  void confirmed(KvCode code, uint64_t revision);
  void propose();
  void operation_done(Operation* operation) noexcept override;
  void retry(KvCode why);
  void finish(KvCode code);
  uint64_t revision() const { return state_ ? state_->revision : 0; }

  Router* router_;
  Loop* loop_;
  const ControlState founding_;
  std::shared_ptr<const ControlState> state_;
  ControlQuery query_;
  std::deque<Change> changes_;    // the first one is under way
  uint64_t wanted_revision_ = 0;  // that state_ has to show before the change is made
  bool waiting_ = false;          // for that
  bool proposed_ = false;
  KvCode latest_ = KvCode::no_quorum;  // why it is not done yet
  Ref<Timer> timer_;
  std::function<void()> stopped_;
};

// What makes `after` of `before` in one step: nothing is done if the state has another revision.
Buffer control_change(const ControlState& before, const ControlState& after);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_WRITER_H_
