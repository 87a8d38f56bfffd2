#include "fault_free_cluster.h"

#include <numeric>

namespace grey::sim {

FaultFreeCluster::FaultFreeCluster(const PluginSet& plugins, uint32_t nodes, uint32_t shards,
                                   uint32_t loops) {
  options_.nodes = nodes;
  options_.target = Target::kv;
  options_.varies_plugins = false;
  observers_.emplace_back([this](const auto&...) { ++applied_entries_; });
  std::vector<uint32_t> founders(nodes);
  std::iota(founders.begin(), founders.end(), 1);
  for (const uint32_t number : founders) {
    testkit::SimProcess* process = nodes_.emplace_back(&world_, &network_, number).boot(loops);
    daemons_.emplace_back(process, plugins, options_, Judges{&judge_, nullptr, &observers_},
                          nullptr, &disks_.emplace_back(), nullptr, founders);
    process->settings["storage.shards"] = std::to_string(shards);
    daemons_.back().start();
  }
}

std::string FaultFreeCluster::settle() {
  constexpr uint64_t kStartupLimitNs = 60 * testkit::kSecondNs;
  constexpr uint64_t kUntilIdleNs = 15 * testkit::kSecondNs;
  while (!startup_problem().empty()) {
    if (world_.now_ns() >= kStartupLimitNs) return startup_problem();
    advance(testkit::kSecondNs);
  }
  advance(kUntilIdleNs);
  return "";
}

std::string FaultFreeCluster::startup_problem() {
  for (SimDaemon& daemon : daemons_) {
    const std::string& name = daemon.process()->node()->name();
    if (!daemon.serving()) return name + " has not started: " + daemon.problem();
    if (!daemon.consensus()->groups().contains(kControlGroup)) {
      return name + " has no replica of the control group";
    }
    const Identity& identity = daemon.process()->node()->identity();
    if (identity.level != identity.highest_level) return name + " has an old feature level";
  }
  return "";
}

}  // namespace grey::sim
