#include "rebuild/rebuild_script.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "grey/glue/mark.h"
#include "layout/outages.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

// Longer than a stalled replica keeps its place.
constexpr uint64_t kRebuildPatienceNs = 150 * testkit::kSecondNs;
// Enough for writes, but less than the planner requires of a new replica's node.
constexpr uint64_t kLowFreeBytes = 100 << 20;

}  // namespace

RebuildScript::RebuildScript(SimCluster* cluster, Advance advance)
    : cluster_(cluster),
      advance_(std::move(advance)),
      random_(cluster->world().random().branch()),
      checker_(cluster),
      isolates_(random_.chance(35)) {}

std::string RebuildScript::count_down() {
  const MembersJudge& judge = cluster_->members_judge();
  await("the feature level", [&] { return judge.state().cluster.level >= kv::kRebuildLevel; });
  pass(12'000);  // the planner learns of the zones
  await("the placement", [&] { return judge.unrest().empty(); });
  if (!violation_.empty()) return violation_;
  const std::set<uint32_t> voters = judge.voters_of(cluster_->any_group(&random_, 1));
  victim_ = *std::next(voters.begin(), static_cast<int>(random_.below(voters.size())));
  const RebuildStory story = rebuild_story(cluster_->options());
  if (story == RebuildStory::lost_zone) victim_ = cluster_->size();
  if (random_.chance(20)) {
    GREY_MARK("sim: rebuild: rebuilds are off");
    set_delay(0);
    take_down(victim_);
    pass(25'000);
    await_return(victim_);
  }
  set_delay(kSimRebuildAfterS);
  if (random_.chance(50)) flap(victim_);
  if (story == RebuildStory::full_disks) set_disks_full(true);
  take_down(victim_);
  if (story == RebuildStory::lost_quorum) {
    take_down(victim_ == *voters.begin() ? *voters.rbegin() : *voters.begin());
  }
  pass(4'000);
  if (random_.chance(50)) lose_control_quorum();
  pass(3'000);
  return violation_;
}

std::string RebuildScript::rebuild() {
  await_job(victim_);
  switch (rebuild_story(cluster_->options())) {
    case RebuildStory::two_in_turn: {
      disturb();
      await_rebuilt(victim_);
      const uint32_t second = any_running_node();
      take_down(second);
      await_job(second);
      await_rebuilt(second);
      GREY_MARK("sim: rebuild: a second member is rebuilt");
      break;
    }
    case RebuildStory::early_return:
      pass(random_.below(1'000));
      GREY_MARK("sim: rebuild: a member returns at once");
      break;
    case RebuildStory::full_disks:
      await_obstacle(victim_);
      set_disks_full(false);
      disturb();
      await_rebuilt(victim_);
      GREY_MARK("sim: rebuild: disks are full for a while");
      break;
    case RebuildStory::lost_zone:
      await_obstacle(victim_);
      GREY_MARK("sim: rebuild: a zone is lost");
      break;
    case RebuildStory::lost_quorum:
      await_obstacle(victim_);
      GREY_MARK("sim: rebuild: a shard has no quorum");
      break;
  }
  const std::set<uint32_t> down = checker_.down;
  for (const uint32_t node : down) bring_back(node);
  for (const uint32_t node : down) await_return(node);
  return violation_;
}

void RebuildScript::pass(uint64_t ms) {
  const uint64_t end_ns = cluster_->world().now_ns() + ms * testkit::kMillisecondNs;
  await("time to pass", [this, end_ns] { return cluster_->world().now_ns() >= end_ns; });
}

void RebuildScript::await(const std::string& goal, const std::function<bool()>& is_reached) {
  if (!violation_.empty()) return;
  bool has_reached = false;
  violation_ = advance_(cluster_->world().now_ns() + kRebuildPatienceNs, [&] {
    if (cluster_->members_judge().state().revision != 0) checker_.check();
    has_reached = is_reached();
    return has_reached;
  });
  if (violation_.empty()) violation_ = cluster_->verdict();
  if (violation_.empty() && !has_reached) violation_ = "not live: waiting in vain for " + goal;
}

void RebuildScript::set_delay(uint64_t seconds) {
  const kv::ControlState& state = cluster_->members_judge().state();
  while (violation_.empty() && kv::kRebuildAfter.value_in(state) != seconds) {
    cluster_->command(cluster_->any_daemon(&random_), "settings",
                      R"({"rebuild_after":)" + std::to_string(seconds) + "}");
    pass(500);
  }
  checker_.is_enabled = seconds != 0;
}

void RebuildScript::take_down(uint32_t node) {
  checker_.down.insert(node);
  cluster_->trace("FAULT: " + cluster_->node(node).name() + " stays down");
  if (isolates_) return cluster_->cut_off(node, true);
  cluster_->hold_down(node, true);
  cluster_->cut_power(node);
}

void RebuildScript::bring_back(uint32_t node) {
  checker_.down.erase(node);
  cluster_->trace(cluster_->node(node).name() + " returns");
  cluster_->cut_off(node, false);
  cluster_->hold_down(node, false);
  cluster_->start(node);
}

void RebuildScript::set_disks_full(bool is_full) {
  checker_.full.clear();
  for (uint32_t node = 1; node <= cluster_->size(); ++node) {
    testkit::SimDisk& disk = cluster_->node(node).disk();
    disk.set_capacity_bytes(is_full ? disk.used_bytes() + kLowFreeBytes
                                    : testkit::SimDisk::kUsualCapacity);
    if (is_full) checker_.full.insert(node);
  }
}

// Together, the outages exceed the delay.
void RebuildScript::flap(uint32_t node) {
  GREY_MARK("sim: rebuild: a member flaps");
  for (int outages = 0; outages < 3; ++outages) {
    take_down(node);
    pass(random_.between(4'000, 7'500));
    await_return(node);
    pass(3'000);
  }
}

void RebuildScript::lose_control_quorum() {
  await("a countdown to be stored",
        [&] { return kv::outages_of(cluster_->members_judge().state()).contains(victim_); });
  GREY_MARK("sim: rebuild: the control group loses its quorum");
  const std::set<uint32_t> voters = cluster_->members_judge().voters_of(0);
  std::vector<uint32_t> stopped;
  const auto is_down = [this](uint32_t node) { return checker_.down.contains(node); };
  while (2 * static_cast<size_t>(std::ranges::count_if(voters, is_down)) < voters.size()) {
    stopped.push_back(any_running_node());
    take_down(stopped.back());
  }
  pass(20'000);
  for (const uint32_t node : stopped) bring_back(node);
}

// Another node fails briefly while replicas move.
void RebuildScript::disturb() {
  if (random_.chance(30)) return;
  GREY_MARK("sim: rebuild: another node fails meanwhile");
  pass(random_.below(600));
  const uint32_t leader = cluster_->leader_of(0);
  const bool hits_leader = leader != 0 && !checker_.down.contains(leader) && random_.chance(50);
  const uint32_t node = hits_leader ? leader : any_running_node();
  cluster_->trace("FAULT: " + cluster_->node(node).name() + " fails during a rebuild");
  random_.chance(50) ? cluster_->cut_off(node, true) : cluster_->cut_power(node);
  pass(random_.between(200, 3'000));
  bring_back(node);
}

void RebuildScript::await_job(uint32_t node) {
  const uint64_t first = job_of(node) && !is_running(node) ? job_of(node)->id + 1 : 0;
  await("a rebuild to start", [&] { return job_of(node) && job_of(node)->id >= first; });
}

void RebuildScript::await_obstacle(uint32_t node) {
  await("an obstacle to be reported",
        [&] { return is_running(node) && !job_of(node)->note.empty(); });
  pass(1'500);
}

void RebuildScript::await_rebuilt(uint32_t node) {
  await("a rebuild to end", [&] { return job_of(node)->state == kv::JobState::done; });
  await("a rebuilt member to lose its votes", [&] { return !votes(node); });
}

void RebuildScript::await_return(uint32_t node) {
  bring_back(node);
  await("a return to be noticed", [&] {
    return !is_running(node) && !kv::outages_of(cluster_->members_judge().state()).contains(node);
  });
}

const kv::Job* RebuildScript::job_of(uint32_t node) const {
  const kv::Job* latest = nullptr;
  for (const auto& [id, job] : cluster_->members_judge().state().jobs) {
    if (job.kind == kv::JobKind::rebuild && job.member == node) latest = &job;
  }
  return latest;
}

bool RebuildScript::is_running(uint32_t node) const {
  return job_of(node) && job_of(node)->state == kv::JobState::running;
}

bool RebuildScript::votes(uint32_t node) const {
  const MembersJudge& judge = cluster_->members_judge();
  return judge.voters_of(0).contains(node) ||
         std::ranges::any_of(cluster_->map().live(),
                             [&](uint32_t group) { return judge.voters_of(group).contains(node); });
}

uint32_t RebuildScript::any_running_node() {
  while (true) {
    const auto node = static_cast<uint32_t>(random_.between(1, cluster_->size()));
    if (!checker_.down.contains(node)) return node;
  }
}

}  // namespace grey::sim
