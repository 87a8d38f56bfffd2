// Turns the problems of the cluster's status into findings, except those already explained.
#include <algorithm>
#include <string_view>

#include "doctor/checks.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

// The status finding `effect` repeats, or follows from, doctor's own finding `cause`.
struct Explanation {
  enum Scope { same_nodes, any_node };

  std::string_view cause;
  std::string_view effect;
  Scope scope;
};

constexpr Explanation kExplanations[] = {
    {"nodes.no_response", "nodes.no_response", Explanation::same_nodes},
    {"nodes.no_response", "replicas.lagging", Explanation::any_node},
    {"jobs.stalled", "members.rebuild_blocked", Explanation::same_nodes},
    {"encryption.node_off", "encryption.node_off", Explanation::same_nodes},
    {"quorum.lost", "quorum.lost", Explanation::any_node},
    {"links.down", "replicas.lagging", Explanation::any_node},
    {"links.relayed", "links.relayed", Explanation::any_node},
    {"disk_latency.slow", "disk_latency.slow", Explanation::same_nodes},
    {"disk_latency.hung", "replicas.impaired", Explanation::same_nodes},
    {"disk_space.full", "replicas.no_space", Explanation::any_node},
    {"disk_space.full", "replicas.lagging", Explanation::any_node},
    {"certificates.expiring", "certificates.renewal_due", Explanation::same_nodes},
    {"certificates.expired", "certificates.renewal_due", Explanation::same_nodes},
    {"certificates.expired", "certificates.crl_expired", Explanation::same_nodes},
    {"versions.restart_pending", "versions.restart_pending", Explanation::same_nodes},
    {"backup.overdue", "backup.overdue", Explanation::any_node},
    {"backup.failed", "backup.failed", Explanation::any_node},
    {"quotas.exceeded", "quotas.exceeded", Explanation::any_node},
};

bool is_explained(const Finding& problem, const std::vector<CheckResult>& others) {
  std::vector<std::string> unexplained = problem.nodes;
  for (const CheckResult& check : others) {
    for (const Finding& finding : check.findings) {
      const auto* rule = std::ranges::find_if(kExplanations, [&](const Explanation& each) {
        return each.cause == finding.id && each.effect == problem.status_id;
      });
      if (rule == std::end(kExplanations) || finding.severity == Severity::advice) continue;
      for (const std::string& node : finding.nodes) std::erase(unexplained, node);
      if (rule->scope == Explanation::any_node || unexplained.empty()) return true;
    }
  }
  return false;
}

std::vector<Finding> status_problems(const boost::json::value& status) {
  std::vector<Finding> problems;
  for (const boost::json::value& each : list_at(status, "findings")) {
    const bool critical = field(each, "severity") == "critical";
    problems.push_back({.id = "status.problem",
                        .severity = critical ? Severity::critical : Severity::warning,
                        .cause = field(each, "cause"),
                        .remedy = field(each, "remedy"),
                        .command = field(each, "command"),
                        .run_on = field(each, "run_on"),
                        .status_id = field(each, "id")});
    for (const auto& node : list_at(each, "nodes")) problems.back().nodes.push_back(display(node));
  }
  if (!problems.empty()) return problems;
  // Releases before 0.3 send only messages, which are reported twice rather than lost.
  for (const boost::json::value& message : list_at(status, "problems")) {
    problems.push_back({.id = "status.problem",
                        .cause = display(message),
                        .remedy = "Resolve any other findings, then check the status again.",
                        .command = "greyctl cluster status"});
  }
  return problems;
}

}  // namespace

CheckResult check_status(const Documents& documents, const std::vector<CheckResult>& others) {
  CheckResult result{.id = "status", .summary = "no other problems"};
  if (!documents.status.error.empty()) {
    result.unknown = {documents.status.error};
    return result;
  }
  result.findings = status_problems(documents.status.body);
  std::erase_if(result.findings, [&](const Finding& each) { return is_explained(each, others); });
  // The encryption check reports these. In the status of 0.4.0 they have no id of their own.
  for (const boost::json::value& node : list_at(documents.encryption.body, "nodes")) {
    const std::string problem = field(node, "key_problem");
    std::erase_if(result.findings, [&](const Finding& each) {
      return !problem.empty() && each.cause.find(problem) != std::string::npos;
    });
  }
  const std::string state = field(documents.status.body, "state");
  const bool refuses_writes = state == "read_only" || state == "unavailable";
  const Severity severity = refuses_writes ? Severity::critical : Severity::warning;
  const auto explains_state = [severity](const CheckResult& check) {
    return std::ranges::any_of(
        check.findings, [severity](const Finding& each) { return each.severity >= severity; });
  };
  if (state != "healthy" && !explains_state(result) &&
      std::ranges::none_of(others, explains_state)) {
    result.findings.push_back({.id = "status.not_healthy",
                               .severity = severity,
                               .cause = "The cluster's state is " + state + ".",
                               .remedy = "See which replicas are missing or behind.",
                               .command = "greyctl cluster replication"});
  }
  return result;
}

}  // namespace greyctl::doctor
