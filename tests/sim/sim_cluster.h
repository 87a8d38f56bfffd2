// A whole simulated cluster: machines, network, and the daemons that live on them one after the
// other.
#ifndef GREY_TESTS_SIM_SIM_CLUSTER_H_
#define GREY_TESTS_SIM_SIM_CLUSTER_H_

#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "grey/testkit/sim_network.h"
#include "sim_daemon.h"
#include "sim_tls.h"

namespace grey::sim {

class EncryptionOperator;

// What a machine's image holds: the disk as it was at one moment.
struct NodeImage {
  testkit::SimDisk disk;
  RegisterDisk registers;
  Identity identity{};
  std::map<uint32_t, uint64_t> replicas;  // ids of those that were open, by group
  EnginePartitions engine{};
};

// The Raft address of a machine.
std::string address_of(uint32_t machine);

class SimCluster {
 public:
  SimCluster(const SimOptions& options, const PluginSet& plugins);
  ~SimCluster();

  testkit::SimWorld& world() { return world_; }
  testkit::SimNetwork& network() { return network_; }
  RaftJudge& judge() { return judge_; }
  SimTls* tls() { return tls_.get(); }  // null without
  EncryptionOperator* encryption() { return encryption_.get(); }  // null without --encryption
  // Of the kv target.
  MembersJudge& members_judge() { return members_judge_; }
  // By the committed entries of the control group.
  const kv::ShardMap& map() const;
  // One that is not gone, from `first` on.
  uint32_t any_group(testkit::SimRandom* random, uint32_t first = 0) const;
  // Nodes that start from now on run the plugins of combined/add_on_plugins.h.
  void run_add_ons(FeedChecker* feed) { feed_ = feed; }
  void observe_entries(EntryObserver observer) { entry_observers_.push_back(std::move(observer)); }
  // See MembersJudge::on_reuse. Observers must forget the earlier group.
  void observe_reuse(std::function<void(uint32_t group)> observer) {
    reuse_observers_.push_back(std::move(observer));
  }
  // Nodes are counted from 1, as everywhere. Where members come and go, a machine's number is not
  // that of the member that lives on it.
  testkit::SimNode& node(uint32_t number) { return *nodes_[number - 1]; }
  uint32_t size() const { return static_cast<uint32_t>(nodes_.size()); }
  // The first so many form the cluster; the others begin blank, and wait to be added.
  uint32_t founders() const { return options_.nodes; }
  bool members_change() const { return size() > founders(); }
  bool has_split() const { return has_split_; }  // a split has been planned
  bool replicas_change() const;
  // The machine on which this member's data directory is, or 0.
  uint32_t machine_of(uint32_t member);
  // The member whose data directory the machine has, also one that is gone; null: none.
  const kv::Member* member_at(uint32_t number);
  // Its data directory belongs to no cluster yet.
  bool is_blank(uint32_t number);
  // The daemon that runs on a node, or null.
  SimDaemon* daemon(uint32_t number);

  // Powers the node on and starts a daemon; nothing if one runs.
  void start(uint32_t number);
  // Until released, start() leaves the node alone: its daemon stays down, whoever wants it back.
  void hold_down(uint32_t number, bool held);
  // Blocks or unblocks all links of the node.
  void cut_off(uint32_t number, bool is_cut_off);
  // Unblocks the link in both directions, unless one of the nodes is cut off.
  void reconnect(uint32_t one, uint32_t other);
  // Its operator empties the node's data directory. The daemon does not run then.
  void wipe(uint32_t number);
  void kill(uint32_t number);
  void cut_power(uint32_t number);
  // How often a daemon was started on the node.
  uint64_t starts(uint32_t number) const { return starts_[number - 1]; }
  // The daemon that runs serves, and nothing is wrong with any of its replicas.
  bool is_whole(uint32_t number);
  // The daemon that runs, if any, cannot go on because of its disk: it needs a new start.
  bool is_broken(uint32_t number);
  NodeImage image_of(uint32_t number);
  // Every group in which the node votes has a quorum without it, and is not being changed.
  bool can_do_without(uint32_t number);
  // The machine loses power and begins again with an earlier image of itself. False, and nothing
  // happens, when it has other replicas by now.
  bool set_back(uint32_t number, const NodeImage& image);
  // The data directory becomes another one, as it was. The daemon does not run then.
  void replace_directory(uint32_t number, const NodeImage& image);
  // Stops the daemon in good order, then starts a new one.
  void restart_orderly(uint32_t number);
  // From its next start on, the machine runs a release with this highest feature level.
  void install(uint32_t number, uint32_t level) { installed_levels_[number - 1] = level; }
  // Adds `peer` to the machine's cluster.bootstrap_peers, from its next start until its data
  // directory is emptied. Returns false if it has been added before.
  bool add_bootstrap_peer(uint32_t number, uint32_t peer) {
    return added_peers_[number].insert(peer).second;
  }

