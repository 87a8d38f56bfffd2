#include "rebuild/rebuild_checker.h"

#include <algorithm>
#include <utility>

#include "sim_variety.h"

namespace grey::sim {
namespace {

// For a quorum that is lost between two rounds of reports.
constexpr uint64_t kCountdownToleranceNs = 1500 * testkit::kMillisecondNs;

size_t count_among(const std::set<uint32_t>& nodes, const std::set<uint32_t>& others) {
  return static_cast<size_t>(
      std::ranges::count_if(nodes, [&others](uint32_t node) { return others.contains(node); }));
}

}  // namespace

void RebuildChecker::check() {
  count_downtimes();
  check_jobs();
  for (const auto& [number, member] : cluster_->members_judge().state().members) {
    if (member.state != kv::MemberPhase::active) cluster_->fail(member.node_id + " was expelled");
  }
  for (const uint32_t group : cluster_->map().live()) check_group(group);
}

void RebuildChecker::count_downtimes() {
  const uint64_t now_ns = cluster_->world().now_ns();
  const uint64_t step_ns = now_ns - std::exchange(checked_ns_, now_ns);
  const std::set<uint32_t> voters = cluster_->members_judge().voters_of(0);
  const bool counts = is_enabled && 2 * count_among(voters, down) < voters.size();
  std::erase_if(downtime_ns_, [this](const auto& each) { return !down.contains(each.first); });
  for (const uint32_t node : down) downtime_ns_[node] += counts ? step_ns : 0;
}

void RebuildChecker::check_jobs() {
  for (const auto& [id, job] : cluster_->members_judge().state().jobs) {
    if (job.kind != kv::JobKind::rebuild || !known_jobs_.insert(id).second) continue;
    // Other faults may have kept a member down that the script has not stopped.
    if (!down.contains(job.member)) continue;
    const uint64_t downtime_ns = downtime_ns_[job.member];
    if (downtime_ns + kCountdownToleranceNs >= kSimRebuildAfterS * testkit::kSecondNs) continue;
    cluster_->fail("the rebuild of " + job.subject + " starts too early, after " +
                   std::to_string(downtime_ns / testkit::kMillisecondNs) + " ms");
  }
}

void RebuildChecker::check_group(uint32_t group) {
  const MembersJudge& judge = cluster_->members_judge();
  const size_t voters = judge.voters_of(group).size();
  if (voters != 0 && voters < judge.state().cluster.replication_factor) {
    cluster_->fail("group " + std::to_string(group) + " drops a replica before it has a new one");
  }
  std::set<uint32_t> target;
  for (const ReplicaPlacement& replica : judge.state().groups[group].replicas) {
    target.insert(replica.node_number);
  }
  const std::set<uint32_t> before = std::exchange(targets_[group], target);
  if (!before.empty() && before != target) check_new_target(group, before, target);
}

void RebuildChecker::check_new_target(uint32_t group, const std::set<uint32_t>& before,
                                      const std::set<uint32_t>& after) {
  const std::string name = "group " + std::to_string(group);
  const std::set<uint32_t> voters = cluster_->members_judge().voters_of(group);
  if (2 * count_among(voters, down) > voters.size()) {
    cluster_->fail(name + " moves without a quorum");
  }
  if (zone_count(after) < zone_count(before)) cluster_->fail(name + " moves into fewer zones");
  std::set<uint32_t> full_and_up = full;
  std::erase_if(full_and_up, [this](uint32_t node) { return down.contains(node); });
  if (count_among(after, full_and_up) > count_among(before, full_and_up)) {
    cluster_->fail(name + " moves to a full disk");
  }
}

size_t RebuildChecker::zone_count(const std::set<uint32_t>& nodes) const {
  std::set<std::string> zones;  // without zones, every target has one
  for (const uint32_t node : nodes) zones.insert(zone_of(cluster_->options(), node));
  return zones.size();
}

}  // namespace grey::sim
