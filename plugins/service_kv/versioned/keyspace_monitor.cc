#include "versioned/keyspace_monitor.h"

#include <array>
#include <utility>
#include <vector>

#include "cluster/document_values.h"

namespace grey::kv {
namespace {

constexpr char kRunningImportTopic[] = "keyspaces.importing";

struct KeyspaceGauge {
  const char* name;
  const char* help;
  double (*value)(const KvKeyspaceStatus&);
};

template <auto Field>
double keyspace_figure(const KvKeyspaceStatus& status) {
  return static_cast<double>(status.*Field);
}

constexpr std::array<KeyspaceGauge, 5> kKeyspaceGauges = {{
    {"grey_kv_keyspace_keys", "Current keys of a keyspace in this node's replica.",
     keyspace_figure<&KvKeyspaceStatus::keys>},
    {"grey_kv_keyspace_bytes",
     "Size of the current keys and values of a keyspace in this node's replica.",
     keyspace_figure<&KvKeyspaceStatus::bytes>},
    {"grey_kv_keyspace_history_bytes",
     "Size of the history of a keyspace in this node's replica, which compaction frees.",
     keyspace_figure<&KvKeyspaceStatus::history_bytes>},
    {"grey_kv_keyspace_revision", "Revision of a keyspace in this node's replica.",
     keyspace_figure<&KvKeyspaceStatus::revision>},
    {"grey_kv_keyspace_compacted_revision",
     "Revision up to which a keyspace is compacted in this node's replica.",
     keyspace_figure<&KvKeyspaceStatus::compacted>},
}};

std::string named_keyspaces(const std::vector<std::string>& names) {
  return (names.size() == 1 ? "the keyspace " : "the keyspaces ") + first_names(names);
}

}  // namespace

KeyspaceMonitor::KeyspaceMonitor(Meter* meter, Ref<Notices> notices)
    : meter_(meter),
      notices_(std::move(notices)),
      limit_(meter, "keyspace_labels", kMaxLabelledKeyspaces) {}

void KeyspaceMonitor::update(uint32_t group, const States& states, uint64_t now_ns) {
  const std::lock_guard lock(mutex_);
  erase_others(group, states);
  for (const auto& [name, state] : states) {
    const auto [entry, is_new] = keyspaces_.try_emplace(name);
    Keyspace& keyspace = entry->second;
    // A split's child has a higher number, and may report before its parent is forgotten.
    if (group < keyspace.group) continue;
    const bool has_changed = is_new || keyspace.state.written != state.written;
    keyspace.group = group;
    keyspace.state = state;
    if (has_changed) keyspace.changed_ns = now_ns;
    update_series(name, &keyspace);
  }
  limit_.set(keyspaces_.size());
}

void KeyspaceMonitor::set_leads(uint32_t group, bool leads) {
  const std::lock_guard lock(mutex_);
  if (leads) led_groups_.insert(group);
  if (!leads) led_groups_.erase(group);
}

void KeyspaceMonitor::forget(uint32_t group) {
  const std::lock_guard lock(mutex_);
  led_groups_.erase(group);
  erase_others(group, {});
}

void KeyspaceMonitor::erase_others(uint32_t group, const States& kept) {
  const size_t erased = std::erase_if(keyspaces_, [&](const Keyspaces::value_type& each) {
    return each.second.group == group && !kept.contains(each.first);
  });
  if (erased == 0) return;
  limit_.set(keyspaces_.size());
  for (auto& [name, keyspace] : keyspaces_) {
    if (!keyspace.label) update_series(name, &keyspace);
  }
}

// The counter is made before it counts, so that the first compaction shows as an increase.
void KeyspaceMonitor::update_series(const std::string& name, Keyspace* keyspace) {
  if (!keyspace->label) {
    keyspace->label = labels_.admit(name);
    const std::string label = keyspace_label(keyspace->label ? name : kOtherKeyspaces);
    keyspace->early_compactions =
        transient_series(meter_, MetricKind::counter, "grey_kv_keyspace_early_compactions_total",
                         "Compactions of a keyspace's history because it had reached its size "
                         "limit, counted by the shard's leader.",
                         label);
    if (!keyspace->label) return;
    for (const KeyspaceGauge& gauge : kKeyspaceGauges) {
      keyspace->gauges.push_back(
          transient_series(meter_, MetricKind::gauge, gauge.name, gauge.help, label));
    }
  }
  for (size_t i = 0; i < kKeyspaceGauges.size(); ++i) {
    keyspace->gauges[i]->set(kKeyspaceGauges.at(i).value(keyspace->state.status));
  }
}

void KeyspaceMonitor::count_early_compactions(uint32_t group, std::string_view name,
                                              uint64_t count) {
  const std::lock_guard lock(mutex_);
  const auto [entry, is_new] = keyspaces_.try_emplace(std::string(name));
  if (is_new) {
    entry->second.group = group;
    update_series(entry->first, &entry->second);
  }
  entry->second.early_compactions->add(static_cast<double>(count));
}

void KeyspaceMonitor::report_imports(uint64_t now_ns) {
  if (!notices_) return;
  std::vector<std::string> running;
  std::vector<std::string> stalled;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, keyspace] : keyspaces_) {
    if (keyspace.state.phase != KeyspacePhase::importing || !led_groups_.contains(keyspace.group))
      continue;
    (now_ns < keyspace.changed_ns + kImportStallNs ? running : stalled).push_back(name);
  }
  const auto set = [this](const char* topic, NoticeKind kind, const auto& names, const char* what) {
    const std::string text = "a migration or restore into " + named_keyspaces(names) + what;
    notices_->set(topic, kind, names.empty() ? "" : text.c_str());
  };
  set(kRunningImportTopic, NoticeKind::notice, running,
      " is in progress; clients are refused until it ends");
  set(kInterruptedImportTopic, NoticeKind::problem, stalled,
      " seems interrupted: no key has arrived for more than 10 s, and clients are refused");
}

}  // namespace grey::kv
