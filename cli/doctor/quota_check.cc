// Checks the storage quotas.
#include "doctor/checks.h"
#include "doctor/phrases.h"
#include "encoding.h"
#include "json_view.h"
#include "snapshot_view.h"

namespace greyctl::doctor {
namespace {

constexpr double kQuotaNearlyFull = 0.9;

// A support bundle has no prefixes.
std::string quota_subject(const boost::json::value& quota) {
  const std::optional<std::string> prefix = optional_bytes_field(quota, "prefix");
  if (!prefix) return "A quota";
  if (prefix->empty()) return "The quota of all keys";
  return "The quota of '" + escape_for_display(*prefix) + "'";
}

uint64_t quota_bytes(const boost::json::value& quota, const char* name) {
  boost::json::error_code error;
  const auto bytes = value_at(quota, name).to_number<uint64_t>(error);
  return error ? 0 : bytes;
}

}  // namespace

CheckResult check_quotas(const Documents& documents) {
  CheckResult result{.id = "quotas"};
  if (!documents.quotas.error.empty()) result.unknown = {documents.quotas.error};
  const boost::json::array& quotas = list_at(documents.quotas.body, "quotas");
  size_t unmeasured = 0;
  for (const boost::json::value& quota : quotas) {
    const bool is_measured = value_at(quota, "used_bytes").is_number();
    const uint64_t used = quota_bytes(quota, "used_bytes");
    const uint64_t limit = quota_bytes(quota, "limit_bytes");
    const std::string usage = is_measured ? ": " + size_text(used) + " of " + size_text(limit) : "";
    Finding finding{
        .id = "quotas.exceeded",
        .cause = quota_subject(quota) + " is exceeded" + usage +
                 ". Writes that add data under the prefix fail.",
        .remedy = "Delete keys under the prefix, or raise the limit with greyctl quota set.",
        .command = "greyctl quota list"};
    if (is_true(quota, "exceeded")) {
      result.findings.push_back(std::move(finding));
    } else if (!is_measured) {
      ++unmeasured;
    } else if (static_cast<double>(used) >= kQuotaNearlyFull * static_cast<double>(limit)) {
      finding.id = "quotas.nearly_full";
      finding.severity = Severity::advice;
      finding.cause = quota_subject(quota) + " is nearly full" + usage + ".";
      result.findings.push_back(std::move(finding));
    }
  }
  if (unmeasured != 0) {
    result.inconclusive = {"the usage of " + counted(unmeasured, "quota") + " is not known yet"};
  }
  result.summary = quotas.empty() ? "none set" : counted(quotas.size(), "quota") + " below 90%";
  return result;
}

}  // namespace greyctl::doctor
