// Lets members in again whose data directories were emptied. Such a node is a blank one that has
// the name and the address of a member whose former data nobody hears any more. It waits for a
// while, since a disk may only have been mounted late, and then becomes a new member in the place
// of the one that it was.
#ifndef GREY_SERVICE_KV_WIPED_MEMBERS_H_
#define GREY_SERVICE_KV_WIPED_MEMBERS_H_

#include <map>
#include <memory>
#include <string>

#include "cluster/scheduler.h"
#include "control/control.h"
#include "control/membership.h"
#include "grey/peers.h"
#include "runtime/component.h"

namespace grey::kv {

// Everything on loop 0.
class WipedMembers final : public JobComponent {
 public:
  // `wiped_after_ns`: how long it has to be there, blank; 0: nobody is let in by itself.
  WipedMembers(RouterShared* shared, Control* control, Scheduler* scheduler,
               uint64_t wiped_after_ns);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;

 private:
  struct Blank {
    Newcomer node;
    uint64_t since_ns = 0;
    std::string told;  // why it has to wait
  };

  void look();
  void report_blocked();
  Async<> probe(uint32_t number, std::string address);
  void judge(uint32_t number);
  void readmit(uint32_t number, const Newcomer& newcomer);

  RouterShared* shared_;
  Control* control_;
  Scheduler* scheduler_;
  const uint64_t wiped_after_ns_;
  std::shared_ptr<const Topology> topology_;
  std::map<uint32_t, Blank> blank_;  // by the number of the member
  bool probing_ = false;
  uint32_t last_ = 0;  // that was asked for: they take turns
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WIPED_MEMBERS_H_
