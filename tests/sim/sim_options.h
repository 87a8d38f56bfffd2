// What a simulation is told: everything that, with the seed, decides its course.
#ifndef GREY_TESTS_SIM_SIM_OPTIONS_H_
#define GREY_TESTS_SIM_SIM_OPTIONS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace grey::sim {

enum class Target {
  registers,  // the consensus plugin under a state machine of the simulator's own
  kv,         // consensus, service_kv and storage_memory, through grey.kv/1
};

// What the operator of the kv target does.
enum class Scenario {
  by_seed,
  fixed,     // nothing
  careful,   // changes the membership when that is safe
  careless,  // issues any command at any time
  recovery,  // like careful; then a majority is lost and the operator runs recovery
  rolling,   // restarts nodes gracefully, without other faults or clients; see rolling_restart.h
};
inline constexpr const char* kScenarioNames[] = {"any",      "fixed",    "careful",
                                                 "careless", "recovery", "rolling"};

// The clients of the kv target.
enum class Clients {
  mixed,
  keys,      // no cross-shard transactions, watches or leases
  txn,       // only transactions: short runs with high contention and a fixed membership
  watch,     // only watches, leases and locks, in short runs
  combined,  // those, and a random subset of the other features
};
inline constexpr const char* kClientsNames[] = {"mixed", "keys", "txn", "watch", "combined"};

// What a run concentrates on. Only `general` has the nemesis's faults.
enum class TxnFocus {
  by_seed,
  general,
  leases,    // keys expire under the locks of delayed coordinators
  puts,      // plain puts reach a new leader that has not applied its predecessor's locks
  outages,   // a coordinator is cut off after its commit, until the decision is erased
  rebuilds,  // of `combined` clients and five nodes: members stay down until they are rebuilt
  // The rest are scripted; see README.md. `stages` needs `--clients txn`, `losses` needs
  // `combined`, and the others need `watch`.
  stages,
  stranded,
  polls,
  sweeps,
  pages,
  revokes,
  targets,
  losses,
};
inline constexpr const char* kTxnFocusNames[] = {
    "any",      "general", "leases", "puts",  "outages", "rebuilds", "stages",
    "stranded", "polls",   "sweeps", "pages", "revokes", "targets",  "losses"};

// Whether the kv target splits shards.
enum class Splitting { by_seed, never, always };
inline constexpr const char* kSplittingNames[] = {"any", "never", "always"};

// A plugin file named on the command line.
struct GivenPlugin {
  std::string path;  // empty: none was given
  std::map<std::string, std::string> options;

  explicit operator bool() const { return !path.empty(); }
};

// What the consensus plugin supports. The defaults describe the built-in Raft; see plugin_probe.h.
struct ConsensusTraits {
  bool reconfigures = true;
  bool recovers = true;  // its groups have GroupRecovery
  bool rebuilds = true;  // its groups have GroupRebuild
  // The directories and files that a given plugin creates at the top of the data directory.
  std::vector<std::string> files;
};

struct SimOptions {
  uint64_t seed = 1;
  uint32_t nodes = 3;
  Target target = Target::registers;
  Scenario scenario = Scenario::by_seed;
  Clients clients = Clients::mixed;
  TxnFocus focus = TxnFocus::by_seed;
  Splitting splitting = Splitting::by_seed;
  std::string plugins = "static";  // or the directory of the .so files
  std::string storage;             // the .so of an engine in place of theirs
  uint64_t sim_seconds = 60;       // of the safety phase, at least
  uint32_t min_operations = 1000;
  uint32_t min_faults = 5;
  bool tls = false;        // nodes speak TLS, and their certificates are among what goes wrong
  bool trace = false;      // every line as it comes
  bool debug_log = false;  // the plugins' debug lines too
  // A bug made on purpose, with which runs must fail: synced writes are not durable.
  bool lying_disk = false;
  bool encryption = false;     // at rest; see encryption/encryption_operator.h
  bool varies_plugins = true;  // the seed chooses the engine and options; false: the defaults
  GivenPlugin consensus;   // replaces the built-in Raft
  GivenPlugin membership;  // without it, nodes run no membership plugin
  ConsensusTraits consensus_traits;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SIM_OPTIONS_H_
