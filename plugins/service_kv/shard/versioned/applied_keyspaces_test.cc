// The limits that a keyspace command declares, as one replica applies them.
#include <gtest/gtest.h>

#include <algorithm>

#include "shard/versioned/keyspace_keys.h"
#include "shard/versioned/keyspace_reply.h"
#include "testing/keyspace_operations.h"
#include "testing/state_machine_fixture.h"

namespace grey::kv {
namespace {

constexpr char kRoot[] = "__keyspace__/{k}";

struct AppliedKeyspacesTest : StateMachineTest {
  void SetUp() override { ASSERT_EQ(run({ops::verb(kCreateKeyspace)}), KvCode::ok); }

  KvCode run(const ops::List& operations, const std::optional<KeyspaceLimits>& limits = {}) {
    const Buffer plain = encode_keyspace_command(kRoot, operations);
    log.push_back(limits ? with_limits(plain.view(), *limits) : plain);
    TestProposal proposal;
    const CommittedEntry entry{++index, 1, now_ms, log.back().ref(), &proposal};
    Result later;
    if (machine->apply(&entry, 1, &later).code == StatusCode::would_block) {
      EXPECT_TRUE(world.run_until([&] { return later.calls != 0; }));
    }
    offered_bytes = proposal.wanted_allowance;
    if (proposal.code != KvCode::ok) return proposal.code;
    KeyspaceReply reply;
    EXPECT_TRUE(reply.decode(proposal.value));
    status = reply.state.status;
    has_more = !reply.results.empty() && reply.results.front().more != 0;
    return reply.code;
  }
  void fill(int keys, size_t value_bytes, int64_t lease = 0) {
    const std::string value(value_bytes, 'v');
    for (int i = 0; i < keys; ++i) {
      ASSERT_EQ(run({ops::put("key" + std::to_string(i), value, lease)}), KvCode::ok);
    }
  }
  // The records of the keyspace, including its history.
  AllItems::Content records() {
    AllItems::Content all = content(1);
    std::erase_if(all, [](const auto& each) { return each.first.find(kRoot) == each.first.npos; });
    return all;
  }
  uint64_t stored_history_bytes() {
    uint64_t bytes = 0;
    for (const auto& [key, value] : records()) {
      const auto kind = static_cast<uint8_t>(key[1]);
      if (kind == kOldVersionKind || kind == kChangeLogKind) bytes += key.size() + value.size();
    }
    return bytes;
  }
  // The users' keys of the key index, without its progress record.
  std::vector<std::string> indexed_keys() {
    std::vector<std::string> keys;
    const std::string prefix = index_key(kRoot) + kKeyMark;
    for (const auto& [key, value] : records()) {
      if (key.starts_with(prefix)) keys.push_back(key.substr(prefix.size()));
    }
    return keys;
  }
  bool has_index_progress() {
    return std::ranges::any_of(records(),
                               [](const auto& each) { return each.first == index_key(kRoot); });
  }
  // It applies the whole log in one call, and has to wait for each read.
  void expect_another_replica_to_agree() {
    reopen(2, AppliedState{});
    storage.gets_block = true;
    commands = log;
    apply();
    EXPECT_TRUE(content(1) == content(2));
  }

