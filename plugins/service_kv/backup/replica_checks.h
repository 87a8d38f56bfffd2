// Whether the replicas of each shard are equal: when somebody asks, and on a schedule. This node's
// share in the comparisons of others.
#ifndef GREY_SERVICE_KV_REPLICA_CHECKS_H_
#define GREY_SERVICE_KV_REPLICA_CHECKS_H_

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "backup/frozen_views.h"
#include "backup/replica_inspector.h"
#include "backup/scrub_schedule.h"
#include "backup/verify_schedule.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0.
class ReplicaChecks final : public JobComponent {
 public:
  // `period_ns`: between two comparisons by themselves; 0: there are none.
  ReplicaChecks(RouterShared* shared, FrozenViews* views, uint64_t period_ns);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  // Begins a comparison, unless one is under way; a request supersedes a scheduled run. False: this
  // node does not serve yet.
  bool begin();
  // The latest one that this node made, see Verification::json().
  std::string json() const { return schedule_.json(); }

  void listen(PeerRpc* rpc) override;

 private:
  using Check = std::function<Async<>(ReplicaInspector*)>;

  Async<> with_inspector(uint32_t group, Check check, uint64_t run = 0);
  Async<> inspect(uint32_t from, InspectionRequest request);
  Async<> scrub(uint32_t group, uint64_t run = 0);
  void scrub_suspects();
  void demote_outvoted();

  RouterShared* shared_;
  Host* host_;
  FrozenViews* views_;
  std::shared_ptr<const Topology> topology_;
  VerifySchedule schedule_;
  ScrubSchedule scrubs_;
  std::set<uint32_t> scrubbing_;  // groups
  uint64_t scrub_control_at_ns_ = 0;
  uint64_t control_run_ = 0;  // that has last checked the control group
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REPLICA_CHECKS_H_
