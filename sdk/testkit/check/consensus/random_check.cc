// Random faults under load. The safety rules are checked throughout, and progress after each round.
#include "cluster.h"
#include "suite.h"

namespace grey::testkit::consensus {
namespace {

constexpr uint32_t kNodes = 5;
constexpr uint64_t kRounds = 6;
constexpr uint64_t kFaultsPerRound = 20;

class RandomRun {
 public:
  explicit RandomRun(const Job& job) : cluster_(job, kNodes), group_(cluster_.any_group()) {
    group_.converge("after the first start");
    if (group_.members().size() > 1) add_learners();
  }

  void run_round() {
    for (uint64_t i = 0; i < kFaultsPerRound; ++i) {
      inject_fault();
      const uint64_t end_ms = stage().now_ms() + random().between(0, 2500);
      while (stage().now_ms() < end_ms) {
        send_requests();
        stage().run_ms(random().between(1, 80));
      }
    }
    cluster_.heal();
    group_.converge("after all faults ended");
  }

 private:
  Stage& stage() { return cluster_.stage(); }
  SimRandom& random() { return cluster_.random(); }
  uint32_t any_node() {
    return static_cast<uint32_t>(random().between(1, group_.members().size()));
  }

  // The run goes on with three replicas if the plugin supports no more.
  void add_learners() {
    for (auto node = static_cast<uint32_t>(group_.members().size()) + 1; node <= kNodes; ++node) {
      Placements placements = group_.members();
      placements.push_back({node, node, ReplicaRole::learner});
      if (!group_.open_empty(node, node).empty() || !group_.change(placements).ok()) return;
    }
  }

  void send_requests() {
    for (Replica* replica : group_.running()) {
      if (random().chance(30)) replica->read(random().between(1, 3000));
      if (!replica->leads() && !random().chance(5)) continue;
      for (uint64_t left = random().below(4); left != 0; --left) {
        replica->propose(random().below(600));
      }
    }
  }

  // Half of the faults hit a leader.
  uint32_t choose_victim() {
    for (const Replica* replica : group_.running()) {
      if (replica->leads() && random().chance(50)) return replica->node();
    }
    return any_node();
  }

  // Every replica stays a member, so the run need not know which changes took effect.
  void change_roles(Replica& replica) {
    Placements placements = group_.members();
    for (ReplicaPlacement& one : placements) {
      one.role = random().chance(70) ? ReplicaRole::voter : ReplicaRole::learner;
    }
    std::swap(placements.front(), placements[random().below(placements.size())]);
    placements.front().role = ReplicaRole::voter;
    replica.reconfigure(placements);
  }

  void inject_fault() {
    const uint32_t node = choose_victim();
    if (!stage().runs(node)) return restart(node);
    SimNode& machine = stage().machine(node);
    PeerLinks& links = cluster_.links();
    switch (random().below(14)) {
      case 0:
        return stage().crash(node, false);
      case 1:
        return stage().crash(node, true);
      case 2:
        return cluster_.cut_power_during_write(node, [this] { send_requests(); });
      case 3:
        cluster_.crash_all(true);
        return cluster_.heal();
      case 4:
        return links.isolate(node);
      case 5:
        return links.block(node, any_node());
      case 6:
        return links.set_max_delay_ms(random().between(5, 300));
      case 7:
        return machine.process()->pause_until(machine.world()->now_ns() +
                                              random().between(10, 4000) * kMillisecondNs);
      case 8:
        return machine.clock().jump_wall_ms(static_cast<int64_t>(random().below(20'000)) - 10'000);
      case 9:
        machine.disk().faults().slow_factor = random().between(2, 100);
        return;
      case 10:
        group_.replica(node).transfer(random().chance(30) ? 0 : any_node());
        return;
      case 11:
        return change_roles(group_.replica(node));
      default:
        return cluster_.heal();
    }
  }

  void restart(uint32_t node) {
    cluster_.disk(node).faults() = {};
    cluster_.start(node);
  }

  Cluster cluster_;
  ModelGroup& group_;
};

}  // namespace

void check_random_faults(const Job& job) {
  RandomRun run(job);
  for (uint64_t round = 0; round < kRounds * job.times; ++round) {
    job.notes->progress(round, kRounds * job.times);
    run.run_round();
  }
}

}  // namespace grey::testkit::consensus
