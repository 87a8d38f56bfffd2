// What a group keeps through crashes and disk faults.
#include "cluster.h"
#include "suite.h"

namespace grey::testkit::consensus {
namespace {

void expect_files_in_own_directory(const Job& job, Cluster& cluster) {
  const std::string directory = concat(job.plugin.descriptor->name, "/");
  for (const std::string& path : cluster.disk(1).paths_with("")) {
    if (path.starts_with(directory)) continue;
    violated(cluster.stage(), kFiles, concat(quote(path), " is outside ", quote(directory)));
  }
}

// Node 1 restarts with its state machine, but with an older copy of its files or with none.
void expect_no_service_after_log_loss(const Job& job, bool older_copy) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  group.converge("after the first start");
  cluster.stage().crash(1, true);
  const SimDisk replacement =
      older_copy ? cluster.disk(1)
                 : SimDisk(cluster.stage().machine(1).world(), cluster.random().branch());
  cluster.start(1);
  group.write("after node-1 restarted", 10);
  group.converge("after node-1 restarted");
  cluster.stage().run_ms(5000);  // the state machines flush
  cluster.stage().crash(1, true);
  cluster.disk(1) = replacement;
  cluster.links().isolate(1);
  // A plugin that refuses to start or to open the group serves nothing either.
  if (!cluster.stage().try_start(1) || !group.try_reopen(1).ok()) return;

  Replica& replica = group.replica(1);
  const std::string condition = "the state machine was ahead of the end of the log";
  group.history().forbid_commits(1, kLostLog, condition);
  for (int i = 0; i < 10; ++i) {
    replica.propose();
    if (replica.read(1000).wait().ok()) {
      replica.site().violated(kLostLog, "read_index() succeeded while " + condition);
    }
    cluster.stage().run_ms(500);
  }
  group.history().allow_commits();
}

// Proposes until `done` holds, for at most kSqueezeMs. A nearly full node may refuse the proposals.
void propose_until(Cluster& cluster, ModelGroup& group, const std::function<bool()>& done) {
  Stage& stage = cluster.stage();
  const uint64_t deadline_ms = stage.now_ms() + kSqueezeMs;
  while (!done() && stage.now_ms() < deadline_ms) {
    group.leader("while the disks were nearly full").propose(32 << 10);
    const uint64_t next_ms = stage.now_ms() + cluster.random().between(50, 130);
    stage.run_until([&] { return done() || stage.now_ms() >= next_ms; }, 1);
  }
}

enum class PowerCut {
  after_squeeze,
  during_compaction,
  after_compaction,   // before an append can sync what the compaction did not
  after_next_writes,  // they are lost if the old log comes back
};

// Provokes a compaction while entries are applied beyond durable_index(), and restarts all nodes.
// Returns whether the leader's first_index advanced before that.
bool compact_and_lose_power(Cluster& cluster, ModelGroup& group, PowerCut cut) {
  for (int burst = 0; burst < 8; ++burst) group.write("while the log grew", 8, 32 << 10);
  const Replica& leader = group.leader("while the log grew");
  const uint64_t first_index = leader.status().first_index;
  const uint64_t flushed_index = leader.flushed_index();
  const auto compacted = [&] { return leader.status().first_index > first_index; };
  const auto may_compact = [&] { return leader.flushed_index() > flushed_index || compacted(); };
  cluster.squeeze_disks([&] {
    if (cut == PowerCut::after_squeeze) return propose_until(cluster, group, [] { return false; });
    propose_until(cluster, group, may_compact);
    if (cut == PowerCut::during_compaction) {
      cluster.cut_power_during_write(leader.node(), [] {});
    } else if (!cluster.stage().run_until(compacted, 1)) {
      propose_until(cluster, group, compacted);
    }
  });
  if (cut == PowerCut::after_squeeze || cut == PowerCut::after_next_writes) {
    group.write("after the disks were nearly full", 20);
  }
  for (uint32_t node = 1; node <= cluster.node_count(); ++node) {
    cluster.stage().machine(node).clock().jump_wall_ms(-60'000);
  }
  cluster.crash_all(true);
  cluster.heal();
  group.converge("after the state machines fell back to durable_index()", kRetention);
  return compacted();
}

}  // namespace

void check_durability(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  // The state machines lose everything, so that only the log can restore it.
  group.behavior().flushes_unasked = false;
  std::string when = "after the first start";
  for (uint64_t round = 0; round < 12 * job.times; ++round) {
    group.write(when, static_cast<uint32_t>(cluster.random().between(1, 30)), 700, kDurability);
    const bool power_loss = round % 4 != 0;
    if (round % 4 == 3) {
      Replica& leader = group.leader(when);
      cluster.cut_power_during_write(leader.node(), [&] { leader.propose(700); });
    }
    cluster.crash_all(power_loss);
    cluster.heal();
    when = power_loss ? "after all nodes lost power" : "after all nodes were killed";
  }
  group.converge(when, kDurability);
  expect_files_in_own_directory(job, cluster);
}

void check_disk_faults(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  const Status error = make_status(StatusCode::io_error, "injected disk fault");
  SimDiskFaults hangs, sync_fails, write_fails;
  hangs.hung = true;
  sync_fails.sync_error = error;
  write_fails.write_error = error;
  const std::pair<const char*, SimDiskFaults> faults[] = {{"every disk hung", hangs},
                                                          {"every sync failed", sync_fails},
                                                          {"every write failed", write_fails}};
  group.converge("after the first start");
  for (const auto& [condition, fault] : faults) {
    for (const bool power_loss : {true, false}) {
      Replica& leader = group.leader("on a healthy cluster");
      for (uint32_t node = 1; node <= cluster.node_count(); ++node) {
        cluster.disk(node).faults() = fault;
      }
      group.history().forbid_commits(0, kDurability, condition);
      for (int i = 0; i < 5; ++i) {
        leader.propose();
        cluster.stage().run_ms(500);
      }
      group.history().allow_commits();
      cluster.crash_all(power_loss);
      cluster.heal();
      group.converge(concat("after ", condition, " and the nodes restarted"));
    }
  }
}

void check_retention(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.any_group();
  group.behavior().flushes_unasked = false;
  group.behavior().make_durable_ms = 2000;
  // Further rounds would only grow the log of a plugin that does not compact it.
  if (!compact_and_lose_power(cluster, group, PowerCut::after_squeeze)) return;
  // A power cut spares unsynced data about one time in three, so each kind is repeated.
  for (uint64_t round = 0; round < 6 * job.times; ++round) {
    if (round % 2 == 0) compact_and_lose_power(cluster, group, PowerCut::during_compaction);
    compact_and_lose_power(cluster, group, PowerCut::after_compaction);
    compact_and_lose_power(cluster, group, PowerCut::after_next_writes);
  }
}

void check_lost_log(const Job& job) {
  expect_no_service_after_log_loss(job, true);
  expect_no_service_after_log_loss(job, false);
}

}  // namespace grey::testkit::consensus
