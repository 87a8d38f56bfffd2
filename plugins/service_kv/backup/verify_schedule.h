// Decides when this node compares the replicas: on request, when a round is due, after an
// interruption, and again for the shards that a scheduled round could not find equal.
#ifndef GREY_SERVICE_KV_VERIFY_SCHEDULE_H_
#define GREY_SERVICE_KV_VERIFY_SCHEDULE_H_

#include <memory>
#include <string>

#include "backup/frozen_views.h"
#include "backup/verification.h"
#include "backup/verify_ledger.h"

namespace grey::kv {

// On loop 0. `scope` runs the comparisons.
class VerifySchedule {
 public:
  // `period_ns`: between two scheduled rounds; 0: there are none.
  VerifySchedule(Scope* scope, RouterShared* shared, FrozenViews* views, uint64_t period_ns);

  // Spawn once, when the node knows the placement. It follows the topology of router 0.
  Async<> run();
  // An operator's request joins a requested run, and supersedes any other.
  void request();
  // The latest run of this node, see Verification::json().
  std::string json() const;
  // Handles message 55. False: malformed.
  bool receive(ByteView message);

 private:
  const Topology& topology() const { return *shared_->routers[0]->current_topology(); }
  bool is_reachable(uint32_t node) const;
  bool is_running() const { return latest_ && !latest_->over(); }
  bool is_responsible() const;
  bool can_repeat() const;
  Async<> resume_request();
  void defer_to_unshared_rounds();
  void tick();
  void begin_round(VerifyTrigger trigger);
  void begin_run(const VerifyProgress& progress, VerifyTrigger trigger);

  Scope* const scope_;
  RouterShared* const shared_;
  FrozenViews* const views_;
  const uint64_t period_ms_;
  VerifyLedger ledger_;
  std::shared_ptr<Verification> latest_;
  uint64_t responsible_since_ns_ = 0;
  uint64_t idle_since_ns_ = 0;
  uint64_t repeat_delay_ns_;
  bool is_requested_ = false;  // since a stored run was resumed
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERIFY_SCHEDULE_H_
