// Collects a survey from every reachable member, and responds to other members' surveys. It needs
// no leader.
#ifndef GREY_SERVICE_KV_RECOVERY_SURVEYOR_H_
#define GREY_SERVICE_KV_RECOVERY_SURVEYOR_H_

#include <functional>
#include <memory>
#include <set>

#include "control/control.h"
#include "recovery/survey.h"
#include "request/router.h"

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
  // Returns false for a malformed message.
  bool on_message(uint32_t from, ByteView payload);
  void stop();

 private:
  void run() noexcept override;  // ends the round
  void survey_here(NodeOrders orders, std::function<void(NodeSurvey)> done);
  void receive(uint32_t from, SurveyReply reply);
  bool send(uint32_t node, const std::string& message);

  RouterShared* shared_;
  Control* control_;
  Loop* loop_;
  std::shared_ptr<const Topology> topology_;
  Ref<Timer> timer_;  // null after stop()
  uint64_t round_;    // starts at random, so a reply to an earlier process matches no round
  std::set<uint32_t> awaited_;
  Survey survey_;
  Done done_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_SURVEYOR_H_