  // Restarts the machine with an empty data directory.
  void reinstall(uint32_t number);
  // Powers the machine off. Until reinstall(), start() ignores it and daemon() returns null.
  void lose(uint32_t number);
  // Starts a lost machine with its old data. Only other nodes can reach it.
  void start_lost(uint32_t number);
  bool has_lost_machines() const { return !lost_.empty(); }
  ReadFaults& read_faults(uint32_t number) { return engine_disks_[number].read_faults; }
  std::set<uint32_t>& stalled_partitions(uint32_t number) {
    return engine_disks_[number].stalled_partitions;
  }

  // A random running daemon, or null.
  SimDaemon* any_daemon(testkit::SimRandom* random);
  // Sends and traces an operator's command. No response comes if `daemon` is null or crashes.
  using Response = std::function<void(uint32_t http_status, const std::string& body)>;
  void command(SimDaemon* daemon, const std::string& verb, const std::string& arguments,
               const Response& done = {});

  void after_ms(uint64_t delay_ms, std::function<void()> action);
  void trace(const std::string& line) { world_.trace().line(world_.now_ns(), line); }
  // Fails the run; verdict() returns the first violation.
  void fail(const std::string& violation);

  const SimOptions& options() const { return options_; }

  // --- Register groups: who is where. Queries are safe between turns.

  std::vector<ReplicaPlacement> first_replicas(uint32_t group) const;
  // The replica that the node has, or is to have.
  uint64_t replica_on(uint32_t number, uint32_t group);
  // How many replicas the group with the fewest has, unless its membership is changed.
  uint32_t smallest_group() const;
  // From now on the node has this one, empty; what it had before is dropped.
  void assign_replica(uint32_t number, uint32_t group, uint64_t replica);
  // Of the replica that runs there, if one does.
  std::optional<GroupStatus> status_of(uint32_t number, uint32_t group);
  // The node that leads the group in the highest term, or 0.
  uint32_t leader_of(uint32_t group);
  std::vector<ReplicaStatus> replicas_at(uint32_t number, uint32_t group);

  // Replicas that sleep.
  uint64_t sleepers();

  // What is wrong with what was seen so far, or "".
  std::string verdict();
  // "", once all groups have one leader that all its members follow, no change of them is under
  // way, and all have applied all there is; until then what is missing.
  std::string unrest();
  // Whether all members of each group hold the same state. Only when nothing moves.
  std::string compare_states();
  // "", or which member still has a replica, a log or a partition of a group that is gone.
  std::string leftovers();

 private:
  void boot(uint32_t number, const Judges& judges);
  void reuse_group(uint32_t group);
  // Of the node's configuration: the machines of the cluster that it knows of.
  std::vector<uint32_t> bootstrap_peers(uint32_t number);
  // That are open anywhere.
  std::set<uint32_t> open_groups();
  bool should_serve(uint32_t number);
  // That are open there, of a daemon that runs.
  std::map<uint32_t, Group*> groups_of(uint32_t number);
  std::string unrest_of(uint32_t group);

  const SimOptions& options_;
  const PluginSet& plugins_;
  std::unique_ptr<EncryptionOperator> encryption_;  // its keys must outlive the nodes
  testkit::SimWorld world_;
  testkit::SimNetwork network_;
  RaftJudge judge_;
  MembersJudge members_judge_;
  const kv::ShardMap bootstrap_map_{kShards};
  bool has_split_ = false;
  std::unique_ptr<SimTls> tls_;
  std::vector<std::unique_ptr<testkit::SimNode>> nodes_;
  std::vector<SimDaemon*> daemons_;  // of the node's latest process; never destroyed
  std::vector<RegisterDisk> register_disks_;
  std::vector<bool> held_;
  std::vector<uint64_t> starts_;
  std::vector<uint32_t> installed_levels_;
  std::vector<size_t> most_groups_;      // that have been open there at one time
  std::vector<uint64_t> errors_before_;  // of each disk, when its daemon was started
  bool disk_has_failed(uint32_t number);
  std::map<uint32_t, EngineDisk> engine_disks_;  // by machine
  std::map<uint32_t, std::set<uint32_t>> added_peers_;  // by machine
  std::set<uint32_t> lost_;
  std::set<uint32_t> cut_off_;
  RaftJudge lost_judge_;
  std::string violation_;
  std::vector<EntryObserver> entry_observers_;
  FeedChecker* feed_ = nullptr;
  std::vector<std::function<void(uint32_t)>> reuse_observers_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SIM_CLUSTER_H_
