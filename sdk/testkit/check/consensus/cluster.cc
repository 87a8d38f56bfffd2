#include "cluster.h"

namespace grey::testkit::consensus {
namespace {

constexpr uint32_t kVoters = 3;
constexpr uint32_t kGroupsTried = 8;
constexpr uint64_t kSqueezedFreeBytes = 24 << 20;

}  // namespace

Cluster::Cluster(const Job& job, uint32_t nodes)
    : nodes_(nodes),
      stage_(job, nodes, [this](SimProcess* process) { process->peers = links_.join(process); }) {
  // As in greyd, a node joins its cluster after the first start of its plugins.
  for (uint32_t node = 1; node <= nodes; ++node) {
    Identity& identity = stage_.machine(node).identity();
    identity.number = node;
    identity.cluster_id[0] = 1;
    identity.level = identity.highest_level;
  }
}

Cluster::~Cluster() {
  for (uint32_t node = 1; node <= nodes_; ++node) {
    for (ModelGroup& group : groups_) group.stop(node);
  }
}

ModelGroup& Cluster::add_group(uint32_t number, AppliedState begin) {
  return groups_.emplace_back(&stage_, &links_, number, begin);
}

uint32_t Cluster::group_off_loop_zero() {
  for (uint32_t number = 1; number <= kGroupsTried; ++number) {
    if (stage_.get<Consensus>(1)->loop_of(number) != 0) return number;
  }
  return 1;
}

ModelGroup& Cluster::any_group(uint32_t number) {
  ModelGroup& group = add_group(number);
  if (group.bootstrap(kVoters).empty()) return group;
  const std::string refusal = group.bootstrap(1);
  if (refusal.empty()) return group;
  violated(stage_, kOpening, "the plugin supports neither three replicas nor one: " + refusal);
}

ModelGroup& Cluster::replicated_group(AppliedState begin) {
  ModelGroup& group = add_group(group_off_loop_zero(), begin);
  const std::string refusal = group.bootstrap(kVoters);
  if (refusal.empty()) return group;
  stage_.notes().skip(concat("needs three replicas", begin.index != 0 ? " and begin_index" : "",
                             ", which the plugin refuses: ", refusal));
}

void Cluster::cut_power_during_write(uint32_t node, const std::function<void()>& load) {
  SimNode& machine = stage_.machine(node);
  machine.crash_after_disk_changes(random().between(1, 6));
  for (uint32_t ms = 0; ms < 1000 && machine.process(); ++ms) {
    load();
    stage_.run_ms(1);
  }
  machine.disk().after_changes(0, {});
  stage_.crash(node, true);
}

void Cluster::crash_all(bool power_loss) {
  for (uint32_t node = 1; node <= nodes_; ++node) stage_.crash(node, power_loss);
}

void Cluster::pause(uint32_t node) {
  paused_.insert(node);
  extend_pause(node);
}

// In short steps, because a simulated worker sleeps until the end of the pause that it has seen.
void Cluster::extend_pause(uint32_t node) {
  if (!paused_.contains(node)) return;
  SimProcess* process = stage_.machine(node).process();
  process->pause_until(process->world()->now_ns() + kSecondNs);
  process->world()->after(kSecondNs / 2, process, [this, node] { extend_pause(node); });
}

void Cluster::resume(uint32_t node) {
  paused_.erase(node);
  SimProcess* process = stage_.machine(node).process();
  process->pause_until(process->world()->now_ns());
}

void Cluster::stop(uint32_t node) {
  for (ModelGroup& group : groups_) group.stop(node);
  stage_.stop(node);
}

void Cluster::start(uint32_t node) {
  stage_.start(node);
  for (ModelGroup& group : groups_) group.reopen(node);
}

void Cluster::heal() {
  links_.heal();
  for (uint32_t node = 1; node <= nodes_; ++node) {
    disk(node).resume();
    disk(node).faults() = {};
    if (!stage_.runs(node)) start(node);
  }
}

void Cluster::squeeze_disks(const std::function<void()>& meanwhile) {
  for (uint32_t node = 1; node <= nodes_; ++node) {
    disk(node).set_capacity_bytes(disk(node).used_bytes() + kSqueezedFreeBytes);
  }
  meanwhile ? meanwhile() : stage_.run_ms(kSqueezeMs);
  for (uint32_t node = 1; node <= nodes_; ++node) {
    disk(node).set_capacity_bytes(SimDisk::kUsualCapacity);
  }
}

}  // namespace grey::testkit::consensus
