// The calls of a group on a healthy cluster.
#include <cstddef>
#include <cstring>

#include "cluster.h"
#include "suite.h"

namespace grey::testkit::consensus {
namespace {

constexpr int64_t kHourMs = 3'600'000;

void expect_index_order(const std::vector<ProposeCall*>& calls) {
  const Command* previous = nullptr;
  for (ProposeCall* call : calls) {
    (void)call->wait();
    const Command& command = call->command();
    if (!command.acknowledged()) continue;
    if (previous && command.index < previous->index) {
      call->site().violated(kOrder, concat("command ", command.id, " has index ", command.index,
                                           ", but the earlier command ", previous->id,
                                           " has index ", previous->index));
    }
    previous = &command;
  }
}

void propose_from_callbacks(Replica* replica, uint32_t count) {
  replica->propose().then([replica, count] {
    replica->read();
    if (count > 1) propose_from_callbacks(replica, count - 1);
  });
}

// Waits for the field, since a follower may learn of a commit only with the next heartbeat.
void expect_field(ModelGroup& group, const Replica& replica, const char* name,
                  const std::function<uint64_t()>& actual,
                  const std::function<uint64_t()>& expected) {
  group.await([&] { return actual() == expected(); }, kStatus, "on an idle group",
              concat(name, " on ", replica.site().name(), " is not ", expected(), " (it was ",
                     actual(), ")"));
}

void expect_idle_status(ModelGroup& group, Replica& replica) {
  const GroupStatus& status = replica.status();
  const auto expect = [&](const char* name, const auto& field,
                          const std::function<uint64_t()>& expected) {
    expect_field(
        group, replica, name, [&]() -> uint64_t { return field; }, expected);
  };
  const auto applied = [&] { return replica.applied_index(); };
  const auto one = [] { return 1; };
  const auto members = [&] { return group.members().size(); };
  expect("applied_index", status.applied_index, applied);
  expect("commit_index", status.commit_index, applied);
  expect("last_index", status.last_index, applied);
  expect("installed", status.installed, one);
  expect("quorum_reachable", status.quorum_reachable, one);
  expect("configuration_committed", status.configuration_committed, one);
  expect("replica_count", status.replica_count, members);
  expect("writable", status.writable, [&] { return replica.leads() ? 1 : status.writable; });
  expect_field(
      group, replica, "the count of replicas()", [&] { return replica.members().size(); }, members);
  const auto names_leader = [&] {
    for (const Replica* other : group.running()) {
      if (other->node() == status.leader) return other->leads();
    }
    return false;
  };
  group.await(names_leader, kStatus, "on an idle group",
              concat("`leader` on ", replica.site().name(), " is not the leader's node number"));
}

// Only a quiescent replica may let its age grow, and a write ends that.
void expect_current_at_advances(ModelGroup& group, const Replica& replica) {
  SimClock& clock = replica.site().stage().machine(replica.node()).clock();
  const uint64_t now_ns = clock.monotonic_ns();
  const auto advanced = [&] { return replica.status().current_at_ns > now_ns; };
  const std::string missing =
      concat("current_at_ns on ", replica.site().name(), " has not advanced");
  group.await([&] { return advanced() || replica.status().asleep != 0; }, kStatus,
              "on an idle group", missing);
  group.write("on an idle group");
  group.await(advanced, kStatus, "after a write", missing);
}

void expect_struct_size_respected(Replica& replica) {
  constexpr uint32_t kSize = offsetof(GroupStatus, commit_index);
  GroupStatus untouched;
  std::memset(&untouched, 0xA5, sizeof(untouched));
  GroupStatus status = untouched;
  status.struct_size = kSize;
  replica.inspect([&](Group* group) { group->status(&status); });
  if (status.struct_size == kSize && std::memcmp(&status.commit_index, &untouched.commit_index,
                                                 sizeof(GroupStatus) - kSize) == 0) {
    return;
  }
  replica.site().violated(kStatus, concat("status() wrote beyond a struct_size of ", kSize));
}

void expect_capacity_respected(Replica& replica) {
  const auto count = static_cast<uint32_t>(replica.members().size());
  std::vector<ReplicaStatus> untouched(count);
  std::memset(untouched.data(), 0xA5, count * sizeof(ReplicaStatus));
  for (uint32_t capacity = 0; capacity < count; ++capacity) {
    std::vector<ReplicaStatus> out(count);
    std::memcpy(out.data(), untouched.data(), count * sizeof(ReplicaStatus));
    uint32_t returned = 0;
    replica.inspect([&](Group* group) { returned = group->replicas(out.data(), capacity); });
    if (std::memcmp(&out[capacity], &untouched[capacity],
                    (count - capacity) * sizeof(ReplicaStatus)) != 0) {
      replica.site().violated(kStatus, concat("replicas() wrote beyond a capacity of ", capacity));
    }
    if (returned != count) {
      replica.site().violated(kStatus, concat("replicas() returned ", returned, " instead of ",
                                              count, " for a capacity of ", capacity));
    }
  }
}

// A hanging apply() is the only way to make a read wait on a group of one replica.
void expect_read_timeout(ModelGroup& group) {
  constexpr uint64_t kTimeoutMs = 500;
  constexpr uint64_t kWaitMs = 2000;
  Replica& leader = group.leader("on a healthy cluster");
  group.behavior().apply_hangs = true;
  leader.propose();
  group.await([&] { return leader.apply_blocked(); }, kProgress, "on a healthy cluster",
              "a proposal to the leader has not reached apply()");
  const ReadCall& read = leader.read(kTimeoutMs);
  leader.site().stage().run_ms(kWaitMs);
  if (!read.done()) {
    leader.site().violated(
        kCompletion, concat("read_index() with a timeout of ", kTimeoutMs,
                            " ms is still pending after ", kWaitMs, " ms of a blocked apply()"));
  }
  if (read.status().ok()) {
    leader.site().violated(kFreshReads,
                           "read_index() succeeded while an earlier apply() was still blocked");
  }
  group.behavior().apply_hangs = false;
}

}  // namespace

void check_proposals(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  for (Replica* replica : group.running()) replica->propose();  // before any election
  group.converge("after the first start");
  for (uint64_t round = 0; round < 10 * job.times; ++round) {
    for (Replica* replica : group.running()) {
      std::vector<ProposeCall*> calls(cluster.random().between(1, 40));
      for (ProposeCall*& call : calls) call = &replica->propose(cluster.random().below(2000));
      expect_index_order(calls);
    }
  }
  group.leader("on a healthy cluster").propose(3 << 20);  // may be refused as too large
  propose_from_callbacks(&group.leader("on a healthy cluster"), 20);
  group.converge("on a healthy cluster");
}

void check_apply_order(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  group.behavior().block_percent = 70;
  group.behavior().apply_ms = 50;
  group.converge("after the first start");
  for (uint32_t node = 1; node <= cluster.node_count(); ++node) {
    cluster.stage().machine(node).clock().jump_wall_ms(kHourMs);
  }
  cluster.stage().run_ms(1000);  // a plugin may cache the time
  const Command& command = group.write("after the clocks jumped forward");
  const uint64_t timestamp_ms = group.history().timestamp_ms(command.index);
  const uint64_t wall_ms = cluster.stage().machine(command.node).clock().wall_ms();
  if (std::max(timestamp_ms, wall_ms) - std::min(timestamp_ms, wall_ms) > kHourMs / 2) {
    group.replica(command.node)
        .site()
        .violated(kTimestamps, concat("entry ", command.index, " has timestamp ", timestamp_ms,
                                      ", but the wall clock reads ", wall_ms));
  }
  for (uint64_t round = 0; round < 6 * job.times; ++round) {
    for (uint32_t node = 1; node <= cluster.node_count(); ++node) {
      cluster.stage().machine(node).clock().jump_wall_ms(-kHourMs / 60);
    }
    for (int burst = 0; burst < 5; ++burst) group.write("after the clocks jumped back", 20);
    if (round % 2 == 0) continue;
    const uint32_t leader = group.leader("after the clocks jumped back").node();
    cluster.stage().crash(leader, false);
    cluster.start(leader);
  }
  group.converge("after the leader restarted");
}

void check_read_index(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  // Proposals are acknowledged well before they are applied.
  group.behavior() = {.block_percent = 100, .foretell_percent = 100, .apply_ms = 100};
  for (uint64_t round = 0; round < 20 * job.times; ++round) {
    group.write("on a healthy cluster", 3);
    for (Replica* replica : group.running()) replica->read();
  }
  group.converge("on a healthy cluster");
  for (Replica* replica : group.running()) {
    const uint64_t deadline_ms = cluster.stage().now_ms() + kPatienceSeconds * 1000;
    while (true) {
      const Status status = replica->read().wait();
      if (status.ok()) break;
      if (cluster.stage().now_ms() > deadline_ms) {
        replica->site().violated(
            kProgress, "read_index() keeps failing on a healthy cluster: " + describe(status));
      }
      cluster.stage().run_ms(100);
    }
  }
  expect_read_timeout(group);
  // The state machine of a restarted replica is behind what was acknowledged.
  group.behavior().flushes_unasked = false;
  group.write("on a healthy cluster", 10);
  cluster.crash_all(false);
  cluster.heal();
  for (Replica* replica : group.running()) replica->read();
  group.converge("after all nodes restarted");
}

void check_status(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  group.behavior().flushes_unasked = false;
  group.write("after the first start", 10);
  group.converge("after the first start");
  cluster.stage().run_ms(10'000);
  for (Replica* replica : group.running()) {
    expect_idle_status(group, *replica);
    expect_struct_size_respected(*replica);
    expect_capacity_respected(*replica);
  }
  const uint64_t applied = group.replica(1).applied_index();
  for (Replica* replica : group.running()) {
    expect_current_at_advances(group, *replica);
    cluster.stage().run_ms(10'000);
  }
  cluster.stage().crash(1, false);
  cluster.start(1);
  if (const uint64_t last = group.replica(1).status().last_index; last < applied) {
    group.replica(1).site().violated(kStatus, concat("last_index is ", last, " after a restart, ",
                                                     "but the log had reached index ", applied));
  }
}

void check_groups(const Job& job) {
  Cluster cluster(job);
  std::vector<ModelGroup*> groups;
  for (const uint32_t number : {kControlGroup, 1u, 2u, 3u, 200u}) {
    groups.push_back(&cluster.any_group(number));
  }
  for (const bool power_loss : {false, true}) {
    for (uint64_t round = 0; round < 10; ++round) {
      for (ModelGroup* group : groups) {
        // The size makes a command of another group differ from this group's of the same id.
        const uint64_t size = 50 + group->number();
        group->leader("with five groups").propose(size);
      }
      cluster.stage().run_ms(2);
    }
    cluster.crash_all(power_loss);
    cluster.heal();
    for (ModelGroup* group : groups) group->converge("after all nodes restarted");
  }
  groups[1]->stop(1);
  groups[3]->converge("after a replica of another group was stopped");
}

void check_stop(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  group.behavior() = {.block_percent = 100, .apply_ms = 200};
  // Stops at each stage of a proposal: queued, being synced, being applied.
  for (const uint64_t delay_ms : {0, 1, 20, 100}) {
    group.converge("after an orderly restart");
    Replica& leader = group.leader("after an orderly restart");
    for (int i = 0; i < 10; ++i) {
      leader.propose();
      leader.read(3'600'000);
      if (delay_ms != 0 && i % 5 == 4) cluster.stage().run_ms(delay_ms);
    }
    cluster.stop(leader.node());
    cluster.start(leader.node());
  }
  group.converge("after an orderly restart");
  // Without a quorum, only stop() can end these calls.
  Replica& leader = group.leader("after an orderly restart");
  cluster.links().isolate(leader.node());
  leader.propose();
  leader.read(3'600'000);
  cluster.stage().run_ms(50);
  cluster.stop(leader.node());
  cluster.heal();
  group.converge("after an orderly restart");
}

void check_failures(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  for (const uint32_t block_percent : {0, 100}) {
    group.converge("before the state machine failed");
    Replica& leader = group.leader("before the state machine failed");
    group.behavior() = {.block_percent = block_percent, .foretell_percent = 0, .apply_fails = true};
    ProposeCall& proposal = leader.propose();
    group.await([&] { return leader.status().role == GroupRole::failed; }, kFailure,
                "after apply() failed", leader.site().name() + " does not report role `failed`");
    (void)proposal.wait();
    (void)leader.propose().wait();
    (void)leader.read().wait();
    for (uint32_t node = 1; node <= cluster.node_count(); ++node) cluster.stop(node);
    group.behavior() = {};
    cluster.heal();
  }
  group.converge("after the failed replicas restarted");
}

}  // namespace grey::testkit::consensus
