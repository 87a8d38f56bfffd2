// Takes the groups that are led on one loop to their targets, one step at a time
// (control/keeper.h).
#ifndef GREY_SERVICE_KV_KEEPERS_H_
#define GREY_SERVICE_KV_KEEPERS_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "runtime/alarm.h"
#include "control/keeper.h"
#include "request/router.h"

namespace grey::kv {

// Everything on its loop. The router owns the jobs, and ends them at shutdown.
class Keepers {
 public:
  // The consensus plugin does not support `replicas` as the control group's configuration.
  using Refused = std::function<void(const std::vector<ReplicaPlacement>& replicas, Status why)>;

  Keepers(Router* router, Refused refused);

  // The topology has changed, or a group has another leader.
  void look();

 private:
  // The last step towards a target cannot be seen afterwards, so it is remembered.
  struct Arrival {
    uint64_t term = 0;
    uint64_t generation = 0;
    bool operator==(const Arrival&) const = default;
  };

  struct Refusal {
    uint64_t generation = 0;  // of the target
    std::string text;
  };

  KeeperStep step_of(ShardReplica* replica, uint64_t* term) const;
  Async<> confirm_and_act(std::map<uint32_t, uint64_t> terms);
  void act(const std::map<uint32_t, uint64_t>& terms);
  Async<> take(ShardReplica* replica, KeeperStep step, uint64_t term);

  Router* router_;
  const Refused refused_;
  Scope* const scope_;
  Alarm next_look_{scope_, [this] { look(); }};
  bool is_confirming_ = false;
  std::map<uint32_t, Arrival> arrived_;  // by group
  std::map<uint32_t, Refusal> refusals_;  // by group
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_KEEPERS_H_
