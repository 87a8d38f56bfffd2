#include <algorithm>

#include "admin/cluster_settings.h"
#include "cluster/document_values.h"
#include "diagnostics/disk_capacity.h"
#include "diagnostics/fact_documents.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr std::array kLinkStateNames = {"down", "direct", "relayed"};
constexpr std::array kGossipStateNames = {"alive", "suspect", "dead"};

json::array links_json(const Topology& topology, const std::map<uint32_t, LinkFacts>& links) {
  json::array out;
  for (const Member* member : topology.members) {
    const auto found = links.find(member->number);
    if (found == links.end()) continue;
    const LinkFacts& link = found->second;
    json::object each{{"to", member->node_id},
                      {"state", kLinkStateNames.at(static_cast<size_t>(link.state))},
                      {"gossip", nullptr}};
    if (link.gossip) each["gossip"] = kGossipStateNames.at(static_cast<size_t>(*link.gossip));
    out.push_back(std::move(each));
  }
  return out;
}

// For releases without facts, which cannot relay either.
std::map<uint32_t, LinkFacts> reported_links(const Topology& topology, const NodeReport& report) {
  std::map<uint32_t, LinkFacts> links;
  for (const Member* member : topology.members) links[member->number] = {};
  for (const uint32_t node : report.linked) links[node].state = LinkState::direct;
  links.erase(report.number);
  return links;
}

json::array lookups_json(const Topology& topology, const HealthFacts& health) {
  json::array out;
  for (const Member* member : topology.members) {
    const auto found = health.lookups.find(member->number);
    if (found == health.lookups.end()) continue;
    const LookupFacts& lookup = found->second;
    json::object each{{"member", member->node_id}, {"host", lookup.host}};
    each["addresses"] = json::array(lookup.addresses.begin(), lookup.addresses.end());
    each["error"] = known(lookup.error);
    out.push_back(std::move(each));
  }
  return out;
}

void add_disk_health(const HealthFacts& health, json::object* disk) {
  if (const auto bytes = min_free_bytes(health)) (*disk)["min_free_bytes"] = *bytes;
  (*disk)["nearly_full"] = health.disk_nearly_full;
  (*disk)["slow"] = health.disk_slow;
  (*disk)["failed"] = health.disk_failed;
  (*disk)["hung"] = health.disk_hung;
  (*disk)["syncs"] = health.syncs.count;
  (*disk)["sync_window_ms"] = health.syncs.window_ms;
  if (health.syncs.count == 0) return;
  (*disk)["sync_p99_ms"] = thousandths(health.syncs.p99_us);
  (*disk)["sync_mean_ms"] = thousandths(health.syncs.mean_us);
}

json::value plugin_list(const std::string& plugins_json) {
  boost::system::error_code failed;
  const json::value document = json::parse(plugins_json, failed);
  const json::value* list =
      document.is_object() ? document.get_object().if_contains("plugins") : nullptr;
  const bool valid =
      list && list->is_array() && std::ranges::all_of(list->get_array(), &json::value::is_object);
  return valid ? *list : json::value(nullptr);
}

void add_node_health(const Topology& topology, const SurveyedNode& node, json::object* out) {
  const HealthFacts& health = node.facts.health;
  (*out)["started_ms"] = node.facts.started_ms;
  (*out)["restart_pending"] = health.restart_pending;
  (*out)["clock_offset_ms"] = node.clock.offset_ms;
  (*out)["clock_error_ms"] = node.clock.error_ms;
  (*out)["links"] = links_json(topology, health.links);
  (*out)["dns"] = lookups_json(topology, health);
  add_disk_health(health, &(*out)["disk"].as_object());
  (*out)["files"] = json::object{{"open", known(health.open_files)},
                                 {"limit", known(health.file_limit)},
                                 {"connections_refused", health.connections_refused}};
  json::array& certificates = (*out)["certificates"].emplace_array();
  for (const auto& [file, expires_ms] : health.certificates) {
    certificates.push_back(json::object{{"file", file}, {"expires_ms", expires_ms}});
  }
  json::array limits;
  for (const auto& [name, limit] : health.limits) {
    limits.push_back(
        json::object{{"name", name}, {"used", limit.used}, {"capacity", limit.capacity}});
  }
  if (!limits.empty()) (*out)["limits"] = std::move(limits);
  (*out)["plugins"] = plugin_list(health.plugins_json);
  if (health.config.empty()) return;
  json::object& config = (*out)["config"].emplace_object();
  for (const auto& [key, value] : health.config) config[key] = value;
}

