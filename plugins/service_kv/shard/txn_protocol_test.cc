// The steps of two-phase commit, as one shard applies them.
#include <random>

#include "shard/txn_steps.h"
#include "testing/state_machine_fixture.h"

namespace grey::kv {
namespace {

constexpr int64_t kOne = 1;

TxnOperation step(TxnVerb verb, std::string_view key, std::string_view value = "") {
  if (verb != TxnVerb::add) return {verb, view_of(key), view_of(value)};
  return {verb, view_of(key), {reinterpret_cast<const uint8_t*>(&kOne), sizeof(kOne)}};
}

TxnId id_of(uint64_t birth) {
  return {2, 77, birth};
}

TxnPart part_of(CommandType type, uint64_t birth, std::vector<TxnOperation> then) {
  TxnPart part;
  part.type = type;
  part.id = id_of(birth);
  part.home = 1;
  part.program.then = std::move(then);
  if (type == CommandType::commit) part.participants = {{5, 9}};
  return part;
}

struct TxnProtocolTest : StateMachineTest {
  // Applies one command, and leaves its reply in `reply`.
  KvCode run(const Buffer& command) {
    TestProposal proposal;
    const CommittedEntry entry{++index, 1, now_ms, command.ref(), &proposal};
    apply_entries({entry});
    reply_bytes = proposal.value;
    reply = {};
    decode_txn_reply(reply_bytes.view(), &reply);
    return proposal.code;
  }
  void apply_entries(const std::vector<CommittedEntry>& entries) {
    Result later;
    Status status = machine->apply(entries.data(), static_cast<uint32_t>(entries.size()), &later);
    if (status.code == StatusCode::would_block) {
      ASSERT_TRUE(world.run_until([&] { return later.calls != 0; }));
      status = later.status;
    }
    ASSERT_TRUE(status.ok());
  }
  KvCode run(const TxnPart& part) { return run(encode_txn_part(part)); }
  KvCode prepare(uint64_t birth, std::vector<TxnOperation> then) {
    return run(part_of(CommandType::prepare, birth, std::move(then)));
  }
  void send(CommandType type, uint64_t birth, Branch branch = Branch::none,
            bool abandoned = false) {
    EXPECT_EQ(run(encode_txn_list({type, abandoned, {{id_of(birth), branch}}})), KvCode::ok);
  }
  KvCode write(std::string_view key, std::string_view value, uint64_t ttl_ms = 0) {
    Command command{.key = view_of(key), .value = view_of(value), .ttl_ms = ttl_ms};
    return run(encode_command(command));
  }
  bool foretells(std::string_view key, uint64_t term) {
    TestProposal proposal;
    const Buffer command = encode_command({.key = view_of(key)});
    const CommittedEntry entry{index + 1, term, now_ms, command.ref(), &proposal};
    return machine->foretell(&entry);
  }

