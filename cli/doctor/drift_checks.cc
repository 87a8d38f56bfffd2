// Checks for differences between the nodes: versions and configuration.
#include <fnmatch.h>

#include <algorithm>
#include <boost/json/object.hpp>
#include <map>
#include <span>

#include "doctor/checks.h"
#include "doctor/node_reports.h"
#include "doctor/phrases.h"
#include "doctor/redaction.h"
#include "encoding.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

// Identity, addresses, paths, sizes that follow the machine, and keys read only at bootstrap.
constexpr const char* kPerNodeKeys[] = {"node.*",
                                        "network.*",
                                        "cluster.*",
                                        "runtime.*",
                                        "log.*",
                                        "plugins.path",
                                        "plugins.options.file.path",
                                        "*_file",
                                        "*_dir",
                                        "*.address",
                                        "*.http.hosts",
                                        "*.etcd.keyspaces",
                                        "*.buffer_limit",
                                        "*.block_cache",
                                        "*.write_buffer",
                                        "*.rocksdb.background_jobs",
                                        "*.rocksdb.max_open_files",
                                        "*.raft.lanes",
                                        "*.raft.log_budget",
                                        "*.raft.entry_cache",
                                        "*.raft.max_inflight",
                                        "storage.shards",
                                        "storage.replication_factor",
                                        "storage.*_quorum"};

// A difference in these makes timing, limits or security depend on which node leads or responds.
constexpr const char* kUniformKeys[] = {"consensus.*",           "limits.*",
                                        "security.tls.enabled",  "security.mtls.*",
                                        "*.swim.probe_interval", "*.kv.session_retention",
                                        "*.kv.watch_history",    "*.kv.watch_retention",
                                        "*.kv.max_leases"};

// Replaces a value that may be a secret, unless it is the default. It therefore differs from every
// value that is shown, but two of them cannot be compared.
constexpr char kHiddenValue[] = "(hidden)";

bool matches_any(const std::string& key, std::span<const char* const> patterns) {
  return std::any_of(patterns.begin(), patterns.end(),
                     [&](const char* pattern) { return ::fnmatch(pattern, key.c_str(), 0) == 0; });
}

// Which nodes have which value of one setting.
class ValueSpread {
 public:
  void add(const std::string& value, const std::string& node) { nodes_[value].push_back(node); }
  bool differs() const { return nodes_.size() > 1; }
  bool is_hidden() const { return nodes_.contains(kHiddenValue) || nodes_.contains(kRedacted); }

  // "1s on node-1, node-2; 2s on node-3"
  std::string text() const {
    std::vector<std::string> parts;
    parts.reserve(nodes_.size());
    for (const auto& [value, nodes] : nodes_) {
      parts.push_back((value.empty() ? "unset" : value) + " on " + joined(nodes));
    }
    return joined(parts, "; ");
  }

  // The nodes that differ from the majority, or all if there is none.
  std::vector<std::string> outliers() const {
    size_t total = 0;
    for (const auto& [value, nodes] : nodes_) total += nodes.size();
    std::vector<std::string> ids;
    for (const auto& [value, nodes] : nodes_) {
      if (2 * nodes.size() <= total) ids.insert(ids.end(), nodes.begin(), nodes.end());
    }
    std::sort(ids.begin(), ids.end());
    return ids;
  }

 private:
  std::map<std::string, std::vector<std::string>> nodes_;
};

void add_plugin_differences(const std::vector<NodeReport>& nodes, CheckResult* result) {
  std::map<std::string, ValueSpread> plugins;
  for (const NodeReport& node : nodes) {
    for (const boost::json::value& plugin : list_at(node.body, "plugins")) {
      plugins[field(plugin, "name")].add(field(plugin, "version"), node.id);
    }
  }
  for (const auto& [name, versions] : plugins) {
    if (!versions.differs()) continue;
    result->findings.push_back(
        {.id = "versions.plugin_mixed",
         .nodes = versions.outliers(),
         .cause = "The plugin " + name + " has version " + versions.text() + ".",
         .remedy = "Install the same version everywhere and restart the nodes one at a time.",
         .command = "greyctl plugin list",
         .run_on = versions.outliers().front(),
         .stops = Stops::any_node});
  }
}

