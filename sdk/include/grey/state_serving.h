// Whether clients depend on a group (an extension of grey::StateMachine).
#ifndef GREY_STATE_SERVING_H_
#define GREY_STATE_SERVING_H_

namespace grey {

// Lets a consensus plugin tell an outage from a group that needs no leader at present, such as a
// new shard that a split is still copying. It affects only logs and metrics, never elections.
// A group whose state machine lacks this interface always counts as serving.
class StateServing {
 public:
  static constexpr char kInterfaceId[] = "grey.state_machine.serving/1";

  // False while no client request is routed to the group. On the group's loop, also inside
  // Consensus::open_group(). It is cheap, and its result may change at any time.
  virtual bool is_serving() noexcept = 0;

 protected:
  ~StateServing() = default;
};

}  // namespace grey

#endif  // GREY_STATE_SERVING_H_
