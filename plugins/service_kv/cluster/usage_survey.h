// Adds the members' key counts and sizes to a gathered view. It is a second round of requests,
// because only a node's report shows whether it understands them.
#ifndef GREY_SERVICE_KV_CLUSTER_USAGE_SURVEY_H_
#define GREY_SERVICE_KV_CLUSTER_USAGE_SURVEY_H_

#include <functional>
#include <list>
#include <vector>

#include "cluster/cluster_view.h"
#include "runtime/component.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

class UsageEstimator;

// On loop 0.
class UsageSurvey final : public Component {
 public:
  using Done = std::function<void(const ClusterView&)>;

  UsageSurvey(Loop* loop, PeerRpc* rpc, UsageEstimator* estimator)
      : loop_(loop), rpc_(rpc), estimator_(estimator) {}

  // Calls `done` once, within 300 ms and possibly inside the call.
  void add_usage(ClusterView view, Done done);
  // Replies to another node's request.
  void serve(uint32_t node, uint64_t call_id);

  void stop(Stopped stopped) override;

 private:
  struct Round {
    ClusterView view;
    Done done;
    std::vector<PeerRpc::Call> calls;
    uint32_t missing = 1;
  };
  using Rounds = std::list<Round>;

  void ask(Rounds::iterator round, uint32_t node);
  void count_reply(Rounds::iterator round);

  Loop* const loop_;
  PeerRpc* const rpc_;
  UsageEstimator* const estimator_;
  Rounds rounds_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_USAGE_SURVEY_H_