  std::vector<Buffer> log;
  KvKeyspaceStatus status{};
  uint32_t offered_bytes = 0;
  bool has_more = false;
};

TEST_F(AppliedKeyspacesTest, AWriteOverItsAllowanceChangesNothingAndSucceedsWhenRepeated) {
  KvVersionedOperation grant = ops::verb(ops::Verb::grant, 60'000, 7);
  grant.limit = 1;
  ASSERT_EQ(run({grant}), KvCode::ok);
  for (const ops::List& write : {ops::txn({}, {ops::put("new", "1"), ops::put("key0", "1")}),
                                 ops::txn({}, {ops::put("new", "2"), ops::erase("key", "kez")}),
                                 ops::List{ops::verb(ops::Verb::revoke, 0, 7)}}) {
    fill(10, 5000, 7);
    const int64_t revision = status.revision;
    const AllItems::Content before = records();
    KeyspaceLimits limits{2000};
    ASSERT_EQ(run(write, limits), kOverAllowance);
    do {
      ASSERT_TRUE(records() == before);
      ASSERT_GT(offered_bytes, limits.allowance_bytes);
      limits.allowance_bytes = offered_bytes;
    } while (run(write, limits) == kOverAllowance);
    EXPECT_EQ(status.revision, revision + 1);
  }
  EXPECT_EQ(status.keys, 1U);
  expect_another_replica_to_agree();
}

TEST_F(AppliedKeyspacesTest, EmptyValuesCountAgainstTheAllowance) {
  fill(100, 0);
  EXPECT_EQ(run({ops::erase("", ops::kNoEnd)}, KeyspaceLimits{2000}), kOverAllowance);
  EXPECT_EQ(run({ops::erase("", ops::kNoEnd)}, KeyspaceLimits{kWholeAllowance}), KvCode::ok);
  EXPECT_EQ(status.keys, 0U);
}

TEST_F(AppliedKeyspacesTest, TheHistoryStaysWithinItsLimitUnderOverwritesAndDeletes) {
  constexpr uint64_t kLimitBytes = 8000;
  const KeyspaceLimits limits{kWholeAllowance, kLimitBytes};
  for (size_t i = 0; i < 200; ++i) {
    const std::string key = "key" + std::to_string(i % 5);
    const std::string value(i * 37 % 500, 'v');
    const ops::List write =
        i % 11 == 10 ? ops::List{ops::erase("key", "kez")}
                     : ops::txn({}, {ops::put(key, value), ops::put("key-shared", value)});
    ASSERT_EQ(run(write, limits), KvCode::ok);
    ASSERT_LE(status.history_bytes, kLimitBytes) << i;
    ASSERT_EQ(status.history_bytes, stored_history_bytes()) << i;
    if (i > 20) {
      ASSERT_GT(status.history_bytes, kLimitBytes / 2) << "it has erased too much at " << i;
    }
  }
  expect_another_replica_to_agree();
}

TEST_F(AppliedKeyspacesTest, TheNewestRevisionStaysEvenIfItExceedsTheLimit) {
  fill(3, 2000);
  ASSERT_EQ(run({ops::erase("key", "kez")}, KeyspaceLimits{kWholeAllowance, 1024U}), KvCode::ok);
  EXPECT_EQ(status.compacted, status.revision);
  EXPECT_GT(stored_history_bytes(), 6000U);
  EXPECT_LT(stored_history_bytes(), 7000U);
  const AllItems::Content before = records();
  ASSERT_EQ(run({ops::verb(kTrimKeyspace)}, KeyspaceLimits{0, 1024}), KvCode::ok);
  EXPECT_FALSE(has_more);
  EXPECT_EQ(records().size(), before.size());
}

TEST_F(AppliedKeyspacesTest, ATrimAppliesALimitThatEarlierWritesDidNotHave) {
  fill(50, 1000);
  EXPECT_EQ(status.compacted, 0);
  const KeyspaceLimits limits{0, 10'000U};
  ASSERT_EQ(run({ops::verb(kTrimKeyspace)}, limits), KvCode::ok);
  EXPECT_LE(stored_history_bytes(), 10'000U);
  // The first one may have ended within a revision.
  ASSERT_EQ(run({ops::verb(kTrimKeyspace)}, limits), KvCode::ok);
  EXPECT_FALSE(has_more);
  EXPECT_EQ(status.keys, 50U);
  expect_another_replica_to_agree();
}

TEST_F(AppliedKeyspacesTest, TheKeyIndexIsBuiltInStepsBesideWrites) {
  const KeyspaceLimits limits{kWholeAllowance};
  fill(1500, 1);
  EXPECT_TRUE(indexed_keys().empty());
  ASSERT_EQ(run({ops::verb(kExtendKeyIndex)}, limits), KvCode::ok);
  EXPECT_TRUE(has_more);
  ASSERT_EQ(run(ops::txn({}, {ops::erase("key0"), ops::put("a", "")}), limits), KvCode::ok);
  ASSERT_EQ(run({ops::verb(kExtendKeyIndex)}, limits), KvCode::ok);
  EXPECT_FALSE(has_more);
  EXPECT_EQ(indexed_keys().size(), 1500U);
  EXPECT_EQ(indexed_keys().front(), "a");
  expect_another_replica_to_agree();
}

TEST_F(AppliedKeyspacesTest, AKeyFromANodeAtLevel4MakesTheIndexIncomplete) {
  ASSERT_EQ(run({ops::verb(kExtendKeyIndex)}, KeyspaceLimits{}), KvCode::ok);
  EXPECT_TRUE(has_index_progress());
  fill(1, 1);
  EXPECT_FALSE(has_index_progress());
}

TEST_F(AppliedKeyspacesTest, ADeletedKeyspaceLeavesNoIndex) {
  ASSERT_EQ(run({ops::put("a", "")}, KeyspaceLimits{kWholeAllowance}), KvCode::ok);
  ASSERT_EQ(run({ops::verb(kExtendKeyIndex)}, KeyspaceLimits{}), KvCode::ok);
  do {
    ASSERT_EQ(run({ops::verb(kDeleteKeyspace)}, KeyspaceLimits{}), KvCode::ok);
  } while (has_more);
  EXPECT_TRUE(indexed_keys().empty());
  EXPECT_FALSE(has_index_progress());
}

TEST_F(AppliedKeyspacesTest, AnEraseStepSkipsNewerKeysAndAnotherKeyspace) {
  fill(3, 1);
  KvVersionedOperation step = ops::erase("key", "kez");
  step.verb = kEraseStep;
  step.number = status.revision - 1;
  step.lease = status.revision - 3;  // the keyspace's id is its first revision
  ASSERT_EQ(run({step}, KeyspaceLimits{}), KvCode::ok);
  EXPECT_EQ(status.keys, 1U);
  ASSERT_EQ(run({ops::verb(ops::Verb::compact, status.revision)}), KvCode::ok);
  EXPECT_EQ(run({step}, KeyspaceLimits{}), kRevisionCompacted);
  ++step.lease;
  EXPECT_EQ(run({step}, KeyspaceLimits{}), kNoKeyspace);
  expect_another_replica_to_agree();
}

}  // namespace
}  // namespace grey::kv
