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

#include "runtime/alarm.h"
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
class Control final : public JobComponent, private ControlObserver {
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
  // For jobs of other event loops that use the writer.
  Scope* scope() { return &scope_; }
  // Knows no leader after stop().
  Async<ControlLeader> leader();
  // This node belongs to the cluster no more: it knows no members.
  void set_expelled(const std::string& why) override;

 private:
  // One loop's part.
  struct Local {
    Local(RouterShared* shared, Router* router, Keepers::Refused refused)
        : resident(shared, router), keepers(router, std::move(refused)) {}
    Resident resident;
    Keepers keepers;
  };

  void control_applied() noexcept override;  // on the control group's loop
  // Waits for room in the workers' queue. False: the scope has stopped.
  Async<bool> run_blocking(std::function<void()> task);
  Async<> open_control_partition();
  Async<> read_while_outdated(Scope* scope);
  void read(Status status, const std::shared_ptr<const ControlState>& state);
  void report_fault(Status status);
  Async<> open_replicas();
  void distribute();
  Async<> find_first_new_group();
  void set_level_in_doubt(bool in_doubt);
  Async<> confirm_level();
  void refuse_joining(const std::vector<ReplicaPlacement>& replicas, Status why);
  void meet_members();
  void prepare_levels();
  void hand_on_keys();
  Loop* control_loop();

  // What the links were last told about a member.
  struct Contact {
    std::string address;
    Uuid instance{};
    bool operator==(const Contact&) const = default;
  };

  RouterShared* shared_;
  Host* host_;
  const Begin begin_;
  const Changed changed_;
  GenesisRecord record_;
  std::shared_ptr<const Topology> topology_;
  std::unique_ptr<ControlWriter> writer_;
  std::vector<std::unique_ptr<Local>> locals_;  // by loop, each made and used there
  std::map<uint32_t, Contact> contacts_;        // of the members that the links know, by number
  std::set<uint32_t> expelled_;                 // members that are gone, and refused by the links
  uint32_t raised_level_ = 0;                   // that the data directory was made to name
  Alarm prepare_again_{&scope_, [this] { prepare_levels(); }};  // after a failed write
  uint64_t gossip_generation_ = 0;  // of the keys that membership has
  uint32_t first_new_group_ = UINT32_MAX;  // see Topology
  bool finding_first_new_group_ = false;
  bool opening_ = false;
  bool following_ = false;
  // On the control group's loop.
  bool is_outdated_ = false;  // the replica has changed since the last read began
  bool is_reading_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_H_
