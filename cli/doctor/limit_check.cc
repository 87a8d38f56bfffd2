// Checks how full the finite tables are. Nodes name them, so a new one needs no change here.
#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <string_view>
#include <utility>

#include "doctor/checks.h"
#include "doctor/node_reports.h"
#include "doctor/phrases.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

constexpr double kLimitWarningPercent = 80;

struct LimitAdvice {
  std::string_view name;
  const char* subject;
  const char* remedy;
  const char* command = "greyctl cluster status";
};

constexpr std::array<LimitAdvice, 12> kLimitAdvice = {{
    {"access_rule_bytes", "bytes for roles, grants and valid tokens",
     "Revoke unused tokens, or give them a TTL. Delete unused roles.", "greyctl access token list"},
    {"continuous_backups", "continuous backup repositories",
     "Forget unused ones with greyctl cluster set --forget-repository."},
    {"keyspace_labels", "keyspaces with metrics of their own",
     "Delete unused keyspaces. Further ones work, but have no metrics.",
     "greyctl etcd keyspace list"},
    {"keyspace_ports", "keyspace ports", "Delete unused keyspaces.", "greyctl etcd keyspace list"},
    {"members", "members", "Remove unused members, or use larger machines.",
     "greyctl cluster members"},
    {"quotas", "quotas", "Delete unused quotas, or set one on a common prefix.",
     "greyctl quota list"},
    {"recoveries", "recoveries from a lost quorum",
     "They cannot be freed. Plan to move the data to a new cluster."},
    {"resp_loaded_script_bytes", "bytes for scripts of SCRIPT LOAD",
     "At the limit, loading a script evicts another. Pass values as arguments instead of building "
     "them into scripts, or raise runtime.memory."},
    {"resp_loaded_scripts", "scripts of SCRIPT LOAD",
     "At the limit, loading a script evicts another. Pass values as arguments instead of building "
     "them into scripts."},
    {"scheduled_backups", "backup repositories with a schedule",
     "Forget unused ones with greyctl cluster set --forget-repository."},
    {"shard_numbers", "shard numbers",
     "Each attempt to split takes two. Plan to restore a backup into a new cluster."},
    {"watches", "watches",
     "Spread the watchers over more nodes, or raise plugins.options.kv.max_watches."},
}};

// Of the node on which the table is fullest.
struct LimitUsage {
  double used = 0;
  double capacity = 1;
  std::vector<std::string> nodes;  // all that have reached the threshold
};

Finding limit_finding(const std::string& name, LimitUsage usage) {
  const std::string subject = "entries of " + name;
  const auto* found = std::ranges::find(kLimitAdvice, name, &LimitAdvice::name);
  const LimitAdvice advice =
      found != kLimitAdvice.end()
          ? *found
          : LimitAdvice{name, subject.c_str(), "Remove unused entries, or raise the limit."};
  return {.id = "limits.nearly_full",
          .nodes = std::move(usage.nodes),
          .cause = whole_text(usage.used) + " of at most " + whole_text(usage.capacity) + " " +
                   advice.subject + " are in use.",
          .remedy = advice.remedy,
          .command = advice.command};
}

}  // namespace

std::optional<CheckResult> check_limits(const Documents& documents) {
  std::optional<double> highest_percent;
  std::map<std::string, LimitUsage> nearly_full;
  for (const boost::json::value& node : list_at(documents.diagnostics.body, "nodes")) {
    for (const boost::json::value& limit : list_at(node, "limits")) {
      const double used = number_at(limit, "used").value_or(0);
      const double capacity = number_at(limit, "capacity").value_or(0);
      if (capacity < 1) continue;
      const double percent = 100 * used / capacity;
      highest_percent = std::max(percent, highest_percent.value_or(0));
      if (percent < kLimitWarningPercent) continue;
      LimitUsage& usage = nearly_full[field(limit, "name")];
      usage.nodes.push_back(field(node, "id"));
      if (used / capacity <= usage.used / usage.capacity) continue;
      usage.used = used;
      usage.capacity = capacity;
    }
  }
  if (!highest_percent) return std::nullopt;
  CheckResult result{.id = "limits"};
  for (auto& [name, usage] : nearly_full) {
    result.findings.push_back(limit_finding(name, std::move(usage)));
  }
  if (const auto silent = silent_nodes(documents); !silent.empty()) {
    result.unknown = {"no response from " + joined(silent)};
  }
  result.summary = "at most " + whole_text(std::ceil(*highest_percent)) + "% in use";
  return result;
}

}  // namespace greyctl::doctor
