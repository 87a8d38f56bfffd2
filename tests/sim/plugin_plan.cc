#include "plugin_plan.h"

#include <cstdio>
#include <map>
#include <utility>
#include <vector>

#include "nemesis.h"
#include "plugin_file.h"
#include "plugin_probe.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

using MaybeError = std::optional<PlanError>;

MaybeError usage_error(std::string message) {
  return PlanError{kExitUsage, std::move(message)};
}

MaybeError check_plugin_files(const SimOptions& options) {
  const std::pair<std::string, GivenPlugin> files[] = {{"consensus", options.consensus},
                                                       {"membership", options.membership},
                                                       {"storage", {options.storage, {}}}};
  for (const auto& [kind, plugin] : files) {
    const std::string flag = "--" + kind;
    if (!plugin && !plugin.options.empty()) {
      return usage_error(std::string(flag).append("-option needs ").append(flag));
    }
    const std::string problem = plugin ? check_plugin_file(plugin, kind) : "";
    if (!problem.empty()) return usage_error(std::string(flag).append(": ").append(problem));
  }
  return std::nullopt;
}

MaybeError error_of_probe(const Probe& probe, uint32_t nodes, const std::string& remedy) {
  const std::string size = std::to_string(nodes);
  switch (probe.outcome) {
    case Probe::Outcome::started:
      return std::nullopt;
    case Probe::Outcome::unsupported:
      return usage_error("the consensus plugin does not support " + size + "-node clusters (" +
                         probe.problem + "); " + remedy);
    case Probe::Outcome::unusable:
      return usage_error(probe.problem);
    case Probe::Outcome::failed:
      break;
  }
  return PlanError{kExitFailure, "in a " + size + "-node cluster without faults, " + probe.problem};
}

// The traits come from the first size that the plugin accepts, whatever --nodes says: a batch with
// several sizes and the replay of one of its seeds must agree on them.
MaybeError choose_nodes(const Batch& batch, bool nodes_given, SimOptions* options) {
  std::map<uint32_t, Probe> probes;
  const auto probe = [&](uint32_t nodes) -> const Probe& {
    if (!probes.contains(nodes)) probes[nodes] = probe_plugins(*options, nodes);
    return probes[nodes];
  };
  uint32_t accepted = 3;
  for (const uint32_t nodes : {3u, 1u, 5u}) {
    if (probe(nodes).outcome == Probe::Outcome::unsupported) continue;
    accepted = nodes;
    break;
  }
  if (auto error = error_of_probe(probe(accepted), accepted, "it also refuses 1 and 5 nodes")) {
    return error;
  }
  if (options->consensus) options->consensus_traits = probe(accepted).traits;
  if (!nodes_given) options->nodes = accepted;
  const std::string remedy = "omit --nodes, or use --nodes " + std::to_string(accepted);
  for (const uint32_t nodes :
       batch.both_sizes ? std::vector<uint32_t>{3, 5} : std::vector{options->nodes}) {
    if (auto error = error_of_probe(probe(nodes), nodes, remedy)) return error;
  }
  if (accepted == 1 && !nodes_given) {
    std::puts("the consensus plugin refuses 3 replicas: simulating one-node clusters");
  }
  return std::nullopt;
}

MaybeError check_applicable(const Batch& batch, const SimOptions& options) {
  if (options.tls && options.nodes == 1) {
    return usage_error("--tls tests the links between nodes, and a one-node cluster has none");
  }
  if (batch.require_marks && options.consensus) {
    return usage_error(
        "--require-marks requires the marks of the built-in Raft; use it without "
        "--consensus, or select marks with --require-mark");
  }
  if (options.scenario == Scenario::by_seed || options.scenario == Scenario::fixed) {
    return std::nullopt;
  }
  const std::string flag =
      std::string("--scenario ") + kScenarioNames[static_cast<size_t>(options.scenario)];
  if (!can_reconfigure(options)) {
    return usage_error(flag + " needs several nodes and a plugin that supports reconfigure()");
  }
  if (options.scenario == Scenario::recovery && !options.consensus_traits.recovers) {
    return usage_error(flag + " needs grey.group.recovery/1, which the consensus plugin lacks");
  }
  return std::nullopt;
}

void print_left_out(const Batch& batch, const SimOptions& options) {
  for (const auto& [reason, faults] : Nemesis::left_out(options)) {
    std::printf("left out (%s): %s\n", reason.c_str(), faults.c_str());
  }
  if (options.target != Target::kv && !batch.both_targets) return;
  if (!can_reconfigure(options)) {
    std::puts("left out (no reconfiguration): the scenarios careful, careless and recovery");
  } else if (!options.consensus_traits.recovers) {
    std::puts("left out (no grey.group.recovery/1): the scenario recovery");
  }
  if (options.consensus) {
    std::puts("left out (specific to the built-in Raft): the partial faults phase");
  }
}

}  // namespace

std::optional<PlanError> plan_for_plugins(const Batch& batch, bool nodes_given,
                                          SimOptions* options) {
  const auto is_named = [](const GivenPlugin& plugin) { return plugin || !plugin.options.empty(); };
  if (is_named(options->consensus) || is_named(options->membership)) {
    if (auto error = check_plugin_files(*options)) return error;
    if (auto error = choose_nodes(batch, nodes_given, options)) return error;
  } else if (auto error = check_plugin_files(*options)) {
    // Scripts written for --storage alone expect this status.
    return PlanError{kExitFailure, error->message};
  }
  if (auto error = check_applicable(batch, *options)) return error;
  print_left_out(batch, *options);
  return std::nullopt;
}

}  // namespace grey::sim
