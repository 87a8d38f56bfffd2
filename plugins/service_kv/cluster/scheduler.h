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
class Scheduler final : public Component, private Task {
 public:
  Scheduler(RouterShared* shared, Control* control, Gatherer* gatherer, const Genesis* genesis);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  // Looks now, as after a change that somebody waits for.
  void hurry();
  // Calls back once a look has ended that began after this call: what latest() tells then was so
  // since.
  void look_anew(std::function<void()> seen);
  // Whether this node led the control group at its latest look.
  bool leads() const { return term_ != 0; }
  // Whether nobody has heard the member for as long as one has to be silent that is given up.
  bool is_silent(uint32_t number) const;
  // Null: this node has not led long enough to know.
  const ScheduleView* latest() const { return latest_.get(); }
  // With a new secret each time.
  GossipKeyRules gossip_key_rules() const;
  void stop(Stopped stopped) override;

 private:
  struct Look;

  void run() noexcept override { look(); }
  void look();
  void judge(const ControlLeader& leader);
  void found(const ClusterView& view);
  void found_at(uint32_t common);
  void plan(const ClusterView& view);
  void planned(const std::shared_ptr<Look>& look);
  void change(ControlState wanted, uint64_t from_revision);
  void rest(bool moving);

  RouterShared* shared_;
  Control* control_;
  Gatherer* gatherer_;
  const Genesis* genesis_;
  Loop* loop_;
  std::shared_ptr<const Topology> topology_;
  Ref<Timer> timer_;
  uint64_t term_ = 0;  // in which this node leads the control group; 0: it does not
  PlacerMemory memory_;
  LeaderlessSince leaderless_;
  uint64_t split_look_ns_ = 0;  // the longest pause while splits run; 0: none does
  std::map<uint32_t, uint64_t> silent_since_ns_;  // by number: members that nobody hears
  std::unique_ptr<ScheduleView> latest_;
  struct Onlooker {
    uint64_t look;  // the first one that will do
    std::function<void()> seen;
  };
  std::vector<Onlooker> onlookers_;
  uint64_t looks_ = 0;        // begun so far
  uint32_t idle_looks_ = 0;   // in a row, that had nothing to change
  bool asked_again_ = false;  // before the founding, since some node did not answer
  bool looking_ = false;
  bool changed_ = false;  // the control state, since the last look began
  bool hurried_ = false;
  bool write_failed_ = false;
  std::function<void()> stopped_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SCHEDULER_H_
