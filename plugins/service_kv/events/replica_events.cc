#include "events/replica_events.h"

#include <utility>

#include "cluster/document_values.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr uint32_t kLeaderlessSamples = 3;  // longer than an election
constexpr uint32_t kMaxCoalescedSamples = 5;

// "shard 3", "the control group and 12 shards"
std::string event_groups_text(const std::set<uint32_t>& groups) {
  const bool control = groups.contains(kControlGroup);
  const size_t shards = groups.size() - (control ? 1 : 0);
  if (shards == 0) return group_name(kControlGroup);
  return (control ? group_name(kControlGroup) + " and " : "") +
         (shards == 1 ? group_name(*groups.rbegin()) : std::to_string(shards) + " shards");
}

// Appends the groups to the message. Does nothing if there are none.
void add_group_event(ClusterEvent event, EventLog* log) {
  if (event.groups.empty()) return;
  event.message += event_groups_text(event.groups);
  log->add(std::move(event));
}

}  // namespace

void ReplicaEvents::add_sample(const ReplicaSample& sample, const Topology& topology,
                               uint64_t now_ms) {
  std::erase_if(groups_, [&](const auto& each) { return !sample.leaders.contains(each.first); });
  track_leaders(sample, topology, now_ms);
  track_quorums(sample, now_ms);
  track_corruption(sample, topology, now_ms);
}

void ReplicaEvents::track_leaders(const ReplicaSample& sample, const Topology& topology,
                                  uint64_t now_ms) {
  bool changed = false;
  for (const auto& [group, leader] : sample.leaders) {
    if (leader == 0) continue;
    const uint32_t previous = std::exchange(groups_[group].leader, leader);
    if (previous == 0 || previous == leader) continue;
    if (new_leaders_.empty()) first_change_ms_ = now_ms;
    new_leaders_[group] = leader;
    changed = true;
  }
  if (new_leaders_.empty() || (changed && ++changing_samples_ < kMaxCoalescedSamples)) return;
  changing_samples_ = 0;
  ClusterEvent event{first_change_ms_, "leader_changed", EventSeverity::info, ""};
  std::set<uint32_t> leaders;
  for (const auto& [group, leader] : std::exchange(new_leaders_, {})) {
    event.groups.insert(group);
    leaders.insert(leader);
  }
  for (const uint32_t leader : leaders) event.nodes.emplace_back(topology.node_id(leader));
  event.message = first_names(event.nodes) + " took over the leadership of ";
  add_group_event(std::move(event), log_);
}

void ReplicaEvents::track_quorums(const ReplicaSample& sample, uint64_t now_ms) {
  ClusterEvent lost{now_ms, "quorum_lost", EventSeverity::critical, "there is no leader for "};
  ClusterEvent restored{now_ms, "quorum_restored", EventSeverity::info,
                        "there is a leader again for "};
  for (auto& [group, leadership] : groups_) {
    uint32_t& samples = leadership.leaderless_samples;
    if (sample.leaders.at(group) != 0) {
      if (std::exchange(samples, 0) == kLeaderlessSamples) restored.groups.insert(group);
    } else if (samples < kLeaderlessSamples && ++samples == kLeaderlessSamples) {
      lost.groups.insert(group);
    }
  }
  add_group_event(std::move(lost), log_);
  add_group_event(std::move(restored), log_);
}

void ReplicaEvents::track_corruption(const ReplicaSample& sample, const Topology& topology,
                                     uint64_t now_ms) {
  const std::string own = topology.node_id(topology.own_number);
  ClusterEvent found{
      now_ms, "replica_corrupt", EventSeverity::critical, own + " has corrupt data in ", {own}};
  ClusterEvent repaired{now_ms,
                        "replica_repaired",
                        EventSeverity::info,
                        own + " no longer has corrupt data in ",
                        {own}};
  for (const uint32_t group : sample.corrupt) {
    if (corrupt_.erase(group) == 0) found.groups.insert(group);
  }
  repaired.groups = std::exchange(corrupt_, sample.corrupt);
  add_group_event(std::move(found), log_);
  add_group_event(std::move(repaired), log_);
}

}  // namespace grey::kv
