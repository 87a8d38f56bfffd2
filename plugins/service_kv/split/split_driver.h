// Takes a split forward while this node leads the parent (docs/architecture.md, "Splits").
//
// Each step starts from the control state and the parent's replicated state, so any leader can
// continue after a crash.
#ifndef GREY_SERVICE_KV_SPLIT_SPLIT_DRIVER_H_
#define GREY_SERVICE_KV_SPLIT_SPLIT_DRIVER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "control/control.h"
#include "request/router.h"
#include "split/child_loader.h"
#include "split/slot_census.h"

namespace grey::kv {

// A job on the replica's loop, until its work, the leader's term or the router ends.
class SplitDriver final {
 public:
  // For RouterShared::drive_split.
  static void start(Router* router, Control* control, ShardReplica* replica);

 private:
  // What follows a step.
  struct Pause {
    uint64_t delay_ns = 0;
    std::string waits_for = {};
  };
  static Pause retry(std::string waits_for = "");

  SplitDriver(Router* router, Control* control, ShardReplica* replica);

  static Async<> drive(Router* router, Control* control, ShardReplica* replica);
  Async<> run_steps();
  bool has_work() const;
  void log_outcome();

  Async<Pause> step();
  Async<Pause> drive_plan(SplitPlanId plan, const Split& split);
  Async<Pause> supply_children(SplitPlanId plan);
  Async<Pause> abort_unplanned();
  Async<Pause> measure(SplitPlanId plan);
  Async<Pause> begin_copy(SplitPlanId plan, const SlotCensus& census);
  Async<Pause> await_forks(SplitPlanId plan);
  Async<Pause> load(SplitPlanId plan, uint64_t attempt);
  Async<Pause> drain_and_seal(SplitPlanId plan, uint64_t attempt);
  Async<Pause> commit(SplitPlanId plan);
  Async<Pause> abandon_sealed(SplitPlanId plan);
  Async<Pause> abandon(SplitPlanId plan, const std::string& why, bool failed);
  Async<Pause> propose(SplitCommand command);
  Async<Pause> change_control_state(ControlWriter::Edit edit);

  // These return nothing if the step may continue.
  Async<std::optional<Pause>> confirm_control_state();
  std::optional<Pause> pause_before_read();

  bool leads();
  bool knows_state();
  void pace(uint64_t bytes);
  uint64_t copy_rate();  // in bytes per second; UINT64_MAX: unlimited
  void renew_throttle();
  void credit_writers(ChildLoader::Advance advance);
  const Handover* readable_handover();
  const Handover& handover() const { return replica_->machine()->split().handover; }
  uint64_t now_ns() const { return router_->own_loop()->now_ns(); }

  Router* const router_;
  Control* const control_;
  ShardReplica* const replica_;
  const uint32_t group_;
  const uint64_t term_;
  const uint64_t generation_;  // see ReplicaHealth
  // The last read, which delays the next one according to copy_rate().
  uint64_t paced_ns_ = 0;
  uint64_t paced_bytes_ = 0;
  uint32_t logged_children_ = 0;

  // Of one plan.
  struct Progress {
    SplitPlanId plan = {};
    uint64_t journaled_before = 0;  // see SplitThrottle::journaled_bytes
    std::optional<SlotCensus> census = {};
    std::string census_cursor = first_split_cursor();
    uint32_t attempts = 0;
    std::unique_ptr<ChildLoader> loader = {};
    bool has_reached_children = false;
    uint64_t next_drain_ns = 0;
    std::optional<uint64_t> sealed_ns = {};  // since when it is sealed without an advance
    uint64_t overdue_ms = 0;                 // see abandon_sealed()
    // Of a committed plan: when, and in which epoch, both children were found complete.
    uint64_t checked_ns = 0;
    uint64_t checked_epoch = 0;
  };
  Progress progress_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_SPLIT_DRIVER_H_
