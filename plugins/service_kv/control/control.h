// What this node does with the control state: reads it, tells every part what it says, and lets
// each loop's residents and keepers act on it.
#ifndef GREY_SERVICE_KV_CONTROL_H_
#define GREY_SERVICE_KV_CONTROL_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "control/control_reader.h"
#include "control/control_writer.h"
#include "control/keepers.h"
#include "control/resident.h"
#include "grey/glue/plugin.h"
#include "runtime/component.h"

namespace grey::kv {

// Who leads the control group by what this node's replica has heard.
struct ControlLeader {
  uint32_t node = 0;  // 0: nobody is known
  uint64_t term = 0;
};

// Everything on loop 0, unless it says otherwise.
class Control final : public Component, private ControlObserver {
 public:
  using ReplicasAtStart = std::vector<ReplicaAtStart>;  // by group
  // The cluster is known: open these replicas with it. Once.
  using Begin = std::function<void(std::shared_ptr<const Topology>, ReplicasAtStart)>;
  // It is another one now; the routers have it.
  using Changed = std::function<void(std::shared_ptr<const Topology>)>;

  Control(RouterShared* shared, Begin begin, Changed changed);
  ~Control();

  // This node has joined the cluster of the record.
  void start(const GenesisRecord& record, uint32_t own_number, uint64_t election_timeout_ns);
  // The routers serve: from here on changes are followed.
  void follow();

  // Another member says that these belong to the cluster. Links go to those that the state at hand
  // does not know yet; that they are members it has to say itself.
  void meet(const std::vector<ClusterMember>& members);

  // The control group has a newer replica on this node, or a first one. The node cannot learn that
  // from its own control state. Takes one step; repeat until the new replica is open.
  void replace_control_replica(uint64_t replica_id);

  ControlWriter* writer() { return writer_.get(); }
  void ask_leader(std::function<void(const ControlLeader&)> done);
  // This node belongs to the cluster no more: it knows no members.
  void set_expelled(const std::string& why) override;

  void stop(Stopped stopped) override;

 private:
  // One loop's part.
  struct Local {
    Local(RouterShared* shared, Router* router, Keepers::Refused refused)
        : resident(shared, router), keepers(router, std::move(refused)) {}
    Resident resident;
    Keepers keepers;
  };

  void control_applied() noexcept override;  // on the control group's loop
  // Runs `task` on a worker, then `after` here.
  void on_worker(std::function<void()> task, std::function<void()> after);
  void read(Status status, const std::shared_ptr<const ControlState>& state);
  void report_fault(Status status);
  void open_replicas();
  void distribute();
  void find_first_new_group();
  void refuse_joining(const std::vector<ReplicaPlacement>& replicas, Status why);
  void meet_members();
  void prepare_levels();
  void hand_on_keys();
  Loop* control_loop();
  void let_go();

  RouterShared* shared_;
  Host* host_;
  const Begin begin_;
  const Changed changed_;
  GenesisRecord record_;
  std::shared_ptr<const Topology> topology_;
  std::unique_ptr<ControlReader> reader_;  // on the control group's loop
  std::unique_ptr<ControlWriter> writer_;
  std::vector<std::unique_ptr<Local>> locals_;  // by loop, each made and used there
  std::map<uint32_t, std::string> addresses_;   // of the members that the links know, by number
  std::set<uint32_t> expelled_;                 // members that are gone, and refused by the links
  uint32_t raised_level_ = 0;                   // that the data directory was made to name
  FunctionTask prepare_again_{[this] { prepare_levels(); }};
  Ref<Timer> prepare_timer_;        // of a directory that could not be written
  uint64_t gossip_generation_ = 0;  // of the keys that membership has
  uint32_t first_new_group_ = UINT32_MAX;  // see Topology
  bool finding_first_new_group_ = false;
  bool opening_ = false;
  bool following_ = false;
  bool stopped_ = false;
  uint32_t under_way_ = 0;  // tasks on workers, and parts that are being stopped
  Stopped stop_done_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_H_