json::array notice_texts(const NodeReport& report, NoticeKind kind) {
  json::array texts;
  for (const NodeNotice& notice : report.notices) {
    if (notice.kind == kind) texts.emplace_back(notice.text);
  }
  return texts;
}

json::array node_problems(const NodeReport& report) {
  json::array problems = notice_texts(report, NoticeKind::problem);
  std::map<std::string, std::vector<std::string>> groups_by_text;
  for (const GroupReport& group : report.groups) {
    if (!group.problem.empty()) groups_by_text[group.problem].push_back(group_name(group.group));
  }
  for (const auto& [text, groups] : groups_by_text) add_count(text.c_str(), groups, &problems);
  return problems;
}

json::object node_diagnostics(const SurveyedCluster& cluster, const Member& member) {
  const Topology& topology = *cluster.view.topology;
  const auto found = cluster.view.reports.find(member.number);
  const bool responded = found != cluster.view.reports.end();
  json::object out{{"id", member.node_id}, {"zone", known(member.zone)}, {"responded", responded}};
  if (!responded) return out;
  const NodeReport& report = found->second;
  out["version"] = report.version;
  out["highest_feature_level"] = known(report.highest_level);
  out["raft_addr"] = member.raft_address;
  out["api_addr"] = report.api_address.empty() ? member.api_address : report.api_address;
  for (const char* key : {"started_ms", "restart_pending", "clock_offset_ms", "clock_error_ms",
                          "links", "dns", "files", "certificates", "limits", "plugins", "config"}) {
    out[key] = nullptr;
  }
  json::object disk{{"used_bytes", report.disk_used}, {"free_bytes", known(report.disk_free)}};
  for (const char* key : {"min_free_bytes", "nearly_full", "slow", "failed", "hung", "sync_p99_ms",
                          "sync_mean_ms", "syncs", "sync_window_ms"}) {
    disk[key] = nullptr;
  }
  out["disk"] = std::move(disk);
  if (const auto node = cluster.nodes.find(member.number); node != cluster.nodes.end()) {
    add_node_health(topology, node->second, &out);
  } else if (report.highest_level != 0 && report.highest_level < kFactsLevel) {
    out["links"] = links_json(topology, reported_links(topology, report));
  }
  out["problems"] = node_problems(report);
  out["notices"] = notice_texts(report, NoticeKind::notice);
  return out;
}

}  // namespace

Document diagnostics_document(const SurveyedCluster& cluster) {
  const Topology* topology = cluster.view.topology.get();
  uint64_t last_backup_ms = 0;
  for (const auto& [number, node] : cluster.nodes) {
    last_backup_ms = std::max(last_backup_ms, node.facts.health.last_backup_ms);
  }
  json::object out;
  out["as_of_ms"] = cluster.view.as_of_ms;
  out["node"] = cluster.own_id;
  out["feature_level"] = known(topology ? topology->control->cluster.level : 0);
  out["last_backup_ms"] = known(last_backup_ms);
  out["settings"] = nullptr;
  json::array nodes;
  if (topology) {
    out["settings"] = settings_of(*topology->control);
    for (const Member* member : topology->members) {
      nodes.push_back(node_diagnostics(cluster, *member));
    }
  }
  out["nodes"] = std::move(nodes);
  return {200, json::serialize(out)};
}

}  // namespace grey::kv
