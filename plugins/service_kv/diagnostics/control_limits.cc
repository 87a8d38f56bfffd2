#include "diagnostics/control_limits.h"

#include <algorithm>
#include <array>
#include <functional>

#include "grey/glue/bytes.h"
#include "layout/access_rules.h"
#include "layout/backup_reports.h"
#include "layout/quota_limits.h"
#include "shard/journal_table.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

struct ControlTable {
  const char* name;
  uint64_t capacity;
  uint64_t (*used)(const ControlState& state, uint64_t now_ms);
};

template <typename Map, typename Test>
uint64_t count_values(const Map& map, Test test) {
  return static_cast<uint64_t>(std::ranges::count_if(
      map, [test](const auto& each) { return std::invoke(test, each.second); }));
}

// Expired tokens give up their space when it is needed.
uint64_t live_rule_bytes(const ControlState& state, uint64_t now_ms) {
  const auto record = state.others.find(kAccessRecordKey);
  AccessRules rules;
  if (record == state.others.end() || !decode_access_rules(view_of(record->second), &rules).ok()) {
    return 0;
  }
  std::erase_if(rules.tokens, [now_ms](const auto& each) { return each.second.expired(now_ms); });
  return encode_access_rules(rules).size();
}

constexpr std::array<ControlTable, 7> kControlTables = {{
    {"members", kMaxMembers,
     [](const ControlState& state, uint64_t) {
       return count_values(state.members, &Member::belongs);
     }},
    {"shard_numbers", kMaxGroups - 1,
     [](const ControlState& state, uint64_t) -> uint64_t {
       return state.groups.empty() ? 0 : state.groups.size() - 1;
     }},
    {"recoveries", kMaxEpoch,
     [](const ControlState& state, uint64_t) { return state.cluster.epoch; }},
    {"quotas", kMaxQuotas,
     [](const ControlState& state, uint64_t) -> uint64_t { return quota_limits_of(state).size(); }},
    {"scheduled_backups", kMaxBackupRepositories,
     [](const ControlState& state, uint64_t) {
       return count_values(backup_reports_of(state), &BackupReport::is_scheduled);
     }},
    {"continuous_backups", kMaxJournalReaders,
     [](const ControlState& state, uint64_t now_ms) {
       return count_values(backup_reports_of(state), [now_ms](const BackupReport& report) {
         return report.continuous && !report.is_overdue(now_ms);
       });
     }},
    {"access_rule_bytes", kMaxAccessRulesBytes, live_rule_bytes},
}};

}  // namespace

ControlLimits::ControlLimits(Meter* meter) {
  gauges_.reserve(kControlTables.size());
  for (const ControlTable& table : kControlTables) {
    gauges_.emplace_back(meter, table.name, table.capacity);
  }
}

void ControlLimits::update(const ControlState& state, uint64_t now_ms) const {
  for (size_t i = 0; i < kControlTables.size(); ++i) {
    gauges_[i].set(kControlTables.at(i).used(state, now_ms));
  }
}

}  // namespace grey::kv
