#include "doctor/stop_guard.h"

#include <algorithm>

#include "doctor/documents.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

std::string stop_warning_for(const boost::json::value& status, const Finding& finding) {
  if (member(status, "stop_warnings") == nullptr) {
    // The status is missing, or comes from a release before 0.5.0.
    if (number_at(status, "fault_tolerance").value_or(0) > 0) return "";
    return "Stopping a running node now may cost a quorum. First restore the cluster's fault "
           "tolerance, or plan for downtime.";
  }
  for (const boost::json::value& each : list_at(status, "stop_warnings")) {
    if (finding.stops == Stops::any_node ||
        std::ranges::count(finding.nodes, field(each, "node")) != 0) {
      return field(each, "warning");
    }
  }
  return "";
}

}  // namespace

void guard_remedy(const boost::json::value& status, Finding* finding) {
  // This also covers the findings in the status of an older release.
  const bool command_stops = finding->command.starts_with("systemctl restart") ||
                             finding->command.starts_with("greyctl repair");
  if (finding->stops == Stops::nothing && !command_stops) return;
  const std::string warning = stop_warning_for(status, *finding);
  if (warning.empty()) return;
  // An only member has nothing to wait for.
  const bool must_wait = command_stops && field(status, "members") != "1";
  finding->remedy = warning + (must_wait ? " Only then: " : " ") + finding->remedy;
  if (!must_wait) return;
  finding->command = "greyctl cluster replication";
  finding->run_on.clear();
}

}  // namespace greyctl::doctor
