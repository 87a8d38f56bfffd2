#include "cluster/usage_totals.h"

#include <algorithm>

#include "layout/placement.h"

namespace grey::kv {
namespace {

void add_estimate(std::optional<uint64_t> part, std::optional<uint64_t>* sum) {
  *sum = *sum && part ? std::optional(**sum + *part) : std::nullopt;
}

NodeUsage usage_of_node(const ClusterView& view, const NodeReport& node) {
  if (const auto found = view.usage.find(node.number); found != view.usage.end()) {
    return found->second;
  }
  // A 0.1.0 node, or one whose reply timed out, has only the sizes in its report. There, 0 also
  // means that the size was not measured.
  NodeUsage usage;
  for (const GroupReport& replica : node.groups) {
    if (replica.bytes != 0) usage[replica.group].bytes = replica.bytes;
  }
  return usage;
}

// The key count is the largest: an estimate can be minutes older than the replica's report, so the
// applied index does not show which one is current. Sizes are coarser, so they are averaged.
struct ShardEstimate {
  std::optional<uint64_t> keys;
  uint64_t bytes = 0;
  uint64_t sizes = 0;

  void add(const Usage& usage) {
    if (usage.keys) keys = std::max(keys.value_or(0), *usage.keys);
    bytes += usage.bytes.value_or(0);
    if (usage.bytes) ++sizes;
  }
};

}  // namespace

std::map<uint32_t, Usage> shard_usage(const ClusterView& view) {
  std::map<uint32_t, ShardEstimate> shards;  // by group
  for (const auto& [number, node] : view.reports) {
    NodeUsage usage = usage_of_node(view, node);
    for (const GroupReport& replica : node.groups) {
      if (replica.installed) shards[replica.group].add(usage[replica.group]);
    }
  }
  std::map<uint32_t, Usage> usage;
  for (const uint32_t group : live_shard_groups(view)) {
    const ShardEstimate& shard = shards[group];
    usage[group].keys = shard.keys;
    if (shard.sizes != 0) usage[group].bytes = shard.bytes / shard.sizes;
  }
  return usage;
}

Usage cluster_usage(const ClusterView& view) {
  if (view.shards == 0) return {};
  Usage total{0, 0};
  for (const auto& [group, shard] : shard_usage(view)) {
    add_estimate(shard.keys, &total.keys);
    add_estimate(shard.bytes, &total.bytes);
  }
  return total;
}

Usage member_usage(const ClusterView& view, uint32_t number) {
  const auto node = view.reports.find(number);
  if (node == view.reports.end()) return {};
  NodeUsage usage = usage_of_node(view, node->second);
  Usage total{0, 0};
  for (const GroupReport& replica : node->second.groups) {
    if (replica.group == kControlGroup) continue;
    if (view.topology && !view.topology->map.is_live(replica.group)) continue;
    add_estimate(usage[replica.group].keys, &total.keys);
    add_estimate(usage[replica.group].bytes, &total.bytes);
  }
  return total;
}

}  // namespace grey::kv
