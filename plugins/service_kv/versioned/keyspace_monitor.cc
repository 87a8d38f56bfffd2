#include "versioned/keyspace_monitor.h"

#include <utility>
#include <vector>

#include "cluster/document_values.h"

namespace grey::kv {
namespace {

constexpr char kRunningImportTopic[] = "keyspaces.importing";

std::string named_keyspaces(const std::vector<std::string>& names) {
  return (names.size() == 1 ? "the keyspace " : "the keyspaces ") + first_names(names);
}

}  // namespace

KeyspaceMonitor::KeyspaceMonitor(Meter* meter, Ref<Notices> notices)
    : meter_(meter), notices_(std::move(notices)) {}

void KeyspaceMonitor::update(uint32_t group, const States& states, uint64_t now_ns) {
  const std::lock_guard lock(mutex_);
  erase_others(group, states);
  for (const auto& [name, state] : states) {
    const auto [entry, is_new] = keyspaces_.try_emplace(name);
    Keyspace& keyspace = entry->second;
    // A split's child has a higher number, and may report before its parent is forgotten.
    if (group < keyspace.group) continue;
    const bool has_changed = is_new || keyspace.state.written != state.written;
    keyspace = {group, state, has_changed ? now_ns : keyspace.changed_ns};
    set_gauges(name, state.status);
  }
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
  std::erase_if(keyspaces_, [&](const Keyspaces::value_type& each) {
    const bool is_gone = each.second.group == group && !kept.contains(each.first);
    if (is_gone) set_gauges(each.first, {});
    return is_gone;
  });
}

void KeyspaceMonitor::set_gauges(const std::string& name, const KvKeyspaceStatus& status) {
  if (labels_.admit(name) == kOtherKeyspaces) return;
  const std::string label = keyspace_label(name);
  const auto set = [&](const char* metric, const char* help, auto value) {
    Ref<Instrument>::adopt(
        meter_->instrument(MetricKind::gauge, metric, help, label.c_str(), nullptr, 0))
        ->set(static_cast<double>(value));
  };
  set("grey_kv_keyspace_keys", "Current keys of a keyspace in this node's replica.", status.keys);
  set("grey_kv_keyspace_bytes",
      "Size of the current keys and values of a keyspace in this node's replica.", status.bytes);
  set("grey_kv_keyspace_history_bytes",
      "Size of the history of a keyspace in this node's replica, which compaction frees.",
      status.history_bytes);
  set("grey_kv_keyspace_revision",
      "Revision of a keyspace in this node's replica; 0 once it is deleted or the replica has "
      "moved.",
      status.revision);
  set("grey_kv_keyspace_compacted_revision",
      "Revision up to which a keyspace is compacted in this node's replica.", status.compacted);
}

void KeyspaceMonitor::count_early_compactions(std::string_view name, uint64_t count) {
  Ref<Instrument>::adopt(
      meter_->instrument(MetricKind::counter, "grey_kv_keyspace_early_compactions_total",
                         "Compactions of a keyspace's history because it had reached its size "
                         "limit, counted by the shard's leader.",
                         keyspace_label(labels_.admit(name)).c_str(), nullptr, 0))
      ->add(static_cast<double>(count));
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
