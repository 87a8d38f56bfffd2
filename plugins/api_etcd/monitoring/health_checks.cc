#include "monitoring/health_checks.h"

#include <algorithm>
#include <utility>

#include "calls/probe_call.h"
#include "wire/json_mapping.h"

namespace grey::etcd {

namespace {

constexpr char kPlainText[] = "text/plain; charset=utf-8";
constexpr std::string_view kSerializableRead = "serializable_read";
constexpr std::string_view kLinearizableRead = "linearizable_read";
constexpr std::string_view kDataCorruption = "data_corruption";

// The part before the separator. It leaves the part after it.
std::string_view take_until(char separator, std::string_view* text) {
  const std::string_view part = text->substr(0, text->find(separator));
  text->remove_prefix(std::min(part.size() + 1, text->size()));
  return part;
}

// Empty for an unknown path.
std::vector<std::string_view> checks_of(std::string_view path) {
  if (path == "/health") return {kSerializableRead, kLinearizableRead, "NOSPACE", "CORRUPT"};
  const std::string_view group = path.substr(0, path.find('/', 1));
  std::vector<std::string_view> checks;
  if (group == "/livez") checks = {kSerializableRead};
  if (group == "/readyz") checks = {kDataCorruption, kSerializableRead, kLinearizableRead};
  if (group.size() == path.size()) return checks;
  std::erase_if(checks,
                [&](std::string_view name) { return name != path.substr(group.size() + 1); });
  return checks;
}

// "" if it passes.
std::string failure_of(std::string_view check, const KvKeyspaceReport& report, bool is_default) {
  if (check == kDataCorruption)
    return has_fact(report, kKvReplicaCorrupt) ? "alarm activated: CORRUPT" : "";
  if (check == kLinearizableRead && !has_fact(report, kKvConfirmed)) return no_leader().message;
  return serializable_read_failure(report, is_default);
}

}  // namespace

std::string serializable_read_failure(const KvKeyspaceReport& report, bool is_default) {
  const KvCode code = report.code != KvCode::ok ? report.code : report.read_code;
  if (code != KvCode::ok && !(is_default && code == static_cast<KvCode>(kKvNoKeyspace))) {
    return has_fact(report, kKvHasTotals) ? status_of(code, report.message, false).message
                                          : "the keyspace is unavailable";
  }
  return has_fact(report, kKvRulesLoaded) ? "" : "the node has not loaded its access rules";
}

HealthQuery::HealthQuery(std::string_view target) {
  const std::string_view path = take_until('?', &target);
  checks_ = checks_of(path);
  is_summary_ = path == "/health";
  const bool is_one_check = path.rfind('/') != 0;
  while (!target.empty()) {
    std::string_view value = take_until('&', &target);
    const std::string_view name = take_until('=', &value);
    if (name == "verbose") is_verbose_ = true;
    if (name == "serializable" && value == "true" && is_summary_)
      std::erase(checks_, kLinearizableRead);
    // /health can only exclude alarms.
    if (name == "exclude" && !is_one_check && !(is_summary_ && value.ends_with("_read")))
      std::erase(checks_, value);
  }
}

bool HealthQuery::has_path(std::string_view path) {
  return !checks_of(path).empty();
}

bool HealthQuery::needs_quorum() const {
  return std::ranges::count(checks_, kLinearizableRead) != 0;
}

Page HealthQuery::evaluate(const KvKeyspaceReport& report, bool is_default) const {
  if (is_summary_) return summary(report, is_default);
  std::string lines;
  bool passes = true;
  for (const std::string_view check : checks_) {
    const std::string failure = failure_of(check, report, is_default);
    lines.append(failure.empty() ? "[+]" : "[-]").append(check);
    lines += failure.empty() ? " ok\n" : " failed: " + failure + '\n';
    passes = passes && failure.empty();
  }
  if (!passes) return {503, kPlainText, lines + '\n'};
  return {200, kPlainText, (is_verbose_ ? lines : "") + "ok\n"};
}

Page HealthQuery::failure(const std::string& reason) const {
  if (!is_summary_) return {503, kPlainText, "[-]event_loops failed: " + reason + "\n\n"};
  return {503, "application/json", R"({"health":"false","reason":)" + json_quoted(reason) + "}"};
}

Page HealthQuery::summary(const KvKeyspaceReport& report, bool is_default) const {
  std::string reason =
      failure_of(needs_quorum() ? kLinearizableRead : kSerializableRead, report, is_default);
  if (!reason.empty()) {
    reason = needs_quorum() && report.leader == 0 ? "RAFT NO LEADER" : "RANGE ERROR:" + reason;
  }
  for (const Alarm& alarm : alarms_of(report)) {
    if (std::ranges::count(checks_, alarm.name) != 0) reason = "ALARM " + std::string(alarm.name);
  }
  return {reason.empty() ? 200U : 503U, "application/json",
          std::string(R"({"health":")") + (reason.empty() ? "true" : "false") + R"(","reason":)" +
              json_quoted(reason) + "}"};
}

}  // namespace grey::etcd
