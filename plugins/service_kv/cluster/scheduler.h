// What the leader of the control group does for the cluster, and nobody else: it founds the control
// state, gives groups their targets, and takes members and jobs from step to step. All that it
// knows stands in the state and in the latest reports, so that any other node can go on with it.
#ifndef GREY_SERVICE_KV_SCHEDULER_H_
#define GREY_SERVICE_KV_SCHEDULER_H_

#include <memory>

#include "cluster/gatherer.h"
#include "cluster/genesis.h"
#include "cluster/observe.h"
#include "control/control.h"
#include "control/gossip_keys.h"
#include "control/placer.h"
#include "rebuild/outage_clock.h"
#include "runtime/component.h"
#include "split/split_job.h"

namespace grey::kv {

// What the last look has seen, for the documents about jobs.
struct ScheduleView {
  std::shared_ptr<const ControlState> state;
  Observations seen;
  PlacerPlan plan;
  bool write_failed = false;  // the previous change to the control state was not committed
};

// Everything on loop 0.
class Scheduler final : public JobComponent {
 public:
  Scheduler(RouterShared* shared, Control* control, Gatherer* gatherer, const Genesis* genesis);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  // Looks now, as after a change that somebody waits for.
  void hurry();
  // Returns once a look has ended that began after this call: what latest() tells then was so
  // since. False at shutdown.
  Async<bool> look_anew();
  // Whether this node led the control group at its latest look.
  bool leads() const { return term_ != 0; }
  // Whether nobody has heard the member for as long as one has to be silent that is given up.
  bool is_silent(uint32_t number) const;
  // Null: this node has not led long enough to know.
  const ScheduleView* latest() const { return latest_.get(); }
  // With a new secret each time.
  GossipKeyRules gossip_key_rules() const;

 private:
  struct Look;

  Async<> run();
  void look_in(uint64_t delay_ns);
  // These two return whether anything is moving, so that the next look comes soon.
  Async<bool> look();
  Async<> flush_young_engine();
  Async<bool> plan(const ClusterView& view);
  Async<> found(const ClusterView& view);

  RouterShared* shared_;
  Control* control_;
  Gatherer* gatherer_;
  const Genesis* genesis_;
  std::shared_ptr<const Topology> topology_;
  uint64_t term_ = 0;  // in which this node leads the control group; 0: it does not
  PlacerMemory memory_;
  LeaderlessSince leaderless_;
  OutageClock outages_;
  uint64_t split_look_ns_ = 0;  // the longest pause while splits run; 0: none does
  std::map<uint32_t, uint64_t> silent_since_ns_;  // by number: members that nobody hears
  std::unique_ptr<ScheduleView> latest_;
  uint64_t next_look_ns_ = 0;
  Signal rescheduled_;
  Signal looked_;
  uint32_t idle_looks_ = 0;   // in a row, that had nothing to change
  bool asked_again_ = false;  // before the founding, since some node did not answer
  bool looking_ = false;
  bool changed_ = false;  // the control state, since the last look began
  bool hurried_ = false;
  bool write_failed_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SCHEDULER_H_
