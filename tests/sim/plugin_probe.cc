#include "plugin_probe.h"

#include <functional>
#include <iomanip>
#include <optional>
#include <set>
#include <sstream>
#include <vector>

#include "child_process.h"
#include "grey/glue/plugin.h"
#include "grey/group_rebuild.h"
#include "grey/group_recovery.h"
#include "sim_cluster.h"
#include "sim_run.h"

namespace grey::sim {
namespace {

constexpr uint64_t kProbeStepNs = 100 * testkit::kMillisecondNs;
constexpr uint64_t kProbeWaitNs = 20 * testkit::kSecondNs;

std::string encode_probe(const Probe& probe) {
  std::ostringstream out;
  out << static_cast<int>(probe.outcome) << ' ' << std::quoted(probe.problem) << ' '
      << probe.traits.reconfigures << ' ' << probe.traits.recovers << ' ' << probe.traits.rebuilds;
  for (const std::string& file : probe.traits.files) out << ' ' << std::quoted(file);
  return out.str();
}

Probe decode_probe(const std::string& text) {
  std::istringstream in(text);
  Probe probe;
  int outcome = 0;
  in >> outcome >> std::quoted(probe.problem) >> probe.traits.reconfigures >>
      probe.traits.recovers >> probe.traits.rebuilds;
  if (!in) return {Probe::Outcome::failed, "a plugin crashed or hung", {}};
  probe.outcome = static_cast<Probe::Outcome>(outcome);
  for (std::string file; in >> std::quoted(file);) probe.traits.files.push_back(file);
  return probe;
}

class Prober {
 public:
  Prober(const SimOptions& options, const PluginSet& plugins) : cluster_(options, plugins) {}

  Probe run() {
    set_trace_of_current_run(&cluster_.world().trace());
    for (uint32_t number = 1; number <= cluster_.size(); ++number) cluster_.start(number);
    wait_until([this] { return stopped_daemon() || cluster_.unrest().empty(); });
    if (const SimDaemon* daemon = stopped_daemon()) {
      return {daemon->unsupported() ? Probe::Outcome::unsupported : Probe::Outcome::unusable,
              daemon->problem(),
              {}};
    }
    if (const std::string unrest = cluster_.unrest(); !unrest.empty()) {
      print_trace_of_current_run();
      return {Probe::Outcome::failed, "no cluster was formed: " + unrest, {}};
    }
    const uint32_t leader = cluster_.leader_of(0);
    Group* group = cluster_.daemon(leader)->consensus()->groups().at(0);
    ConsensusTraits traits;
    traits.recovers = static_cast<bool>(query_interface<GroupRecovery>(group));
    traits.rebuilds = static_cast<bool>(query_interface<GroupRebuild>(group));
    traits.files = top_level_files(leader);
    traits.reconfigures = cluster_.size() > 1 && demotes_followers(leader);
    return {Probe::Outcome::started, "", traits};
  }

 private:
  void wait_until(const std::function<bool()>& done) {
    testkit::SimWorld& world = cluster_.world();
    const uint64_t deadline_ns = world.now_ns() + kProbeWaitNs;
    while (world.now_ns() < deadline_ns && !done()) world.run_until(world.now_ns() + kProbeStepNs);
  }

  const SimDaemon* stopped_daemon() {
    for (uint32_t number = 1; number <= cluster_.size(); ++number) {
      const SimDaemon* daemon = cluster_.daemon(number);
      if (daemon && !daemon->problem().empty()) return daemon;
    }
    return nullptr;
  }

  std::vector<std::string> top_level_files(uint32_t number) {
    std::set<std::string> names;
    for (const std::string& path : cluster_.node(number).disk().paths_with("")) {
      const size_t slash = path.find('/');
      names.insert(slash == std::string::npos ? path : path.substr(0, slash + 1));
    }
    return {names.begin(), names.end()};
  }

  // Only a refusal as `unsupported` counts: any other failure is for the seeds to find.
  bool demotes_followers(uint32_t leader) {
    std::vector<ReplicaPlacement> replicas = cluster_.first_replicas(0);
    replicas[replicas[0].node_number == leader ? 1 : 0].role = ReplicaRole::learner;
    cluster_.daemon(leader)->on_group(0, [this, replicas](Group* group) {
      group->reconfigure(replicas.data(), static_cast<uint32_t>(replicas.size()),
                         completion([this](Status status) { reconfigured_ = status.code; }));
    });
    wait_until([this] { return reconfigured_.has_value(); });
    return reconfigured_ != StatusCode::unsupported;
  }

  SimCluster cluster_;
  std::optional<StatusCode> reconfigured_;
};

}  // namespace

Probe probe_plugins(const SimOptions& options, uint32_t nodes) {
  SimOptions quiet;
  quiet.nodes = nodes;
  quiet.plugins = options.plugins;
  quiet.consensus = options.consensus;
  quiet.membership = options.membership;
  return decode_probe(run_in_child([&quiet] {
    PluginSet plugins;
    Probe probe = {Probe::Outcome::unusable, "", {}};
    if (load_plugins(quiet, &plugins, &probe.problem)) probe = Prober(quiet, plugins).run();
    set_trace_of_current_run(nullptr);
    return encode_probe(probe);
  }));
}

}  // namespace grey::sim
