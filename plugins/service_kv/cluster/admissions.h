// How a new node gets in. The leader of the control group asks at its address who it is, and gives
// it a number. From then on every member that it trusts, since it stands in its bootstrap_peers,
// invites it, until its hello says that it has joined.
#ifndef GREY_SERVICE_KV_ADMISSIONS_H_
#define GREY_SERVICE_KV_ADMISSIONS_H_

#include <functional>
#include <memory>
#include <string>

#include "cluster/scheduler.h"
#include "control/control.h"
#include "control/membership.h"
#include "grey/peers.h"
#include "runtime/component.h"

namespace grey::kv {

// Everything on loop 0.
class Admissions final : public Component, private ProbeDone, private Task {
 public:
  Admissions(RouterShared* shared, Control* control, Scheduler* scheduler);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void stop(Stopped stopped) override;

 private:
  void run() noexcept override { look(); }
  void look();
  void invite(const Member& member);
  void probe_next();
  bool finish_stop();
  uint32_t replaced_member() const;
  void probed(Status status, const PeerInfo* info, const char* why) noexcept override;
  void judge(const Newcomer& newcomer);
  void note(const std::string& why, bool final);

  RouterShared* shared_;
  Control* control_;
  Scheduler* scheduler_;
  Host* host_;
  Loop* loop_;
  std::shared_ptr<const Topology> topology_;
  Ref<Timer> timer_;
  std::string probed_;     // the address that is being asked; "": none
  uint64_t last_job_ = 0;  // whose address was asked last: they take turns
  std::function<void()> stopped_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMISSIONS_H_
