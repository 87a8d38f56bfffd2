// What greyd is on a real machine: one process of a simulated node, with its plugins wired as the
// daemon wires them and the kernel's own node-to-node links between them.
#ifndef GREY_TESTS_SIM_SIM_DAEMON_H_
#define GREY_TESTS_SIM_SIM_DAEMON_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "counting_peers.h"
#include "durable_engine.h"
#include "grey/kv.h"
#include "grey/membership.h"
#include "grey/peers.h"
#include "grey/storage.h"
#include "grey/testkit/sim_process.h"
#include "misreading_storage.h"
#include "peers/peer_links.h"
#include "plugin_set.h"
#include "register_machine.h"
#include "sim_options.h"
#include "sim_tls.h"
#include "spy_consensus.h"

namespace grey::sim {

inline constexpr uint32_t kRegisterGroups = 3;
inline constexpr uint32_t kShards = 3;  // of the kv target, at bootstrap

// What one node keeps of a register group beside the simulated disk: which replica it is to be, as
// a control group would know it, and its engine.
struct RegisterReplica {
  uint64_t id = 0;
  std::vector<ReplicaPlacement> first;  // the group's first replicas, if it is one of them
  uint64_t checkpoint_of = 0;           // the replica that wrote the checkpoint
  RegisterCheckpoint checkpoint;
};
using RegisterDisk = std::map<uint32_t, RegisterReplica>;  // by group

// The state of a machine's storage engine that survives a restart.
struct EngineDisk {
  EnginePartitions flushed;
  ReadFaults read_faults;
  std::set<uint32_t> stalled_partitions;
};

struct ClientRequest {
  OpKind kind = OpKind::get;
  std::string key;
  uint64_t value = 0;
  uint64_t expected = 0;           // put_if
  uint64_t expected_revision = 0;  // put_if of the kv target
  uint64_t ttl_ms = 0;             // of a write of the kv target; 0: the value stays
  uint64_t padding = 0;            // bytes appended to a value of the kv target
  uint32_t client = 0;
  uint64_t serial = 0;  // of the client's session, of the kv target; 0: without one
  std::optional<uint32_t> pipeline_loop;  // the event loop of a pipelining connection
};

struct ClientAnswer {
  // forgotten: the session's serial is not done, or not again.
  enum class Kind { done, mismatch, not_done, unknown, forgotten } kind = Kind::unknown;
  uint64_t value = 0;     // of a get
  uint64_t revision = 0;  // of the kv target
  std::string message{};  // the service's explanation of a failure
};

// Must not be destroyed once started: a process that crashed leaves it as it is (see
// SimNode::crash).
class SimDaemon final : private PeerObserver {
 public:
  // `bootstrap_peers`: the numbers of their machines. `tls`: null without.
  SimDaemon(testkit::SimProcess* process, const PluginSet& plugins, const SimOptions& options,
            const Judges& judges, RegisterDisk* register_disk, EngineDisk* engine_disk,
            const SimTls* tls, const std::vector<uint32_t>& bootstrap_peers);

  // Starts everything in the next turn of loop 0.
  void start();
  // Drains and stops everything; `done` when the process may be retired.
  void stop(std::function<void()> done);

  // A request that arrived from a client. The answer is sent only if the process lives to send it.
  void serve(const ClientRequest& request, std::function<void(ClientAnswer)> answer);

  // Asks for a change of the cluster, as greyctl does through this node. `done` gets the HTTP
  // status and the document, if the process lives to send it.
  void act(const std::string& verb, const std::string& arguments, uint64_t timeout_ns,
           std::function<void(uint32_t, std::string)> done);
  // Fetches a document such as "cluster/members".
  void document(const std::string& name, std::function<void(uint32_t, std::string)> done);
  // Lists the keys in [start, end). Calls `done` only if the service reports a complete result.
  using ListDone = std::function<void(const std::set<std::string>&)>;
  void list(const std::string& start, const std::string& end, ListDone done);
  // Calls `function` on a random loop. The service is null unless the daemon is serving.
  void on_service(std::function<void(Loop*, KvService*)> function);

