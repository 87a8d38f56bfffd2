// How a new node gets in. The leader of the control group asks at its address who it is, and gives
// it a number. From then on every member that it trusts, since it stands in its bootstrap_peers,
// invites it, until its hello says that it has joined.
#ifndef GREY_SERVICE_KV_ADMISSIONS_H_
#define GREY_SERVICE_KV_ADMISSIONS_H_

#include <memory>
#include <string>

#include "cluster/scheduler.h"
#include "control/control.h"
#include "control/membership.h"
#include "grey/peers.h"
#include "runtime/component.h"

namespace grey::kv {

// Everything on loop 0.
class Admissions final : public JobComponent {
 public:
  Admissions(RouterShared* shared, Control* control, Scheduler* scheduler);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;

 private:
  Async<> run();
  void invite(const Member& member);
  Async<> probe_next();
  uint32_t replaced_member() const;
  void judge(const Newcomer& newcomer, const std::string& address);
  void note(const std::string& why, bool final);

  Control* control_;
  Scheduler* scheduler_;
  Host* host_;
  std::shared_ptr<const Topology> topology_;
  Signal changed_;  // the topology
  bool probing_ = false;
  uint64_t last_job_ = 0;  // whose address was asked last: they take turns
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMISSIONS_H_
