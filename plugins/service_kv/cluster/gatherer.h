// Asks all nodes what they know of their groups, and answers in bounded time with what came.
#ifndef GREY_SERVICE_KV_GATHERER_H_
#define GREY_SERVICE_KV_GATHERER_H_

#include <functional>
#include <memory>
#include <vector>

#include "cluster/cluster_view.h"
#include "cluster/genesis.h"
#include "cluster/group_sizes.h"
#include "cluster/problem_history.h"
#include "runtime/shared_rounds.h"
#include "request/router.h"
#include "runtime/component.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

class UsageEstimator;

// Everything on loop 0.
class Gatherer final : public JobComponent, private PeerObserver {
 public:
  using View = std::shared_ptr<const ClusterView>;

  Gatherer(RouterShared* shared, ClusterSettings yaml, const Genesis* genesis,
           Membership* membership, UsageEstimator* usage);

  void set_topology(const std::shared_ptr<const Topology>& topology) override {
    topology_ = topology;
  }
  // `unconfirmed` returns whether the node refuses requests for lack of confirmed access rules.
  void watch_rules(std::function<bool()> unconfirmed) { unconfirmed_ = std::move(unconfirmed); }
  // `add` appends the problems of the quotas, which the reports do not show.
  void watch_quotas(std::function<void(std::vector<Problem>*)> add) {
    add_quotas_ = std::move(add);
  }
  void set_drain() { draining_ = true; }
  // This node serves nothing any more, for this reason.
  void set_expelled(const std::string& why) override { expelled_ = why; }

  // Returns within 600 ms. Those who ask while answers are gathered share them.
  Async<View> gather() { return rounds_.current(); }
  // Likewise, with answers to questions that were asked after this call.
  Async<View> gather_anew() { return rounds_.next(); }
  // Like gather(), with key counts and sizes, which take up to 300 ms more.
  Async<View> gather_with_usage();
  // With this node's report only and without `members`. Asks no other node.
  Async<View> gather_locally();

  void listen(PeerRpc* rpc) override;

  // Answers those who wait with what there is.
  void stop(Stopped stopped) override;

 private:
  void on_peer_up(const PeerInfo* info) noexcept override { history_.link_restored(info->number); }
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t /*number*/) noexcept override {}
  bool rules_unconfirmed() const;
  ClusterView empty_view() const;
  Async<ClusterView> ask_all();
  Async<ClusterView> ask_self();
  Async<NodeReport> collect();
  bool on_request(PeerCaller caller, ByteView body);
  void fill_members(ClusterView* view);
  void fill_facts(NodeReport* report);

  RouterShared* shared_;
  Host* host_;
  const ClusterSettings yaml_;
  const Genesis* genesis_;
  Membership* membership_;  // may be null
  UsageEstimator* usage_;
  std::shared_ptr<const Topology> topology_;
  bool draining_ = false;
  std::string expelled_;
  SharedRounds<ClusterView> rounds_{&scope_, [this] { return ask_all(); }};
  SharedRounds<ClusterView> local_rounds_{&scope_, [this] { return ask_self(); }};
  uint64_t local_deadline_ns_ = 0;
  GroupSizes sizes_;
  ProblemHistory history_;
  std::function<bool()> unconfirmed_;
  std::function<void(std::vector<Problem>*)> add_quotas_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GATHERER_H_
