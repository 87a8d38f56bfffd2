// Collects a survey from every reachable member, and responds to other members' surveys. It needs
// no leader.
#ifndef GREY_SERVICE_KV_RECOVERY_SURVEYOR_H_
#define GREY_SERVICE_KV_RECOVERY_SURVEYOR_H_

#include <functional>
#include <map>
#include <memory>

#include "control/control.h"
#include "recovery/survey.h"
#include "request/router.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// All methods run on loop 0.
class Surveyor final : private Task {
 public:
  using Done = std::function<void(const Survey&)>;

  Surveyor(RouterShared* shared, Control* control);

  void set_topology(std::shared_ptr<const Topology> topology) { topology_ = std::move(topology); }
  // The feature level of this node's data directory.
  uint32_t level() const;
  bool busy() const { return done_ != nullptr; }
  // Requires a topology and !busy(). Calls `done` once, later, unless stop() comes first. Orders
  // may be dropped; the survey shows whether they took effect.
  void survey(RecoveryOrders orders, Done done);
  void stop();

 private:
  void run() noexcept override;  // ends the round
  std::vector<uint32_t> linked_members(const NodeSurvey& node) const;
  void survey_here(NodeOrders orders, std::function<void(NodeSurvey)> done);
  void ask(uint32_t node, NodeOrders orders, uint64_t deadline_ns);
  bool on_request(const PeerMessage& message);
  void receive(uint32_t from, NodeSurvey node);
  void end_wait(uint32_t node);

  RouterShared* shared_;
  Control* control_;
  Loop* loop_;
  std::shared_ptr<const Topology> topology_;
  Ref<Timer> timer_;  // null after stop()
  uint64_t round_ = 0;
  std::map<uint32_t, PeerRpc::Call> awaited_;  // by node; null for this one
  Survey survey_;
  Done done_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_SURVEYOR_H_
