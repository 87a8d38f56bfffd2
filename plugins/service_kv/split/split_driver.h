// Takes a split forward while this node leads the parent (docs/architecture.md, "Splits").
//
// Each step starts from the control state and the parent's replicated state, so any leader can
// continue after a crash.
#ifndef GREY_SERVICE_KV_SPLIT_SPLIT_DRIVER_H_
#define GREY_SERVICE_KV_SPLIT_SPLIT_DRIVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "control/control.h"
#include "request/router.h"
#include "split/child_loader.h"
#include "split/slot_census.h"

namespace grey::kv {

// On the replica's loop. It keeps itself alive until its work, the leader's term or the router
// ends.
class SplitDriver final : public std::enable_shared_from_this<SplitDriver> {
 public:
  // For RouterShared::drive_split.
  static void start(Router* router, Control* control, ShardReplica* replica);

  SplitDriver(Router* router, Control* control, ShardReplica* replica);

 private:
  void step();
  void end();
  void log_outcome();
  void drive_plan(SplitPlanId plan, const Split& split);
  void supply_children(SplitPlanId plan);
  void abort_unplanned();
  void measure(SplitPlanId plan);
  void load(SplitPlanId plan, uint64_t attempt);
  void loaded(const std::string& obstacle);
  bool tries_to_seal();
  void commit(SplitPlanId plan);
  void abandon_sealed(SplitPlanId plan);
  void abandon(SplitPlanId plan, const std::string& why, bool failed);

  // Each of these ends a step.
  void pause(uint64_t delay_ns, std::string waits_for = "");
  void confirm_leadership();
  void propose(const SplitCommand& command);
  void change_control_state(ControlWriter::Edit edit);
  // Calls `next` if this node's control state is the newest, and otherwise pauses.
  void confirm_control_state(std::function<void()> next);

  bool leads();
  bool knows_state();
  bool may_read();
  void pace(uint64_t bytes);
  const Handover* readable_handover();
  const Handover& handover() const { return replica_->machine()->split().handover; }
  uint64_t now_ns() const { return router_->own_loop()->now_ns(); }

  Router* const router_;
  Control* const control_;
  ShardReplica* const replica_;
  const uint32_t group_;
  const uint64_t term_;
  const uint64_t generation_;  // see ReplicaHealth
  uint64_t resume_ns_ = 0;     // no page is loaded before then
  uint32_t logged_children_ = 0;
  bool is_confirmed_ = false;  // the replica has applied all entries of earlier terms

  // Of one plan.
  struct Progress {
    SplitPlanId plan = {};
    std::optional<SlotCensus> census = {};
    std::string census_cursor = first_split_cursor();
    uint32_t attempts = 0;
    std::unique_ptr<ChildLoader> loader = {};
    uint64_t next_drain_ns = 0;
    std::optional<uint64_t> sealed_ns = {};  // since when this leader has known of the seal
    uint64_t overdue_ms = 0;                 // see abandon_sealed()
    // Of a committed plan: when, and in which epoch, both children were found complete.
    uint64_t checked_ns = 0;
    uint64_t checked_epoch = 0;
  };
  Progress progress_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_SPLIT_DRIVER_H_
