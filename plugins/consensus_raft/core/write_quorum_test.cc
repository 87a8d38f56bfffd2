// Write quorums above the majority, with replicas that lose their state.
#include <gtest/gtest.h>

#include "core/testing/network.h"

namespace grey::raft::testing {
namespace {

NetworkOptions with_write_quorum(uint64_t seed, uint32_t voters, uint32_t write_quorum) {
  NetworkOptions options{.seed = seed, .voters = voters, .spares = 0, .faults = {}, .raft = {}};
  options.raft.recall = true;
  options.raft.write_quorum = write_quorum;
  return options;
}

bool commits(Network* network) {
  const LogIndex before = network->judge().committed();
  return network->run_until(
      [&] {
        network->propose();
        return network->judge().committed() >= before + 3;
      },
      3000);
}

// Nothing is proposed during the recovery, because a leader without a write quorum refuses writes.
TEST(WriteQuorumTest, RolledBackReplicasRecoverWithUncommittedEntries) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const uint32_t voters = seed % 3 == 0 ? 3 : 5;
    NetworkOptions options = with_write_quorum(seed, voters, seed % 3 == 1 ? 4 : voters);
    options.faults = {.lose = 20, .duplicate = 20, .delay = 20, .compact = 20};
    options.raft.read_quorum = seed % 2 == 0 ? voters : 0;
    Network network(options);
    Random random(seed);
    for (int round = 0; round < 4; ++round) {
      const ReplicaId victim(1 + random.below(voters));
      network.copy_disk(victim);
      ASSERT_TRUE(commits(&network)) << "seed " << seed;
      network.run(60);
      network.hold_writes(ReplicaId(victim.value() % voters + 1), true);
      network.propose();
      network.run(30);
      network.crash(victim);
      network.set_back(victim);
      network.hold_writes(ReplicaId(victim.value() % voters + 1), false);
      network.run(static_cast<uint32_t>(random.below(300)));
      network.restart(victim);
      ASSERT_TRUE(network.run_until([&] { return network.is_whole(victim); }, 3000))
          << "seed " << seed;
    }
    ASSERT_TRUE(commits(&network)) << "seed " << seed;
    ASSERT_EQ(network.judge().verdict(), "") << "seed " << seed;
  }
}

TEST(WriteQuorumTest, ALearnerReplacesADeadVoterWithoutLoweringTheQuorum) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    NetworkOptions options = with_write_quorum(seed, 3, 3);
    options.spares = 1;
    Network network(options);
    ASSERT_TRUE(commits(&network));
    network.crash(ReplicaId(3));
    network.run(500);
    const auto change = [&](const ConfigurationTarget& target) {
      ASSERT_TRUE(network.change_at(network.leader(), target).ok()) << "seed " << seed;
      network.run(100);
      const Raft& leader = network.core(network.leader());
      ASSERT_EQ(leader.commit_index(), leader.log().last_index()) << "seed " << seed;
    };
    ConfigurationTarget target;
    target.voters = {ReplicaId(1), ReplicaId(2), ReplicaId(3)};
    target.learners = {ReplicaId(4)};
    ASSERT_NO_FATAL_FAILURE(change(target));
    const LogIndex before = network.judge().committed();
    ASSERT_TRUE(network.propose());
    network.run(100);
    EXPECT_EQ(network.judge().committed(), before) << "a learner counts only for a change";
    target.voters.back() = ReplicaId(4);
    target.learners.clear();
    ASSERT_NO_FATAL_FAILURE(change(target));
    ASSERT_TRUE(commits(&network));
    ASSERT_EQ(network.judge().verdict(), "") << "seed " << seed;
  }
}

TEST(WriteQuorumTest, AChangeDoesNotCommitWithTooFewCopies) {
  NetworkOptions options = with_write_quorum(1, 3, 3);
  options.spares = 1;
  Network network(options);
  ASSERT_TRUE(commits(&network));
  network.crash(ReplicaId(3));
  network.crash(ReplicaId(4));
  network.run(500);
  const LogIndex before = network.judge().committed();
  ConfigurationTarget target;
  target.voters = {ReplicaId(1), ReplicaId(2), ReplicaId(3)};
  target.learners = {ReplicaId(4)};
  ASSERT_TRUE(network.change_at(network.leader(), target).ok());
  network.run(300);
  EXPECT_EQ(network.judge().committed(), before);
}

}  // namespace
}  // namespace grey::raft::testing