void add_pending_restarts(const std::vector<NodeReport>& nodes, CheckResult* result) {
  std::vector<std::string> pending;
  for (const NodeReport& node : nodes) {
    if (is_true(node.body, "restart_pending")) pending.push_back(node.id);
  }
  if (pending.empty()) return;
  result->findings.push_back(
      {.id = "versions.restart_pending",
       .nodes = pending,
       .cause =
           "A different greyd build is installed than the one running on " + joined(pending) + ".",
       .remedy = "While the cluster is healthy, restart these nodes one at a time.",
       .command = "systemctl restart greyd && greyctl cluster wait",
       .run_on = pending.front(),
       .stops = Stops::named_nodes});
}

void add_unfinalized_upgrade(const Documents& documents, const std::vector<NodeReport>& nodes,
                             CheckResult* result) {
  const double level = number_at(documents.diagnostics.body, "feature_level").value_or(0);
  const bool all_support_more = std::all_of(nodes.begin(), nodes.end(), [&](const auto& node) {
    return number_at(node.body, "highest_feature_level").value_or(0) > level;
  });
  if (level == 0 || !all_support_more) return;
  result->findings.push_back(
      {.id = "versions.not_finalized",
       .severity = Severity::advice,
       .cause = "The cluster is at feature level " + whole_text(level) +
                ", although every node supports a higher one.",
       .remedy = "Finalize the upgrade to enable its features. You cannot downgrade afterwards.",
       .command = "greyctl cluster finalize"});
}

}  // namespace

CheckResult check_versions(const Documents& documents) {
  CheckResult result{.id = "versions"};
  const std::vector<NodeReport> nodes = nodes_reporting(documents, "version", &result);
  ValueSpread versions;
  for (const NodeReport& node : nodes) versions.add(field(node.body, "version"), node.id);
  if (nodes.empty()) {  // An endpoint of an older release still lists its members' versions.
    for (const boost::json::value& node : list_at(documents.members.body, "members")) {
      const std::string version = field(node, "version");
      if (!version.empty()) versions.add(version, field(node, "id"));
    }
  }
  if (versions.differs()) {
    result.findings.push_back(
        {.id = "versions.mixed",
         .nodes = versions.outliers(),
         .cause = "The nodes run different versions: " + versions.text() + ".",
         .remedy = "Finish the rolling upgrade, one node at a time.",
         .command = "greyctl cluster members",
         .stops = Stops::any_node});
  } else {
    add_plugin_differences(nodes, &result);
    if (result.unknown.empty()) add_unfinalized_upgrade(documents, nodes, &result);
  }
  add_pending_restarts(nodes, &result);
  if (!nodes.empty()) result.summary = field(nodes.front().body, "version") + " on all nodes";
  return result;
}

CheckResult check_config(const Documents& documents) {
  CheckResult result{.id = "config"};
  // A key that a node lacks belongs to a plugin or release that it does not run, which the plugin
  // lists and the versions already show.
  std::map<std::string, ValueSpread> keys;
  for (const NodeReport& node : nodes_reporting(documents, "config", &result)) {
    const boost::json::object* config = value_at(node.body, "config").if_object();
    if (config == nullptr) {
      result.unknown.push_back("no configuration reported by " + node.id);
      continue;
    }
    for (const auto& entry : *config) {
      const std::string key = escape_for_display(entry.key());
      if (!matches_any(key, kPerNodeKeys)) keys[key].add(display(entry.value()), node.id);
    }
  }
  size_t hidden = 0;
  for (const auto& [key, values] : keys) {
    if (values.is_hidden()) ++hidden;
    if (!values.differs()) continue;
    const bool must_match = matches_any(key, kUniformKeys);
    result.findings.push_back(
        {.id = "config.differs",
         .severity = must_match ? Severity::warning : Severity::advice,
         .nodes = values.outliers(),
         .cause = key + " is " + values.text() + ".",
         .remedy = std::string(must_match ? "Use" : "Unless that is intended, use") +
                   " the same value on all nodes: edit grey.yaml, check it and restart the node.",
         .command = "greyctl config check",
         .run_on = values.outliers().front(),
         .stops = Stops::named_nodes});
  }
  result.summary = "no differences in " + counted(keys.size() - hidden, "setting");
  if (hidden != 0) result.summary += "; " + counted(hidden, "hidden setting") + " not compared";
  return result;
}

}  // namespace greyctl::doctor
