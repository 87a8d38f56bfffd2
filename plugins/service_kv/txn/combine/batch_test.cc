// Batches from their forming to their resolve. One state machine stands for the only shard.
#include "testing/shard_log_fixture.h"
#include "txn/combine/batch_commit.h"
#include "txn/combine/combiner.h"
#include "txn/combine/hot_keys.h"

namespace grey::kv {
namespace {

struct TxnBatchTest : ShardLogTest {
  using Fate = BatchMember::Fate;

  static TxnOperation increment(std::string_view key) {
    static constexpr uint8_t kAmount[8] = {1};
    return {.verb = TxnVerb::add, .key = view_of(key), .value = {kAmount, 8}, .flags = kKeepTtl};
  }
  static TxnPart request(std::vector<TxnOperation> then, uint8_t client = 0, uint64_t serial = 1) {
    TxnPart part = part_of(CommandType::commit, 0, std::move(then));
    part.body = view_of("\1");
    if (client != 0) part.session = CommandSession{{client}, serial, 3'600'000};
    return part;
  }
  void join(const TxnPart& part) {
    members.push_back(std::make_unique<BatchMember>(part, ShardMap(1)));
    members.back()->id = txn_id(100 + members.size());
  }
  // Returns the command that stages the members.
  Buffer hold_and_evaluate() {
    TxnBatch batch(&members);
    BatchShard& shard = batch.shards().at(1);
    const std::vector<uint8_t> tags = shard.sessions();
    TxnPart part = part_of(CommandType::prepare, 1, shard.claims().then);
    part.role = PartRole::hold;
    part.body = {tags.data(), tags.size()};
    EXPECT_EQ(propose(encode_txn_part(part)), KvCode::ok);
    shard.is_held = shard.take_state(reply.view());
    held_at = index;
    while (shard.revisions.size() < shard.writers) {
      propose(encode_txn({}));
      shard.revisions.insert(shard.revisions.begin(), index);
    }
    batch.evaluate();
    const std::string record = encode_lock(shard.staged);
    part.role = PartRole::stage;
    part.program = {};
    part.body = view_of(record);
    return encode_txn_part(part);
  }
  void stage() { ASSERT_EQ(propose(hold_and_evaluate()), KvCode::ok); }
  static TxnReply parsed(const Buffer& bytes) {
    TxnReply result;
    EXPECT_TRUE(decode_txn_reply(bytes.view(), &result));
    return result;
  }

