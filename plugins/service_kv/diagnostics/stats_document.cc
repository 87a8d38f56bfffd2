#include <algorithm>
#include <cmath>
#include <numeric>

#include "cluster/document_values.h"
#include "cluster/observe.h"
#include "cluster/usage_totals.h"
#include "diagnostics/fact_documents.h"
#include "diagnostics/loss_outlook.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

// The largest lags, in entries.
struct NodeLags {
  uint64_t of_led_shards = 0;
  uint64_t of_own_replicas = 0;
  bool is_known = true;  // every shard that it hosts has a leader, which alone knows the lags
};

uint64_t lag_behind(const GroupSummary& group, const ReplicaReport& replica) {
  const uint64_t last = group.leader->last_index;
  return replica.node == group.leader_number ? 0 : last - std::min(last, replica.match_index);
}

std::map<uint32_t, NodeLags> lags_by_node(const Topology& topology,
                                          const std::vector<GroupSummary>& shards) {
  std::map<uint32_t, NodeLags> lags;
  for (const GroupSummary& shard : shards) {
    if (!shard.leader) {
      for (const ReplicaPlacement& placed : topology.control->groups[shard.group].replicas)
        lags[placed.node_number].is_known = false;
      continue;
    }
    for (const ReplicaReport& replica : shard.leader->replicas) {
      for (uint64_t* largest :
           {&lags[shard.leader_number].of_led_shards, &lags[replica.node].of_own_replicas}) {
        *largest = std::max(*largest, lag_behind(shard, replica));
      }
    }
  }
  return lags;
}

json::object latency_json(const LatencyCounts& counts) {
  json::array bounds_ms;
  for (const uint32_t bound_us : kLatencyBoundsUs) bounds_ms.push_back(thousandths(bound_us));
  json::object out;
  out["bounds_ms"] = std::move(bounds_ms);
  out["counts"] = json::array(counts.begin(), counts.end());
  return out;
}

json::object node_stats(const SurveyedCluster& cluster, const Member& member, NodeLags lags) {
  const auto report = cluster.view.reports.find(member.number);
  const bool responded = report != cluster.view.reports.end();
  json::object out{{"id", member.node_id}, {"zone", known(member.zone)}, {"responded", responded}};
  if (!responded) return out;
  for (const char* key : {"started_ms", "requests_total", "errors_total", "latency"}) {
    out[key] = nullptr;
  }
  if (const auto node = cluster.nodes.find(member.number); node != cluster.nodes.end()) {
    const NodeFacts& facts = node->second.facts;
    const LatencyCounts& latency = facts.traffic.latency;
    out["started_ms"] = facts.started_ms;
    out["requests_total"] = std::accumulate(latency.begin(), latency.end(), uint64_t{0});
    out["errors_total"] = facts.traffic.errors;
    out["latency"] = latency_json(latency);
  }
  out["replication_lag"] = lags.is_known ? json::value(lags.of_led_shards) : nullptr;
  out["replica_lag"] = lags.is_known ? json::value(lags.of_own_replicas) : nullptr;
  out["disk_used_bytes"] = report->second.disk_used;
  out["disk_free_bytes"] = known(report->second.disk_free);
  return out;
}

// Summed over the nodes through which clients reach the shard.
json::value shard_rate(const SurveyedCluster& cluster, uint32_t group,
                       uint64_t LoadCounts::*count) {
  if (cluster.nodes.empty()) return nullptr;
  double per_s = 0;
  for (const auto& [number, node] : cluster.nodes) {
    const TrafficFacts& traffic = node.facts.traffic;
    const auto load = traffic.load.find(group);
    if (load == traffic.load.end()) continue;
    per_s += static_cast<double>(load->second.*count) * 1000 /
             static_cast<double>(traffic.load_window_ms);
  }
  constexpr double kMaxRate = 1e15;  // a peer's counts must not overflow the conversion
  return thousandths(static_cast<uint64_t>(std::round(std::min(per_s, kMaxRate) * 1000)));
}

json::object unknown_replica(const ClusterView& view, uint32_t group, uint32_t node) {
  const GroupReport* own = report_of(view, node, group);
  json::object out(6);
  out["node"] = node_name(view, node);
  for (const char* key : {"role", "healthy", "lag", "state"}) out[key] = nullptr;
  out["received_bytes"] = own ? json::value(own->received_bytes) : json::value(nullptr);
  return out;
}

json::object replica_stats(const ClusterView& view, const GroupSummary& shard,
                           const ReplicaReport& replica) {
  const bool leads = replica.node == shard.leader_number;
  const bool learns = replica.role == ReplicaRole::learner;
  json::object out = unknown_replica(view, shard.group, replica.node);
  out["role"] = leads ? "leader" : learns ? "learner" : "follower";
  // A leader needs a snapshot only if its own replica is corrupt.
  out["healthy"] =
      leads ? replica.progress != ReplicaProgress::snapshot : is_whole(*shard.leader, replica);
  out["lag"] = lag_behind(shard, replica);
  out["state"] = progress_name(leads ? ReplicaProgress::replicate : replica.progress);
  return out;
}

