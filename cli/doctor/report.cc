#include "doctor/report.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>

#include "doctor/phrases.h"
#include "doctor/stop_guard.h"
#include "table.h"

namespace greyctl::doctor {
namespace {

const char* severity_name(Severity severity) {
  if (severity == Severity::critical) return "critical";
  return severity == Severity::warning ? "warning" : "advice";
}

Style severity_style(Severity severity) {
  if (severity == Severity::critical) return Style::bad;
  return severity == Severity::warning ? Style::warning : Style::bold;
}

// A fault of replicas outranks other warnings.
std::pair<Severity, bool> urgency_of(const Finding& finding) {
  return {finding.severity,
          finding.severity == Severity::warning && finding.status_id.starts_with("replicas.")};
}

bool has_passed(const CheckResult& check) {
  return check.findings.empty() && check.unknown.empty();
}

const char* check_outcome(const CheckResult& check) {
  if (!check.findings.empty()) return "findings";
  return check.unknown.empty() ? "passed" : "unknown";
}

boost::json::value text_or_null(const std::string& text) {
  return text.empty() ? boost::json::value() : boost::json::value(text);
}

void print_diagnosis(std::ostream& out, const Finding& finding, bool colour) {
  out << styled(severity_name(finding.severity), severity_style(finding.severity), colour) << ": "
      << finding.id << (finding.status_id.empty() ? "" : " " + finding.status_id)
      << (finding.nodes.empty() ? "" : " (" + joined(finding.nodes) + ")") << "\n  "
      << finding.cause << "\n  " << finding.remedy << "\n  "
      << (finding.run_on.empty() ? "Next:" : "Next, on " + finding.run_on + ":") << "\n    "
      << finding.command << "\n\n";
}

}  // namespace

Report::Report(const Documents& documents, BackupAgeLimit max_backup_age,
               const std::string& connection_flags)
    : checks_(run_checks(documents, max_backup_age)) {
  for (const CheckResult& check : checks_) {
    for (Finding finding : check.findings) {
      guard_remedy(documents.status.body, &finding);
      if (finding.run_on.empty()) finding.command += connection_flags;
      if (finding.severity != Severity::advice) ++faults_;
      findings_.push_back(std::move(finding));
    }
  }
  std::ranges::stable_sort(findings_, std::greater(), urgency_of);
  for (const DocumentSource& source : kDocumentSources) {
    if (!(documents.*source.document).error.empty()) is_complete_ = false;
  }
  for (CheckResult& check : checks_) {
    if (!check.unknown.empty()) is_complete_ = false;
    check.unknown.insert(check.unknown.end(), check.inconclusive.begin(), check.inconclusive.end());
  }
}

void Report::print(std::ostream& out, bool colour) const {
  for (const Finding& finding : findings_) print_diagnosis(out, finding, colour);
  print_unknown(out, colour);
  print_passed(out, colour);
  out << styled(verdict(), is_healthy() ? Style::good : Style::bad, colour) << '\n';
}

// Grouped by reason: one node that is down leaves most checks incomplete.
void Report::print_unknown(std::ostream& out, bool colour) const {
  std::map<std::string, std::vector<std::string>> checks_by_reason;
  for (const CheckResult& check : checks_) {
    for (const std::string& reason : check.unknown) checks_by_reason[reason].push_back(check.id);
  }
  for (const auto& [reason, ids] : checks_by_reason) {
    out << styled("unknown", Style::warning, colour) << ": " << joined(ids) << "\n  " << reason
        << "\n\n";
  }
}

void Report::print_passed(std::ostream& out, bool colour) const {
  if (std::none_of(checks_.begin(), checks_.end(), has_passed)) return;
  constexpr size_t kIdWidth = 14;
  out << styled("passed", Style::good, colour) << ":\n";
  for (const CheckResult& check : checks_) {
    if (!has_passed(check)) continue;
    out << "  " << check.id << std::string(kIdWidth - std::min(kIdWidth, check.id.size()), ' ')
        << check.summary << '\n';
  }
  out << '\n';
}

std::string Report::verdict() const {
  const auto unknown = std::count_if(checks_.begin(), checks_.end(),
                                     [](const CheckResult& each) { return !each.unknown.empty(); });
  std::string text = faults_ != 0   ? counted(faults_, "fault") + " found"
                     : is_complete_ ? "No faults found"
                                    : "The diagnosis is incomplete";
  if (unknown != 0) {
    text += "; " + counted(static_cast<size_t>(unknown), "check") + " could not be completed";
  }
  return text + ".";
}

boost::json::object Report::json() const {
  boost::json::array findings;
  for (const Finding& finding : findings_) {
    findings.push_back(boost::json::object{{"id", finding.id},
                                           {"severity", severity_name(finding.severity)},
                                           {"nodes", boost::json::value_from(finding.nodes)},
                                           {"cause", finding.cause},
                                           {"remedy", finding.remedy},
                                           {"command", finding.command},
                                           {"run_on", text_or_null(finding.run_on)},
                                           {"status_id", text_or_null(finding.status_id)}});
  }
  boost::json::array checks;
  for (const CheckResult& check : checks_) {
    checks.push_back(
        boost::json::object{{"id", check.id},
                            {"result", check_outcome(check)},
                            {"summary", text_or_null(has_passed(check) ? check.summary : "")},
                            {"unknown", boost::json::value_from(check.unknown)}});
  }
  const char* without_faults = is_complete_ ? "healthy" : "incomplete";
  return {{"result", faults_ != 0 ? "faults" : without_faults},
          {"findings", std::move(findings)},
          {"checks", std::move(checks)}};
}

}  // namespace greyctl::doctor
