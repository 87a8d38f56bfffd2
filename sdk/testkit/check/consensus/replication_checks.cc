// Three replicas with crashes and network partitions.
#include "cluster.h"
#include "suite.h"

namespace grey::testkit::consensus {
namespace {

void propose_for_ms(Cluster& cluster, Replica& replica, uint64_t ms) {
  constexpr uint64_t kStepMs = 250;
  for (uint64_t elapsed = 0; elapsed < ms; elapsed += kStepMs) {
    replica.propose();
    cluster.stage().run_ms(kStepMs);
  }
}

void set_all_quorums(ModelGroup& group, uint32_t write_quorum, uint32_t read_quorum) {
  for (Replica* replica : group.running()) replica->set_quorums(write_quorum, read_quorum);
}

// Tries several times, because a leader may be busy or may have just changed.
void expect_transfer(ModelGroup& group, bool to_any) {
  constexpr int kAttempts = 10;
  Status status = ok_status();
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    group.converge("before transfer()");
    Replica& leader = group.leader("before transfer()");
    const uint32_t target = to_any ? 0 : group.voter_other_than(leader.node()).node();
    for (int i = 0; i < 5; ++i) leader.propose();
    Call& transfer = leader.transfer(target);
    for (int i = 0; i < 5; ++i) leader.propose();
    status = transfer.wait();
    if (!status.ok()) continue;
    GroupStatus now{};
    now.struct_size = sizeof(now);
    leader.inspect([&](Group* replica) { replica->status(&now); });
    if (now.role != GroupRole::leader && (to_any || now.leader == target)) return;
    leader.site().violated(kTransfer,
                           concat("transfer(", target, ") succeeded, but status() names ", "node ",
                                  now.leader, " as the leader"));
  }
  group.leader("after transfer()")
      .site()
      .violated(kTransfer, concat("transfer() failed ", kAttempts,
                                  " times on a healthy cluster, last with ", describe(status)));
}

}  // namespace

void check_elections(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.replicated_group();
  for (uint64_t round = 0; round < 9 * job.times; ++round) {
    group.converge("after the faults ended");
    // An idle group may have stopped its heartbeats.
    if (cluster.random().chance(50)) cluster.stage().run_ms(8000);
    Replica& leader = group.leader("after the faults ended");
    if (round % 3 == 0) {
      cluster.links().isolate(leader.node());
      for (int i = 0; i < 5; ++i) leader.propose();  // will be overwritten
    } else {
      cluster.stage().crash(leader.node(), round % 3 == 1);
    }
    group.write(concat("after the leader ", leader.site().name(),
                       round % 3 == 0 ? " was isolated" : " went down"),
                10);
    cluster.heal();
  }
  group.converge("after the faults ended");
}

void check_quorum(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.replicated_group();
  group.converge("after the first start");
  Replica& isolated = group.leader("after the first start");
  cluster.links().isolate(isolated.node());
  group.history().forbid_commits(isolated.node(), kQuorum,
                                 "its proposer was isolated from the other two voters");
  propose_for_ms(cluster, isolated, 10'000);
  group.history().allow_commits();
  cluster.heal();
  group.converge("after the network partition healed");

  Replica& leader = group.leader("after the network partition healed");
  set_all_quorums(group, 3, 3);
  cluster.stage().run_ms(1);
  cluster.links().isolate(group.voter_other_than(leader.node()).node());
  group.history().forbid_commits(0, kQuorum, "write_quorum was 3 and one voter was isolated");
  propose_for_ms(cluster, leader, 5000);
  if (leader.read(1000).wait().ok()) {
    leader.site().violated(
        kQuorum, "read_index() succeeded while read_quorum was 3 and one voter was isolated");
  }
  group.history().allow_commits();
  set_all_quorums(group, 0, 0);
  group.write("after set_quorums() returned to a majority");
  cluster.heal();
  group.converge("after the network partition healed");
}

void check_stale_reads(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.replicated_group();
  for (uint64_t round = 0; round < 6 * job.times; ++round) {
    group.converge("after the faults ended");
    Replica& leader = group.leader("after the faults ended");
    Replica& victim = round % 3 == 2 ? group.voter_other_than(leader.node()) : leader;
    (void)victim.read().wait();  // a plugin with leases now holds one
    cluster.links().isolate(victim.node());
    // A paused leader cannot notice that it has lost its quorum.
    if (round % 3 == 1) cluster.pause(victim.node());
    group.write(concat("after ", victim.site().name(), " was isolated"), 3);
    constexpr uint64_t kTimeoutMs = 500;
    const ReadCall& read = victim.read(kTimeoutMs);
    if (round % 3 == 1) cluster.resume(victim.node());
    cluster.stage().run_ms(2 * kTimeoutMs);
    if (!read.done()) {
      victim.site().violated(kCompletion, concat("read_index() with a timeout of ", kTimeoutMs,
                                                 " ms is pending after ", 2 * kTimeoutMs, " ms"));
    }
    victim.read();
    cluster.heal();
    victim.read();
  }
  group.converge("after the faults ended");
}

void check_catch_up(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.replicated_group();
  for (const bool compact : {false, true}) {
    group.converge("before a follower went down");
    const uint32_t lagging = group.voter_other_than(group.leader("at the start").node()).node();
    cluster.stage().crash(lagging, true);
    for (int burst = 0; burst < 8; ++burst) {
      group.write("while a follower was down", compact ? 10 : 100, compact ? 32 << 10 : 100);
    }
    if (compact) cluster.squeeze_disks();
    cluster.start(lagging);
    group.converge(concat("after node-", lagging, " restarted far behind"));
    // The follower that caught up must now be good for a quorum.
    const uint32_t other = group.voter_other_than(lagging).node();
    cluster.stage().crash(other, true);
    group.converge(concat("after node-", lagging, " caught up and node-", other, " went down"));
    cluster.heal();
  }
  group.converge("after all nodes were back");
}

void check_transfer(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.replicated_group();
  for (uint64_t round = 0; round < 6 * job.times; ++round) expect_transfer(group, round % 3 == 2);
  group.converge("after transfer()");

  Replica& leader = group.leader("after transfer()");
  constexpr uint32_t kNoSuchNode = 9;
  if (leader.transfer(kNoSuchNode).wait().ok()) {
    leader.site().violated(kTransfer, "transfer() to a node without a replica succeeded");
  }
  const uint32_t target = group.voter_other_than(leader.node()).node();
  cluster.stage().crash(target, true);
  (void)leader.transfer(target).wait();
  group.converge("after transfer() to a node that is down");
}

}  // namespace grey::testkit::consensus