bool is_moving(const GroupReport& leader, const GroupTarget& target) {
  const auto is_placed = [&target](const ReplicaReport& replica) {
    const ReplicaPlacement* wanted = target.on(replica.node);
    return wanted && wanted->replica_id == replica.replica_id && wanted->role == replica.role;
  };
  return leader.replicas.size() != target.replicas.size() ||
         !std::ranges::all_of(leader.replicas, is_placed);
}

json::object shard_stats(const SurveyedCluster& cluster, const GroupSummary& shard,
                         const Usage& usage) {
  const ClusterView& view = cluster.view;
  const GroupTarget& target = view.topology->control->groups[shard.group];
  json::array target_nodes;
  json::array replicas;
  for (const ReplicaPlacement& placed : target.replicas) {
    target_nodes.push_back(node_name(view, placed.node_number));
    if (!shard.leader) replicas.push_back(unknown_replica(view, shard.group, placed.node_number));
  }
  uint64_t lag = 0;
  if (shard.leader) {
    for (const ReplicaReport& replica : shard.leader->replicas) {
      replicas.push_back(replica_stats(view, shard, replica));
      lag = std::max(lag, lag_behind(shard, replica));
    }
  }
  json::object out(16);
  out["shard"] = shard_of_group(shard.group);
  add_shard_origin(view.topology->map, shard.group, &out);
  out["leader"] = node_name(view, shard.leader_number);
  out["has_quorum"] = shard.has_quorum;
  out["has_write_quorum"] = shard.writable;
  add_estimates(usage, &out);
  out["reads_per_s"] = shard_rate(cluster, shard.group, &LoadCounts::reads);
  out["writes_per_s"] = shard_rate(cluster, shard.group, &LoadCounts::writes);
  out["lag"] = shard.leader ? json::value(lag) : json::value(nullptr);
  out["target"] = std::move(target_nodes);
  out["moving"] =
      shard.leader && view.topology->knows_placement() && is_moving(*shard.leader, target);
  out["waits_for"] = shard.leader ? known(shard.leader->waits_for) : json::value(nullptr);
  out["replicas"] = std::move(replicas);
  return out;
}

json::object loss_effect_json(const char* key, std::string_view name, const LossEffect& effect) {
  json::object out;
  out[key] = name;
  out["stops"] = json::array(effect.stops.begin(), effect.stops.end());
  out["stops_control"] =
      effect.stops_control ? json::value(*effect.stops_control) : json::value(nullptr);
  out["unknown"] = json::array(effect.unknown.begin(), effect.unknown.end());
  return out;
}

json::object loss_json(const ClusterView& view) {
  json::array nodes;
  json::array zones;
  if (view.topology) {
    const LossOutlook outlook = loss_outlook(*view.topology->control, observe(view, 0));
    for (const auto& [number, effect] : outlook.nodes) {
      nodes.push_back(loss_effect_json("id", view.topology->node_id(number), effect));
    }
    for (const auto& [zone, effect] : outlook.zones) {
      zones.push_back(loss_effect_json("zone", zone, effect));
    }
  }
  json::object out;
  out["nodes"] = std::move(nodes);
  out["zones"] = std::move(zones);
  return out;
}

}  // namespace

Document stats_document(const SurveyedCluster& cluster) {
  const ClusterView& view = cluster.view;
  json::array nodes;
  json::array shards;
  if (view.topology) {
    std::vector<GroupSummary> summaries;
    for (const auto& [group, usage] : shard_usage(view)) {
      summaries.push_back(summarize(view, group));
      shards.push_back(shard_stats(cluster, summaries.back(), usage));
    }
    std::map<uint32_t, NodeLags> lags = lags_by_node(*view.topology, summaries);
    for (const Member* member : view.topology->members) {
      nodes.push_back(node_stats(cluster, *member, lags[member->number]));
    }
  }
  json::object out;
  out["as_of_ms"] = view.as_of_ms;
  out["node"] = cluster.own_id;
  out["load_complete"] = view.topology && cluster.nodes.size() == nodes.size();
  const auto has_sample = [](const auto& node) {
    return node.second.facts.traffic.busiest.has_value();
  };
  out["busiest_complete"] = view.topology && cluster.nodes.size() == nodes.size() &&
                            std::all_of(cluster.nodes.begin(), cluster.nodes.end(), has_sample);
  out["replication_factor"] =
      known(view.topology ? view.topology->control->cluster.replication_factor : 0);
  out["nodes"] = std::move(nodes);
  out["shards"] = std::move(shards);
  out["loss"] = loss_json(view);
  return {200, json::serialize(out)};
}

}  // namespace grey::kv
