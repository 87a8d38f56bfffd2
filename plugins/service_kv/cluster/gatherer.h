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
#include "request/router.h"
#include "runtime/component.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

class UsageSurvey;

// Everything on loop 0.
class Gatherer final : public Component, private PeerObserver, private Task {
 public:
  using Gathered = std::function<void(const ClusterView&)>;

  Gatherer(RouterShared* shared, ClusterSettings yaml, const Genesis* genesis,
           Membership* membership, UsageSurvey* usage);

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

  // Calls back once, within 600 ms. Those who ask while answers are gathered share them.
  void gather(Gathered done);
  // Likewise, with answers to questions that were asked after this call.
  void gather_anew(Gathered done);
  // Like gather(), with key counts and sizes, which take up to 300 ms more.
  void gather_with_usage(Gathered done);
  // Calls back once, with this node's report only and without `members`. Asks no other node.
  void gather_locally(Gathered done);

  void listen(PeerRpc* rpc) override;

  // Answers those who wait with what there is.
  void stop(Stopped stopped) override;

 private:
  using Collected = std::function<void(NodeReport)>;
  void run() noexcept override { finish(); }
  void on_peer_up(const PeerInfo* info) noexcept override { history_.link_restored(info->number); }
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t /*number*/) noexcept override {}
  bool rules_unconfirmed() const;
  ClusterView empty_view() const;
  void begin();
  void collect(Collected done);
  void ask(uint32_t node, uint64_t deadline_ns);
  bool on_request(const PeerMessage& message);
  void arrived(NodeReport report);
  void one_less();
  void finish();
  void fill_members();
  void fill_facts(NodeReport* report);

  RouterShared* shared_;
  Host* host_;
  const ClusterSettings yaml_;
  const Genesis* genesis_;
  Membership* membership_;  // may be null
  UsageSurvey* usage_;
  std::shared_ptr<const Topology> topology_;
  bool draining_ = false;
  std::string expelled_;
  std::vector<Gathered> waiting_;
  std::vector<Gathered> next_;  // who waits for the next round
  std::vector<Gathered> waiting_locally_;
  uint64_t local_deadline_ns_ = 0;
  bool running_ = false;
  bool stopped_ = false;
  uint64_t round_ = 0;
  std::vector<PeerRpc::Call> calls_;  // of this round
  GroupSizes sizes_;
  uint32_t missing_ = 0;
  ClusterView view_;
  ProblemHistory history_;
  std::function<bool()> unconfirmed_;
  std::function<void(std::vector<Problem>*)> add_quotas_;
  Ref<Timer> timer_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GATHERER_H_
