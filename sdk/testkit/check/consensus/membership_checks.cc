// Replicas that join and leave a group.
#include <algorithm>

#include "cluster.h"
#include "suite.h"

namespace grey::testkit::consensus {
namespace {

constexpr ReplicaRole kVoter = ReplicaRole::voter;
constexpr ReplicaRole kLearner = ReplicaRole::learner;

Placements with(Placements placements, ReplicaPlacement added) {
  placements.push_back(added);
  return placements;
}

Placements without(Placements placements, uint32_t node) {
  std::erase_if(placements, [node](const auto& one) { return one.node_number == node; });
  return placements;
}

std::string describe_placements(const Placements& placements) {
  std::string text;
  for (const ReplicaPlacement& one : placements) {
    text += concat(text.empty() ? "" : ", ", one.role == kVoter ? "voter " : "learner ",
                   one.replica_id, " on node-", one.node_number);
  }
  return "{" + text + "}";
}

// Waits for every running member to list exactly the group's members.
void expect_members_listed(ModelGroup& group, const std::string& when) {
  Placements expected = group.members();
  std::sort(expected.begin(), expected.end(),
            [](const auto& a, const auto& b) { return a.replica_id < b.replica_id; });
  const auto same = [](const ReplicaPlacement& a, const ReplicaStatus& b) {
    return a.replica_id == b.replica_id && a.node_number == b.node_number && a.role == b.role;
  };
  for (const ReplicaPlacement& member : expected) {
    const Replica& replica = group.replica(member.node_number);
    const auto& listed = replica.members();
    const auto agrees = [&] {
      return !replica.running() ||
             std::equal(expected.begin(), expected.end(), listed.begin(), listed.end(), same);
    };
    group.await(
        agrees, kReconfigure, when,
        concat("replicas() on ", replica.site().name(), " is not ", describe_placements(expected)));
  }
}

void open_empty_or_skip(Cluster& cluster, ModelGroup& group, uint32_t node, uint64_t replica_id) {
  const std::string refusal = group.open_empty(node, replica_id);
  if (refusal.empty()) return;
  cluster.stage().notes().skip("needs an empty replica, which the plugin refuses: " + refusal);
}

void change_or_skip(Cluster& cluster, ModelGroup& group, const Placements& placements) {
  const std::string call = concat("reconfigure(", describe_placements(placements), ")");
  const Status status = group.change(placements);
  if (status.code == StatusCode::unsupported) {
    cluster.stage().notes().skip(concat("needs ", call, ", which returns ", describe(status)));
  }
  if (!status.ok()) {
    violated(cluster.stage(), kReconfigure, concat(call, " failed with ", describe(status)));
  }
  group.converge("after " + call);
  expect_members_listed(group, "after " + call);
}

void expect_invalid(Cluster& cluster, ModelGroup& group, const Placements& placements) {
  const Status status = group.change(placements);
  if (status.code == StatusCode::invalid_argument || status.code == StatusCode::unsupported) return;
  violated(cluster.stage(), kReconfigure,
           concat("reconfigure(", describe_placements(placements), ") completed with ",
                  describe(status), " instead of invalid_argument"));
}

void expect_replica_of(Cluster& cluster, uint32_t node, uint32_t group, uint64_t replica_id,
                       ReplicaLog log, const char* when) {
  constexpr const char* kNames[] = {"none", "kept", "removed", "dropped"};
  const auto describe_pair = [&](uint64_t id, ReplicaLog left) {
    return concat("id ", id, " and `", kNames[static_cast<size_t>(left) % std::size(kNames)], "`");
  };
  ReplicaLog left = ReplicaLog::none;
  cluster.stage().notes().asks("replica_of()");
  const uint64_t found = cluster.stage().get<Consensus>(node)->replica_of(group, &left);
  if (found == replica_id && left == log) return;
  violated(cluster.stage(), kLifecycle,
           concat("on node-", node, " ", when, ", replica_of() returns ",
                  describe_pair(found, left), " instead of ", describe_pair(replica_id, log)));
}

void expect_drop(Replica& replica, uint32_t group, uint64_t replica_id, StatusCode expected,
                 const char* what) {
  const Status status = replica.drop(group, replica_id).wait();
  if (status.code == expected) return;
  replica.site().violated(kLifecycle,
                          concat("drop_group() of ", what, " completed with ", describe(status),
                                 " instead of ", status_name(expected)));
}

void expect_learners_not_counted(Cluster& cluster, ModelGroup& group) {
  Replica& leader = group.leader("with two learners");
  for (uint32_t node = 1; node <= 3; ++node) {
    if (node != leader.node()) cluster.links().isolate(node);
  }
  group.history().forbid_commits(0, kQuorum, "the leader could reach only the learners");
  leader.propose();
  cluster.stage().run_ms(5000);
  group.history().allow_commits();
  cluster.heal();
  group.converge("after the network partition healed");
}

}  // namespace

void check_solo(const Job& job) {
  Cluster cluster(job, 2);
  ModelGroup& group = cluster.add_group(cluster.group_off_loop_zero());
  if (const std::string refusal = group.bootstrap(1); !refusal.empty()) {
    cluster.stage().notes().skip("needs a single replica, which the plugin refuses: " + refusal);
  }
  group.write("with a single replica", 10);
  cluster.crash_all(true);
  cluster.heal();
  group.converge("after the only replica lost power", kDurability);
  expect_invalid(cluster, group, {{1, 1, kLearner}});

  // A plugin that refuses the empty replica has to refuse the change too.
  const bool opened = group.open_empty(2, 2).empty();
  const Status status = group.change(with(group.members(), {2, 2, kVoter}));
  if (status.code != StatusCode::unsupported && !(status.ok() && opened)) {
    violated(cluster.stage(), kReconfigure,
             concat("adding a second voter completed with ", describe(status), " instead of ",
                    opened ? "ok or " : "", "unsupported"));
  }
  group.converge("after reconfigure() to two voters");
  expect_members_listed(group,
                        "after reconfigure() to two voters completed with " + describe(status));
}

void check_replica_ids(const Job& job) {
  Cluster cluster(job);
  const uint32_t number = cluster.group_off_loop_zero();
  expect_replica_of(cluster, 1, number, 0, ReplicaLog::none, "with an empty disk");
  ModelGroup& group = cluster.any_group(number);
  group.converge("after the first start");
  expect_replica_of(cluster, 1, number, 1, ReplicaLog::kept, "while the replica is open");
  expect_replica_of(cluster, 1, number + 1, 0, ReplicaLog::none, "for another group");

  Replica& replica = group.replica(1);
  expect_drop(replica, number, 1, StatusCode::failed_precondition, "an open replica");
  replica.stop();
  expect_drop(replica, number, 1, StatusCode::failed_precondition, "a replica that is a member");
  expect_drop(replica, number, 9, StatusCode::not_found, "an unknown replica");
  cluster.stage().crash(1, true);
  cluster.stage().start(1);
  expect_replica_of(cluster, 1, number, 1, ReplicaLog::kept, "after a restart");
  group.reopen(1);
  group.converge("after a refused drop_group()");
}

void check_reconfigure(const Job& job) {
  Cluster cluster(job, 5);
  ModelGroup& group = cluster.replicated_group();
  group.write("after the first start", 50);
  const Placements first = group.members();
  expect_invalid(cluster, group, {{1, 1, kLearner}});
  expect_invalid(cluster, group, with(first, {3, 4, kVoter}));
  expect_invalid(cluster, group, with(first, {4, 3, kVoter}));
  expect_invalid(cluster, group, with(without(first, 3), {3, 4, kVoter}));
  expect_members_listed(group, "after invalid changes");

  for (const uint32_t node : {4, 5}) open_empty_or_skip(cluster, group, node, node);
  change_or_skip(cluster, group, with(with(first, {4, 4, kLearner}), {5, 5, kLearner}));
  expect_learners_not_counted(cluster, group);

  // Two voters change at once, and the leader is one of those that leave.
  const uint32_t leader = group.leader("with two learners").node();
  const uint32_t stays = group.voter_other_than(leader).node();
  change_or_skip(cluster, group, {{4, 4, kVoter}, {5, 5, kVoter}, {stays, stays, kVoter}});
  expect_invalid(cluster, group, with(group.members(), {leader, leader, kLearner}));

  cluster.crash_all(true);
  cluster.start(4);
  cluster.start(5);
  group.converge("with only the two new voters running");
  expect_members_listed(group, "after all nodes lost power");
}

void check_removal(const Job& job) {
  Cluster cluster(job);
  ModelGroup& group = cluster.replicated_group();
  const uint32_t number = group.number();
  group.converge("after the first start");
  const uint32_t node = group.voter_other_than(group.leader("at the start").node()).node();
  change_or_skip(cluster, group, without(group.members(), node));
  Replica& removed = group.replica(node);
  group.await([&] { return removed.status().role == GroupRole::removed; }, kLifecycle,
              "after its removal", removed.site().name() + " does not report role `removed`");
  removed.stop();
  expect_replica_of(cluster, node, number, node, ReplicaLog::removed, "after the removal");
  expect_drop(removed, number, node, StatusCode::ok, "a removed replica");
  expect_drop(removed, number, node, StatusCode::ok, "a dropped replica");

  cluster.stage().crash(node, true);
  cluster.stage().start(node);
  expect_replica_of(cluster, node, number, node, ReplicaLog::dropped, "after a drop and a restart");
  if (const Status status = group.try_reopen(node);
      status.code != StatusCode::failed_precondition) {
    violated(cluster.stage(), kLifecycle,
             concat("open_group() of a dropped replica returned ", describe(status),
                    " instead of failed_precondition"));
  }
  open_empty_or_skip(cluster, group, node, 4);
  change_or_skip(cluster, group, with(group.members(), {4, node, kVoter}));
  expect_replica_of(cluster, node, number, 4, ReplicaLog::kept, "after a new replica joined");
}

// No log has the entries up to begin_index, so only a snapshot can bring a new replica up to date.
void check_snapshots(const Job& job) {
  Cluster cluster(job, 5);
  ModelGroup& group = cluster.replicated_group({.index = 1000, .term = 7});
  group.write("after a start at begin_index", 20);
  open_empty_or_skip(cluster, group, 4, 4);
  change_or_skip(cluster, group, with(group.members(), {4, 4, kLearner}));

  open_empty_or_skip(cluster, group, 5, 5);
  // If this is refused, so is the same change below.
  (void)group.change(with(group.members(), {5, 5, kLearner}));
  for (uint64_t round = 0; round < 8 && group.replica(5).applied_index() == 0; ++round) {
    Replica& leader = group.leader("during a snapshot transfer");
    leader.propose();
    cluster.stage().run_ms(cluster.random().between(10, 100 * (round + 1)));
    cluster.stage().crash(cluster.random().chance(70) ? 5 : leader.node(), true);
    cluster.heal();
  }
  group.converge("after crashes during a snapshot transfer");
  change_or_skip(cluster, group, {{3, 3, kVoter}, {4, 4, kVoter}, {5, 5, kVoter}});
  cluster.crash_all(true);
  cluster.start(4);
  cluster.start(5);
  group.converge("with only the replicas running that began with a snapshot");
}

}  // namespace grey::testkit::consensus
