#include "diagnostics/disk_capacity.h"

#include <algorithm>
#include <charconv>
#include <set>

namespace grey::kv {
namespace {

// Nodes do not report their engine's reserve. The shipped engines keep about this for rewrites.
uint64_t estimated_engine_reserve(uint64_t used_bytes) {
  constexpr uint64_t kMaxEngineReserveBytes = 64 << 20;
  return std::min(used_bytes / 4, kMaxEngineReserveBytes);
}

std::optional<uint64_t> available_disk_bytes(const SurveyedCluster& cluster, uint32_t member) {
  const auto surveyed = cluster.nodes.find(member);
  if (surveyed == cluster.nodes.end()) return std::nullopt;
  const HealthFacts& health = surveyed->second.facts.health;
  const NodeReport& report = cluster.view.reports.at(member);
  if (health.disk_nearly_full) return 0;
  if (report.disk_free == 0) return std::nullopt;
  const uint64_t kept =
      min_free_bytes(health).value_or(0) + estimated_engine_reserve(report.disk_used);
  return report.disk_free - std::min(report.disk_free, kept);
}

// A replica can lack space although its file system has some, as under a user quota. A leader also
// reports the shortage of its followers, so its own disk counts as full only if none of theirs is.
void mark_full_replicas(const ClusterView& view, std::map<uint32_t, DiskCapacity>* disks) {
  std::set<uint32_t> explained;  // groups
  for (const bool leaders : {false, true}) {
    for (const auto& [member, report] : view.reports) {
      for (const GroupReport& group : report.groups) {
        if (!group.no_space || (group.role == GroupRole::leader) != leaders) continue;
        const bool is_first = explained.insert(group.group).second;
        if ((is_first || !leaders) && disks->contains(member))
          disks->at(member).available_bytes = 0;
      }
    }
  }
}

}  // namespace

std::optional<uint64_t> min_free_bytes(const HealthFacts& health) {
  const auto engine = health.config.find("consensus.engine");
  if (engine == health.config.end()) return std::nullopt;
  const auto setting = health.config.find("plugins.options." + engine->second + ".min_free");
  if (setting == health.config.end()) return std::nullopt;
  const std::string& text = setting->second;
  uint64_t bytes = 0;
  const std::errc error = std::from_chars(text.data(), text.data() + text.size(), bytes).ec;
  return error == std::errc() ? std::optional(bytes) : std::nullopt;
}

std::map<uint32_t, DiskCapacity> disk_capacities(const SurveyedCluster& cluster) {
  const Topology& topology = *cluster.view.topology;
  std::map<uint32_t, std::set<uint32_t>> groups;  // by member
  for (const uint32_t group : topology.map.live()) {
    for (const ReplicaPlacement& replica : topology.placement(group)) {
      groups[replica.node_number].insert(group);
    }
    // A replica that is being moved away still receives the writes.
    const GroupReport* leader = summarize(cluster.view, group).leader;
    if (leader == nullptr) continue;
    for (const ReplicaReport& replica : leader->replicas) groups[replica.node].insert(group);
  }
  std::map<uint32_t, DiskCapacity> disks;
  for (const auto& [member, held] : groups) {
    DiskCapacity& disk = disks[member];
    disk.available_bytes = available_disk_bytes(cluster, member);
    for (const uint32_t group : held) disk.slots.push_back(topology.map.slots(group));
  }
  mark_full_replicas(cluster.view, &disks);
  return disks;
}

}  // namespace grey::kv
