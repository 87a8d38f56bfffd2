// The control state's text records about past recoveries (docs/formats/control-state.md).
#ifndef GREY_SERVICE_KV_LAYOUT_RECOVERY_REPORTS_H_
#define GREY_SERVICE_KV_LAYOUT_RECOVERY_REPORTS_H_

#include <string>
#include <vector>

#include "layout/control_state.h"

namespace grey::kv {

// Followed by the epoch. The first record is erased when an operator acknowledges the report.
inline constexpr char kRecoveryReportPrefix[] = "recovery/";
inline constexpr char kRecoveryAuditPrefix[] = "audit/recovery/";
inline constexpr char kRecoveredGroupsPrefix[] = "recovered-groups/";

// Whether the recovery that began `epoch`, in decimal, has replaced the group's history.
inline bool recovered_in(const ControlState& state, uint32_t group, const std::string& epoch) {
  const std::string entry = " " + std::to_string(group) + " ";
  const auto groups = state.others.find(kRecoveredGroupsPrefix + epoch);
  return groups != state.others.end() && groups->second.find(entry) != std::string::npos;
}

// Whether a recovery after `epoch` has replaced the group's history.
inline bool recovered_since(const ControlState& state, uint32_t group, uint64_t epoch) {
  for (uint64_t later = epoch + 1; later <= state.cluster.epoch; ++later) {
    if (recovered_in(state, group, std::to_string(later))) return true;
  }
  return false;
}

inline std::vector<std::string> unacknowledged_recoveries(const ControlState& state) {
  std::vector<std::string> reports;
  for (const auto& [key, text] : state.others) {
    if (key.starts_with(kRecoveryReportPrefix)) reports.push_back(text);
  }
  return reports;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_RECOVERY_REPORTS_H_
