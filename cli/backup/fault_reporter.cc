#include "backup/fault_reporter.h"

#include <boost/asio/ip/host_name.hpp>
#include <filesystem>

#include "repository/digest.h"
#include "repository/pause.h"

namespace greyctl::backups {
namespace {

constexpr std::chrono::seconds kFaultRetryPause{5};
constexpr std::chrono::seconds kFaultRefreshPeriod{60};
// Replaces a location that may contain a password.
constexpr char kHiddenLocation[] = "a URL with a user name";

std::string reported_location(std::string location) {
  while (location.size() > 1 && location.ends_with('/')) location.pop_back();
  if (location.find(":/") != std::string::npos) {
    return location.find('@') == std::string::npos ? location : kHiddenLocation;
  }
  std::error_code ignored;
  return std::filesystem::absolute(location, ignored).lexically_normal();
}

ReportedRepository fault_entry(const Context& context) {
  const std::string location = reported_location(context.flag("to").value_or(""));
  return {
      "agent-fault-" + hex_of(Sha256().add(location).finish()).substr(0, 16), location,
      context.has("encryption-key-file") || context.has("sse") || context.has("sse-kms-key-id")};
}

}  // namespace

FaultReporter::FaultReporter(Context& context, const std::stop_token& stop)
    : entry_(fault_entry(context)), reporter_(context.api(), entry_, stop) {}

void FaultReporter::report(const std::string& error) {
  const std::lock_guard lock(mutex_);
  if (Clock::now() < next_report_ || entry_.location.empty()) return;
  next_clear_ = {};
  const std::string text = "the agent on " + boost::asio::ip::host_name() + " cannot work: " +
                           (entry_.location == kHiddenLocation ? "see its log" : error);
  try {
    const bool is_stored = reporter_.report(0, text).empty();
    next_report_ = Clock::now() + (is_stored ? kFaultRefreshPeriod : kFaultRetryPause);
  } catch (const Cancelled&) {
    return;  // The agent is stopping.
  }
}

void FaultReporter::clear() {
  const std::lock_guard lock(mutex_);
  if (Clock::now() < next_clear_) return;
  next_report_ = {};
  const bool is_clear = reporter_.clear_error();
  next_clear_ = is_clear ? Clock::time_point::max() : Clock::now() + kFaultRetryPause;
}

}  // namespace greyctl::backups
