// Takes the groups that are led on one loop to their targets, one step at a time
// (control/keeper.h).
#ifndef GREY_SERVICE_KV_KEEPERS_H_
#define GREY_SERVICE_KV_KEEPERS_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "control/control_query.h"
#include "control/keeper.h"

namespace grey::kv {

// Everything on its loop.
class Keepers final : private Task {
 public:
  // The consensus plugin does not support `replicas` as the control group's configuration.
  using Refused = std::function<void(const std::vector<ReplicaPlacement>& replicas, Status why)>;

  Keepers(Router* router, Refused refused);

  // The topology has changed, or a group has another leader.
  void look();
  // `stopped` once nothing calls any more; perhaps inside the call.
  void stop(std::function<void()> stopped);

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

  void run() noexcept override { look(); }
  KeeperStep step_of(ShardReplica* replica, uint64_t* term) const;
  void act(const std::map<uint32_t, uint64_t>& terms);
  void take(ShardReplica* replica, const KeeperStep& step, uint64_t term);

  Router* router_;
  const Refused refused_;
  Loop* loop_;
  Ref<Timer> timer_;
  ControlQuery query_;
  std::map<uint32_t, Arrival> arrived_;  // by group
  std::map<uint32_t, Refusal> refusals_;  // by group
  uint32_t under_way_ = 0;               // changes that are asked for
  std::function<void()> stopped_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_KEEPERS_H_
