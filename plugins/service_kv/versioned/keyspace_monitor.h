// Turns the states of the keyspaces in this node's replicas into metrics, and reports the imports
// in the shards that it leads to the cluster's status.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_MONITOR_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_MONITOR_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "grey/glue/limit_gauge.h"
#include "grey/glue/ref.h"
#include "grey/meter.h"
#include "grey/notices.h"
#include "shard/versioned/keyspace_records.h"
#include "versioned/keyspace_labels.h"

namespace grey::kv {

// Any loop.
class KeyspaceMonitor {
 public:
  // An import that stores nothing for so long counts as interrupted.
  static constexpr uint64_t kImportStallNs = 10'000'000'000;

  using States = std::map<std::string, KeyspaceState>;  // by name

  // `notices` may be null.
  KeyspaceMonitor(Meter* meter, Ref<Notices> notices);

  // Replaces the keyspaces of a replica.
  void update(uint32_t group, const States& states, uint64_t now_ns);
  void set_leads(uint32_t group, bool leads);
  // The node no longer has a replica that owns the group's keys.
  void forget(uint32_t group);
  void count_early_compactions(uint32_t group, std::string_view name, uint64_t count);

  // Brings the notices up to date.
  void report_imports(uint64_t now_ns);

 private:
  struct Keyspace {
    uint32_t group = 0;
    KeyspaceState state;
    uint64_t changed_ns = 0;      // when this node has seen its last change
    KeyspaceLabels::Claim label;  // null: it has no series of its own
    std::vector<Ref<Instrument>> gauges;
    Ref<Instrument> early_compactions;
  };
  using Keyspaces = std::map<std::string, Keyspace>;  // by name

  void update_series(const std::string& name, Keyspace* keyspace);
  void erase_others(uint32_t group, const States& kept);

  Meter* const meter_;
  const Ref<Notices> notices_;
  const LimitGauge limit_;
  KeyspaceLabels labels_;
  std::mutex mutex_;  // guards the rest
  Keyspaces keyspaces_;
  std::set<uint32_t> led_groups_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_MONITOR_H_
