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
  // An older node reports only sizes, which are all 0 if its engine cannot estimate them.
  NodeUsage usage;
  if (std::ranges::any_of(node.groups, [](const GroupReport& each) { return each.bytes != 0; })) {
    for (const GroupReport& replica : node.groups) usage[replica.group].bytes = replica.bytes;
  }
  return usage;
}

// The key count is that of the most advanced replica. Sizes are coarser, so they are averaged.
struct ShardEstimate {
  std::optional<uint64_t> keys;
  uint64_t applied_index = 0;
  uint64_t bytes = 0;
  uint64_t sizes = 0;

  void add(const GroupReport& replica, const Usage& usage) {
    if (usage.keys && replica.applied_index >= applied_index) {
      keys = usage.keys;
      applied_index = replica.applied_index;
    }
    bytes += usage.bytes.value_or(0);
    if (usage.bytes) ++sizes;
  }
};

}  // namespace

Usage cluster_usage(const ClusterView& view) {
  if (view.shards == 0) return {};
  std::map<uint32_t, ShardEstimate> shards;  // by group
  for (const auto& [number, node] : view.reports) {
    NodeUsage usage = usage_of_node(view, node);
    for (const GroupReport& replica : node.groups) {
      if (replica.installed) shards[replica.group].add(replica, usage[replica.group]);
    }
  }
  Usage total{0, 0};
  for (uint32_t number = 0; number < view.shards; ++number) {
    const ShardEstimate& shard = shards[group_of_shard(number)];
    add_estimate(shard.keys, &total.keys);
    add_estimate(shard.sizes != 0 ? std::optional(shard.bytes / shard.sizes) : std::nullopt,
                 &total.bytes);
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
    add_estimate(usage[replica.group].keys, &total.keys);
    add_estimate(usage[replica.group].bytes, &total.bytes);
  }
  return total;
}

}  // namespace grey::kv