  BatchMembers members;
  uint64_t held_at = 0;
};

TEST_F(TxnBatchTest, MembersKeepTheirConditionsAbortsRevisionsAndEvents) {
  write("text", "x");
  open_area("");
  join(request({increment("n")}));
  TxnPart aborting = request({increment("n"), increment("text")});
  aborting.abort_on_error = true;
  join(aborting);
  TxnPart guarded = request({increment("n")});
  guarded.program.compares = {{CompareKind::missing, 0, view_of("n")}};
  guarded.program.otherwise = {erase_of("n")};
  join(guarded);
  join(guarded);
  join(request({increment("n")}));
  stage();
  EXPECT_EQ(write("n", "7"), kKeyLocked);
  reopen(1, {index, term});
  resolve({1});

  EXPECT_EQ(parsed(members[1]->reply).state, TxnState::aborted);
  EXPECT_FALSE(parsed(members[2]->reply).holds);
  EXPECT_EQ(parsed(members[4]->reply).outcomes[0].at(0).revision, held_at + 3);
  EXPECT_EQ(history(""), (Lines{"n=1", "erase n", "n=1", "n=2"}));
  uint64_t revision = held_at;
  for (const std::string& set : stored_sets(""))
    EXPECT_EQ(decoded(set).events.at(0).revision, revision++);
}

TEST_F(TxnBatchTest, EachSerialIsAppliedOnceAndRecallsItsSum) {
  propose(encode_txn_part(request({increment("n")}, 1)));
  join(request({increment("n")}, 1));
  join(request({increment("n")}, 2));
  join(request({increment("n")}, 2));
  join(request({increment("n")}, 2, 2));
  stage();
  EXPECT_EQ(members[0]->fate, Fate::not_combinable);
  EXPECT_EQ(members[2]->fate, Fate::not_combinable);
  resolve({1});
  for (const uint64_t serial : {1U, 2U}) {
    propose(encode_txn_part(request({increment("n")}, 2, serial)));
    EXPECT_TRUE(parsed(reply).repeated);
    EXPECT_EQ(string_of(parsed(reply).outcomes[0].at(0).value), std::to_string(1 + serial));
  }
  EXPECT_EQ(value_of("n"), "3");
  EXPECT_EQ(sessions, 2U);
}

TEST_F(TxnBatchTest, ADroppedBatchLeavesNothingAndCannotBeStaged) {
  join(request({increment("n")}, 1));
  const Buffer staging = hold_and_evaluate();
  EXPECT_EQ(propose(staging), KvCode::ok);
  resolve({1}, Branch::none);
  EXPECT_EQ(propose(staging), kKeyLocked);
  EXPECT_EQ(value_of("n"), "(none)");
  EXPECT_EQ(sessions, 0U);
}

TEST_F(TxnBatchTest, AKeptTtlStartsAtTheResolveAndHasOneTimer) {
  for (const uint64_t ttl_ms : {50U, 100U}) {
    join(request({{TxnVerb::put, view_of("n"), view_of("1"), ttl_ms}}));
  }
  join(request({increment("n")}));
  stage();
  pass(500);
  resolve({1});
  pass(99);
  EXPECT_TRUE(find_due().empty());
  pass(1);
  EXPECT_EQ(sweep_all(), 1);
  EXPECT_EQ(value_of("n"), "(none)");
}

TEST_F(TxnBatchTest, AGetCountsTheTimeSinceTheLastClockEntry) {
  write("k", "v", 60'000);
  world.now_ns += 7'000'000'000;
  join(request({get_of("k"), put_of("n", "1")}));
  stage();
  EXPECT_EQ(parsed(members[0]->reply).outcomes[0].at(0).ttl_ms, 53'000U);
}

TEST_F(TxnBatchTest, AMemberWithALargeValueIsLeftOut) {
  write("large", std::string(kMaxHeldValueBytes + 1, 'x'));
  join(request({increment("n"), get_of("large")}));
  join(request({increment("n")}));
  stage();
  resolve({1});
  EXPECT_EQ(members[0]->fate, Fate::not_combinable);
  EXPECT_EQ(value_of("n"), "1");
}

TEST_F(TxnBatchTest, OnlyConflictsConnectMembersAndNoneOvertakesTheOldest) {
  join(request({increment("a"), get_of("guard")}));
  join(request({increment("b")}));
  join(request({increment("c"), get_of("guard")}));
  join(request({get_of("a"), increment("b")}));
  BatchClaims running;
  const auto form = [&] { return form_batches(&members, running, 8, SharedCommits::same_home); };
  const auto batches = form();
  ASSERT_EQ(batches.size(), 2U);
  EXPECT_EQ(batches[0].size(), 3U);

  running.add(*batches[1].at(0));
  join(request({increment("c"), increment("d")}));
  join(request({increment("d")}));
  EXPECT_TRUE(form().empty());
  running.remove(*batches[1].at(0));
  EXPECT_EQ(form().at(0).size(), 2U);
}

TEST(StepLimitTest, FollowsTheRoundTimeWithinBounds) {
  StepLimit limit;
  const auto settled_ms = [&limit](uint64_t round_ms) {
    for (int i = 0; i < 40; ++i) limit.observe(round_ms * 1'000'000);
    return (limit.ns() + 500'000) / 1'000'000;
  };
  EXPECT_EQ(settled_ms(400), 1600U);
  EXPECT_EQ(settled_ms(60'000), 3000U);
  EXPECT_EQ(settled_ms(1), 600U);
}

TEST(HotKeysTest, TheLowestGroupSpreadsAlongWrittenKeysUntilItIsUnused) {
  HotKeys hot;
  EXPECT_EQ(hot.choose_group({{"a", true}, {"b", true}, {"guard"}}, 2, 0), 2U);
  EXPECT_EQ(hot.choose_group({{"b", true}, {"c", true}}, 5, 900'000'000), 2U);
  EXPECT_EQ(hot.choose_group({{"d", true}, {"guard"}}, 7, 900'000'000), 7U);
  EXPECT_EQ(hot.choose_group({{"b", true}, {"c", true}}, 5, 1'100'000'000), 5U);
  hot.set_hot({{"a", true}, {"guard"}}, true, 0);
  EXPECT_TRUE(hot.has_any({{"a"}}, 1));
  EXPECT_FALSE(hot.has_any({{"guard"}}, 1));
  EXPECT_FALSE(hot.has_any({{"a"}}, 1'100'000'000));
}

}  // namespace
}  // namespace grey::kv
