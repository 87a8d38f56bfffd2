#include "diagnostics/control_limits.h"

#include <gtest/gtest.h>

#include "grey/testkit/fake_host.h"
#include "layout/access_rules.h"
#include "layout/backup_reports.h"
#include "layout/quota_limits.h"

namespace grey::kv {
namespace {

// Keeps the last value that was set for each name and labels.
struct LastValues final : testkit::Service<Meter> {
  struct Value final : testkit::Service<Instrument> {
    void add(double /*change*/) noexcept override {}
    void set(double value) noexcept override { last = value; }
    double last = 0;
  };
  Instrument* instrument(MetricKind /*kind*/, const char* name, const char* /*help*/,
                         const char* labels, const double* /*bounds*/,
                         uint32_t /*bound_count*/) noexcept override {
    return &values[std::string(name) + labels];
  }
  double used(const std::string& limit) {
    return values.at("grey_limit_usedlimit=\"" + limit + '"').last;
  }
  std::map<std::string, Value> values;
};

TEST(ControlLimitsTest, CountOnlyWhatCannotBeRecycled) {
  ControlState state;
  state.members[1].state = MemberPhase::removed;
  state.members[2].state = MemberPhase::draining;
  state.groups.resize(5);
  state.others[quota_record_key("a/")] = "1";
  BackupReport report;
  store_backup_report("once", report, 1, &state);
  report.max_age_ms = 9;
  store_backup_report("daily", report, 1, &state);
  AccessRules rules;
  rules.generation = 1;
  const auto empty_bytes = static_cast<double>(encode_access_rules(rules).size());
  rules.tokens["t"] = {.roles = {kAdminRole}, .expires_ms = 100};
  state.others[kAccessRecordKey] = encode_access_rules(rules);

  LastValues meter;
  const ControlLimits limits(&meter);
  limits.update(state, 99);
  EXPECT_EQ(meter.used("members"), 1);
  EXPECT_EQ(meter.used("shard_numbers"), 4);
  EXPECT_EQ(meter.used("quotas"), 1);
  EXPECT_EQ(meter.used("scheduled_backups"), 1);
  EXPECT_GT(meter.used("access_rule_bytes"), empty_bytes);
  limits.update(state, 100);
  EXPECT_EQ(meter.used("access_rule_bytes"), empty_bytes);
}

}  // namespace
}  // namespace grey::kv