  const EngineOperations& engine_operations() const { return misreading_storage_->operations(); }
  CountingPeers& sent() const { return *counting_peers_; }
  Storage* storage() { return storage_.get(); }
  DurableEngine* durable_engine() { return durable_engine_.get(); }  // null with another engine
  testkit::SimProcess* process() { return process_; }
  Net* net() { return net_; }  // for clients on this machine
  SpyConsensus* consensus() { return spy_.get(); }
  Membership* membership() { return membership_.get(); }  // null without --membership
  // The consensus plugin refused to open a register group as unsupported.
  bool unsupported() const { return unsupported_; }
  bool serving() const { return serving_; }
  // Why it could not start, or "".
  const std::string& problem() const { return problem_; }
  // The latest warning that this process has logged about an outdated member list, or "".
  const std::string& outdated_list_warning() const { return outdated_list_warning_; }
  // A replica that was to follow another one could not be opened; only a restart helps.
  bool lacks_group() const { return lacks_group_; }
  // Calls `function` on the group's loop with its replica here; null when there is none just now.
  void on_group(uint32_t group, std::function<void(Group*)> function);
  // The node's entry in the register disk names another replica now: stops the one that runs and
  // opens that one, empty.
  void replace_replica(uint32_t group);
  // The hash of a group's applied state, some time later, and whether keys in it expire.
  using StateDone = std::function<void(uint64_t hash, bool expires)>;
  void hash_state(uint32_t group, StateDone done);

 private:
  struct Loaded {
    std::string name;
    Ref<Plugin> plugin;
  };
  // Nobody may be heard as a node whose certificate is another one's.
  void on_peer_up(const PeerInfo* info) noexcept override;
  void on_peer_down(uint32_t, PeerDown) noexcept override {}
  void on_self(uint32_t) noexcept override {}

  bool encrypts() const;
  bool start_plugins(const PluginSet& plugins);
  Ref<Plugin> start_plugin(const testkit::SimPlugin& plugin,
                           const std::map<std::string, std::string>& options = {});
  bool start_service(const PluginSet& plugins);  // and the plugins around it
  bool start_consensus();
  bool start_membership();
  // Returns null, and sets problem(), unless the plugin starts and provides the interface.
  template <typename Interface>
  Ref<Interface> start_given(const testkit::SimPlugin& plugin, const GivenPlugin& given);
  void join();
  void start_peers();
  void write_settings(const std::vector<uint32_t>& bootstrap_peers);
  void open_registers();
  void open_register_group(uint32_t group);
  void drop_and_open(uint32_t group, uint64_t former);
  void serve_registers(const ClientRequest& request, std::function<void(ClientAnswer)> answer);
  void serve_kv(const ClientRequest& request, std::function<void(ClientAnswer)> answer);
  void stop_groups(std::function<void()> done);
  void stop_next(size_t left, bool draining, std::function<void()> done);

  testkit::SimProcess* process_;
  const PluginSet& plugins_;
  const SimOptions& options_;
  const Judges judges_;
  RegisterDisk* register_disk_;
  EngineDisk* engine_disk_;
  const SimTls* tls_;
  std::vector<Loaded> loaded_;
  Net* net_ = nullptr;
  Ref<Transport> transport_;
  Ref<greyd::PeerLinks> peers_;
  std::unique_ptr<CountingPeers> counting_peers_;
  std::unique_ptr<DurableEngine> durable_engine_;
  Ref<Storage> storage_;
  std::unique_ptr<MisreadingStorage> misreading_storage_;
  Ref<Consensus> consensus_;
  Ref<Membership> membership_;
  Ref<Plugin> failed_plugin_;  // its start() failed
  Ref<KvService> kv_;
  std::unique_ptr<SpyConsensus> spy_;
  std::map<uint32_t, std::unique_ptr<RegisterMachine>> machines_;
  std::map<uint32_t, Ref<Group>> groups_;
  std::set<uint32_t> gone_;  // without a replica until the node gets another one
  std::vector<std::unique_ptr<RegisterMachine>> former_machines_;
  uint32_t replacing_ = 0;  // groups whose earlier replica is being stopped
  bool serving_ = false;
  bool stopping_ = false;
  std::string problem_;
  std::string outdated_list_warning_;
  bool lacks_group_ = false;
  bool unsupported_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SIM_DAEMON_H_