  Buffer reply_bytes;
  TxnReply reply;
};

TEST_F(TxnProtocolTest, AResolveWritesTheDecidedBranchWithThePreparesRevision) {
  TxnPart part = part_of(CommandType::prepare, 1, {step(TxnVerb::put, "a", "then")});
  part.program.otherwise = {step(TxnVerb::put, "a", "else")};
  ASSERT_EQ(run(part), KvCode::ok);
  EXPECT_EQ(reply.outcomes[1].at(0).revision, index);
  EXPECT_EQ(value_of("a"), "(none)");
  send(CommandType::resolve, 1, Branch::otherwise);
  EXPECT_EQ(value_of("a"), "else");
  send(CommandType::resolve, 1, Branch::then);
  EXPECT_EQ(value_of("a"), "else") << "a second resolve finds no lock";
  ASSERT_EQ(prepare(2, {step(TxnVerb::get, "a"), step(TxnVerb::erase, "a")}), KvCode::ok);
  EXPECT_EQ(reply.outcomes[0].at(0).revision, 1U);
  send(CommandType::resolve, 2, Branch::none);
  EXPECT_EQ(value_of("a"), "else");
}

TEST_F(TxnProtocolTest, SharedLocksAdmitOnlyReadersAndExclusiveLocksNobody) {
  ASSERT_EQ(prepare(1, {step(TxnVerb::get, "read"), step(TxnVerb::put, "written")}), KvCode::ok);
  EXPECT_EQ(prepare(2, {step(TxnVerb::get, "read")}), KvCode::ok);
  EXPECT_EQ(prepare(3, {step(TxnVerb::get, "written")}), kKeyLocked);
  EXPECT_EQ(run(part_of(CommandType::commit, 4, {step(TxnVerb::erase, "read")})), kKeyLocked);
  EXPECT_EQ(run(encode_txn({{}, {step(TxnVerb::get, "written")}, {}})), kKeyLocked);
  send(CommandType::resolve, 1, Branch::then);
  EXPECT_EQ(write("read", "x"), kKeyLocked);
  EXPECT_EQ(write("written", "x"), KvCode::ok);
}

TEST_F(TxnProtocolTest, APutIsAcknowledgedEarlyOnlyIfNoLockCanRefuseIt) {
  ASSERT_EQ(prepare(1, {step(TxnVerb::get, "locked")}), KvCode::ok);
  EXPECT_TRUE(foretells("free", 1));
  EXPECT_FALSE(foretells("locked", 1));
  EXPECT_FALSE(foretells("free", 2)) << "entries of an earlier leader may not be applied yet";
}

TEST_F(TxnProtocolTest, AVerdictReturnsTheDecisionOrPreventsIt) {
  write("seen", "value");
  const std::vector<TxnOperation> then = {step(TxnVerb::add, "n"), step(TxnVerb::get, "seen")};
  ASSERT_EQ(run(part_of(CommandType::commit, 10, then)), KvCode::ok);
  send(CommandType::verdict, 10);
  EXPECT_EQ(reply.state, TxnState::committed);
  EXPECT_EQ(text_of(reply.outcomes[0].at(0).value), "1");
  EXPECT_EQ(reply.outcomes[0].at(1).code, KvCode::busy) << "the values of gets are not stored";
  send(CommandType::verdict, 20);
  EXPECT_EQ(reply.state, TxnState::dropped);
  run(part_of(CommandType::commit, 20, then));
  EXPECT_EQ(reply.state, TxnState::dropped);
  EXPECT_EQ(reply.revision, 20U);
  EXPECT_EQ(value_of("n"), "1");
  send(CommandType::finish, 10, Branch::then, true);
  send(CommandType::verdict, 10);
  EXPECT_EQ(reply.state, TxnState::forgotten) << "the coordinator must not run it again";
}

TEST_F(TxnProtocolTest, ASessionRemembersCommitsAndAborts) {
  TxnPart part = part_of(CommandType::commit, 1, {step(TxnVerb::add, "n")});
  part.abort_on_error = true;
  for (const bool fails : {false, true}) {
    part.session = CommandSession{{}, fails ? 2U : 1U, retention_ms, 0};
    for (const bool again : {false, true}) {
      part.others_fail[0] = fails && !again;
      ++part.id.birth;
      ASSERT_EQ(run(part), KvCode::ok);
      EXPECT_EQ(reply.state, fails ? TxnState::aborted : TxnState::committed);
      EXPECT_EQ(reply.repeated, again);
      EXPECT_EQ(value_of("n"), "1");
    }
  }
}

TEST_F(TxnProtocolTest, IntegerComparesCountAMissingKeyAsZeroAndFailOnText) {
  write("negative", "-5");
  write("text", "five");
  const auto holds = [&](CompareKind kind, std::string_view key, int64_t bound) {
    TxnPart part;
    part.program.compares = {{kind, static_cast<uint64_t>(bound), view_of(key)}};
    run(part);
    return reply.holds;
  };
  EXPECT_TRUE(holds(CompareKind::at_least, "negative", -5));
  EXPECT_FALSE(holds(CompareKind::at_least, "negative", -4));
  EXPECT_FALSE(holds(CompareKind::at_most, "negative", -6));
  EXPECT_TRUE(holds(CompareKind::at_most, "missing", 0));
  EXPECT_FALSE(holds(CompareKind::at_least, "missing", 1));
  EXPECT_FALSE(holds(CompareKind::at_least, "text", INT64_MIN));
}

TEST_F(TxnProtocolTest, AKeyDoesNotExpireWhileItIsLocked) {
  write("lease", "held", 100);
  const ShardTime expires = machine->time() + 100;
  ASSERT_EQ(prepare(1, {step(TxnVerb::get, "lease")}), KvCode::ok);
  run(encode_sweep(expires, {{expires, "lease"}}));
  EXPECT_EQ(value_of("lease"), "held");
  EXPECT_EQ(prepare(2, {step(TxnVerb::get, "lease")}), kKeyLocked) << "it would never expire";
  send(CommandType::resolve, 1, Branch::then);
  ASSERT_EQ(prepare(3, {step(TxnVerb::get, "lease")}), KvCode::ok);
  EXPECT_EQ(reply.outcomes[0].at(0).code, KvCode::not_found);
}

TEST_F(TxnProtocolTest, LocksOfAnySizeSurviveARestartAndASnapshot) {
  const std::string large(3 * kLockPieceBytes, 'x');
  ASSERT_EQ(prepare(1, {step(TxnVerb::put, "large", large)}), KvCode::ok);
  run(part_of(CommandType::commit, 2, {step(TxnVerb::put, "b")}));
  send(CommandType::verdict, 3);
  reopen(1, machine->applied());
  EXPECT_EQ(write("large", "other"), kKeyLocked);
  int chunks = 0;
  move_by_snapshot(1 << 20, &chunks);
  send(CommandType::verdict, 2);
  EXPECT_EQ(reply.state, TxnState::committed);
  run(part_of(CommandType::commit, 3, {step(TxnVerb::put, "c")}));
  EXPECT_EQ(reply.state, TxnState::dropped);
  send(CommandType::resolve, 1, Branch::then);
  EXPECT_EQ(value_of("large", 2), large);
  EXPECT_EQ(content(2).size(), 5U) << "two keys, the marker, a decision and a floor";
}

Buffer random_txn_command(std::mt19937& random, uint64_t birth) {
  static constexpr std::string_view kKeys[] = {"a", "b", "c", "d", "e", "f"};
  const uint64_t kind = random() % 8;
  if (kind == 0) return encode_time(1'000'000 + birth * 10);
  if (kind < 5) {
    const auto type = std::array{CommandType::resolve, CommandType::resolve, CommandType::verdict,
                                 CommandType::finish}[kind - 1];
    const Resolution item{id_of(birth - 1 - random() % 4), static_cast<Branch>(random() % 3)};
    return encode_txn_list({type, type == CommandType::finish, {item}});
  }
  TxnPart part = part_of(kind == 5 ? CommandType::commit : CommandType::prepare, birth, {});
  for (auto* branch : {&part.program.then, &part.program.then, &part.program.otherwise}) {
    const auto verb = static_cast<TxnVerb>(random() % 4);
    branch->push_back(step(verb, kKeys[random() % 6], verb == TxnVerb::put ? "7" : ""));
    if (verb == TxnVerb::put) branch->back().ttl_ms = random() % 2 * 40;
  }
  return encode_txn_part(part);
}

// The leader applies entry by entry and reads values for results. The follower does neither.
TEST_F(TxnProtocolTest, ReplicasAgreeWhateverTheirBatchesAndRestarts) {
  std::mt19937 random(7);
  std::vector<Buffer> log;
  for (uint64_t birth = 10; birth < 2000; ++birth) {
    log.push_back(random_txn_command(random, birth));
    if (birth % 20 == 0) {
      TxnList all;
      for (uint64_t back = 5; back < 30; ++back) all.items.push_back({id_of(birth - back)});
      log.push_back(encode_txn_list(all));
    }
  }
  for (const Buffer& command : log) run(command);
  reopen(2, {});
  while (index < log.size()) {
    std::vector<CommittedEntry> batch;
    for (uint64_t left = 1 + random() % 30; left != 0 && index < log.size(); --left, ++index) {
      batch.push_back({index + 1, 1, now_ms, log[index].ref(), nullptr});
    }
    apply_entries(batch);
    if (random() % 4 == 0) reopen(2, machine->applied());
  }
  EXPECT_EQ(content(1), content(2));
  EXPECT_GT(content(1).size(), 8U);
}

}  // namespace
}  // namespace grey::kv
