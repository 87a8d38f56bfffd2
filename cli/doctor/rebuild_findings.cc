#include "doctor/rebuild_findings.h"

#include <algorithm>
#include <cctype>

#include "doctor/phrases.h"
#include "json_view.h"

namespace greyctl::doctor {

std::string rebuild_sentence(const Documents& documents, const std::string& node) {
  for (const boost::json::value& rebuild : list_at(documents.status.body, "rebuilds")) {
    std::string message = field(rebuild, "message");
    if (field(rebuild, "node") != node || field(rebuild, "phase") == "blocked" || message.empty()) {
      continue;
    }
    message[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(message[0])));
    return " " + message + ".";
  }
  return "";
}

std::optional<Finding> rebuild_advice(const Documents& documents) {
  constexpr double kRebuildFeatureLevel = 6;
  const boost::json::value& diagnostics = documents.diagnostics.body;
  const boost::json::value& settings = value_at(diagnostics, "settings");
  if (number_at(diagnostics, "feature_level").value_or(0) < kRebuildFeatureLevel ||
      number_at(settings, "rebuild_after") != 0) {
    return std::nullopt;
  }
  const auto active = static_cast<size_t>(std::ranges::count_if(
      list_at(documents.members.body, "members"),
      [](const boost::json::value& each) { return field(each, "state") == "active"; }));
  // With fewer than three replicas, a shard has no quorum without one of them.
  const double factor = number_at(settings, "replication_factor").value_or(0);
  if (factor < 3 || static_cast<double>(active) <= factor) return std::nullopt;
  return Finding{.id = "nodes.no_rebuilds",
                 .severity = Severity::advice,
                 .cause = "The cluster has " + counted(active, "node") + " for " +
                          whole_text(factor) +
                          " replicas, but does not rebuild the replicas of a dead node.",
                 .remedy = "Turn rebuilds on, with a delay that is longer than a reboot.",
                 .command = "greyctl cluster set rebuild_after=30m"};
}

}  // namespace greyctl::doctor
