// What operators and clients do to a simulated cluster.
#include <utility>

#include "sim_cluster.h"
#include "sim_variety.h"

namespace grey::sim {

std::string address_of(uint32_t machine) {
  return "10.0.0." + std::to_string(machine) + ":9080";
}

void SimCluster::after_ms(uint64_t delay_ms, std::function<void()> action) {
  world_.after(delay_ms * testkit::kMillisecondNs, nullptr, std::move(action));
}

void SimCluster::fail(const std::string& violation) {
  if (violation_.empty()) violation_ = violation;
}

const kv::ShardMap& SimCluster::map() const {
  return members_judge_.map().shards() != 0 ? members_judge_.map() : bootstrap_map_;
}

uint32_t SimCluster::any_group(testkit::SimRandom* random, uint32_t first) const {
  std::vector<uint32_t> groups;
  for (uint32_t group = first; group < map().groups(); ++group) {
    if (!map().is_gone(group)) groups.push_back(group);
  }
  return groups[random->below(groups.size())];
}

// Lost machines keep their replicas of the earlier group, but report to a judge of their own.
void SimCluster::reuse_group(uint32_t group) {
  const std::string name = "group " + std::to_string(group);
  trace("the number of " + name + " is used again");
  for (uint32_t number = 1; number <= size(); ++number) {
    if (daemon(number) && daemon(number)->serving() && daemon(number)->consensus()->group(group))
      fail(name + " is allocated again, although " + node(number).name() + " has a replica");
  }
  judge_.forget(group);
  for (const auto& observer : reuse_observers_) observer(group);
}

std::string SimCluster::leftovers() {
  for (uint32_t number = 1; number <= size(); ++number) {
    const kv::Member* member = member_at(number);
    SimDaemon* running = daemon(number);
    if (!member || !member->belongs() || !running || !running->serving()) continue;
    for (uint32_t group = 1; group < map().groups(); ++group) {
      if (!map().is_gone(group)) continue;
      const std::string what = " of group " + std::to_string(group) + ", which is gone";
      ReplicaLog log = ReplicaLog::none;
      running->consensus()->replica_of(group, &log);
      if (running->consensus()->group(group) ||
          (log != ReplicaLog::none && log != ReplicaLog::dropped)) {
        return node(number).name() + " keeps a replica or a log" + what;
      }
      PartitionState partition{};
      partition.struct_size = sizeof(partition);
      if (!running->storage()->open_partition(group, &partition).ok() || partition.exists != 0) {
        return node(number).name() + " keeps the partition" + what;
      }
    }
  }
  return "";
}

SimDaemon* SimCluster::any_daemon(testkit::SimRandom* random) {
  std::vector<SimDaemon*> running;
  for (uint32_t number = 1; number <= size(); ++number) {
    if (daemon(number)) running.push_back(daemon(number));
  }
  return running.empty() ? nullptr : running[random->below(running.size())];
}

void SimCluster::command(SimDaemon* daemon, const std::string& verb, const std::string& arguments,
                         const Response& done) {
  if (!daemon) return;
  const std::string line =
      "operator: " + verb + " " + arguments + " at " + daemon->process()->node()->name();
  trace(line);
  daemon->act(verb, arguments, world_.random().between(1, 10) * testkit::kSecondNs,
              [this, line, done](uint32_t status, const std::string& body) {
                trace(line + ": " + std::to_string(status) + " " + body);
                if (done) done(status, body);
              });
}

bool SimCluster::replicas_change() const {
  return members_change() || has_split() || rebuilds_members(options_);
}

void SimCluster::cut_off(uint32_t number, bool is_cut_off) {
  if (is_cut_off) {
    cut_off_.insert(number);
  } else {
    cut_off_.erase(number);
  }
  for (uint32_t other = 1; other <= size(); ++other) {
    network_.block(number, other);
    network_.block(other, number);
    reconnect(number, other);
  }
}

void SimCluster::reconnect(uint32_t one, uint32_t other) {
  if (cut_off_.contains(one) || cut_off_.contains(other)) return;
  network_.unblock(one, other);
  network_.unblock(other, one);
}

void SimCluster::reinstall(uint32_t number) {
  kill(number);
  wipe(number);
  lost_.erase(number);
  start(number);
}

void SimCluster::lose(uint32_t number) {
  cut_power(number);
  lost_.insert(number);
  trace(node(number).name() + " is lost permanently");
}

// Recovery discarded the end of its logs, so they are not compared with the cluster's.
void SimCluster::start_lost(uint32_t number) {
  node(number).power_on();
  boot(number, {&lost_judge_, nullptr});
}

}  // namespace grey::sim
