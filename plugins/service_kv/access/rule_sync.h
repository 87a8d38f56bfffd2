// Keeps a node's access rules current. They arrive with the local control state, and a linearizable
// read of the control group confirms that they are the newest.
#ifndef GREY_SERVICE_KV_RULE_SYNC_H_
#define GREY_SERVICE_KV_RULE_SYNC_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "access/active_policy.h"
#include "access/rule_store.h"
#include "control/control.h"
#include "request/router.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0.
class RuleSync final : public JobComponent, private PeerObserver {
 public:
  // `progressed` is called after each attempt to confirm the rules, successful or not.
  RuleSync(RouterShared* shared, Control* control, ActivePolicy* active, RuleStore* store,
           std::function<void()> progressed);

  // The node has just bootstrapped this cluster, or was just added to it.
  void joined(const GenesisRecord& record);
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& why) override;
  // Starts an attempt, unless one is in flight.
  void hurry();
  // Calls back after an attempt that starts later than this call, with whether it succeeded.
  void refresh(std::function<void(bool)> done);
  void stop(Stopped stopped) override;

 private:
  const AccessRules& rules() const { return policy_->rules(); }
  // A link that was down may have lost the announcement of a change, and the local control replica
  // may be broken.
  void on_peer_up(const PeerInfo* /*info*/) noexcept override {
    refresh([](bool) {});
  }
  void on_peer_down(uint32_t /*number*/, PeerDown /*reason*/) noexcept override {
    refresh([](bool) {});
  }
  void on_self(uint32_t /*number*/) noexcept override {}
  Async<> confirm_rules();
  bool take_response(const Operation& response);
  void write_back();
  void adopt(AccessRules rules);
  void publish(AccessRules rules);
  void update_trust();

  RouterShared* const shared_;
  Control* const control_;
  ActivePolicy* const active_;
  RuleStore* const store_;
  const std::function<void()> progressed_;
  const uint64_t grace_ns_;
  Operators operators_;
  std::shared_ptr<const Policy> policy_;
  std::shared_ptr<const Topology> topology_;
  Alarm next_attempt_{&scope_, [this] { hurry(); }};
  uint64_t confirmed_ns_ = 0;     // start of the last successful attempt; 0: none
  uint64_t record_revision_ = 0;  // that the last attempt has read
  bool is_reading_ = false;       // an attempt is in flight
  bool expelled_ = false;
  bool writing_back_ = false;
  std::vector<std::function<void(bool)>> waiting_;  // for the attempt in flight
  std::vector<std::function<void(bool)>> next_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RULE_SYNC_H_
