#include "session.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "testing_commands.h"
#include "testing_session.h"

namespace grey::resp {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr uint64_t kMiB = 1 << 20;

TEST_F(RespSessionTest, AnswersComeInTheOrderOfTheCommands) {
  context_.settings.strict_order = false;
  kv_.hold = true;
  EXPECT_EQ(say("GET a\nPING\nGET b\nfoo bar\n"), "");
  ASSERT_EQ(kv_.held.size(), 2u) << "both at the same time";
  kv_.held[1]();
  turn();
  EXPECT_EQ(stream_.sent, "");
  kv_.held[0]();
  turn();
  EXPECT_EQ(stream_.sent,
            "$5\r\nbytes\r\n+PONG\r\n$5\r\nbytes\r\n"
            "-ERR unknown command 'foo', with args beginning with: 'bar' \r\n");
}

// The service promises no order between single operations and transactions.
TEST_F(RespSessionTest, WhatTouchesTheSameKeyWaits) {
  namespaces_.level = 2;
  kv_.hold = true;
  txns_.results = {{KvCode::ok, 0, 1, 0, view_of("5")}};
  say("SET a 1\nSET a 2\nINCR a\nINCR b\nGET a\n");
  EXPECT_EQ(kv_.keys, (std::vector<std::string>{"a", "a"})) << "the service keeps their order";
  EXPECT_THAT(txns_.asked, ElementsAre("add b;"));
  kv_.held[0]();
  kv_.held[1]();
  turn();
  EXPECT_THAT(txns_.asked, ElementsAre("add b;", "add a;"));
  ASSERT_EQ(kv_.held.size(), 3u);
  kv_.held[2]();
  turn();
  EXPECT_EQ(stream_.sent, "+OK\r\n+OK\r\n:5\r\n:5\r\n$5\r\nbytes\r\n");
}

// Of a long command not all operations are under way at once.
TEST_F(RespSessionTest, NothingOvertakesTheRestOfALongCommand) {
  namespaces_.level = 2;
  kv_.hold = true;
  for (const auto& [verb, keys] : {std::pair("MGET", size_t{40}), {"MGET", 300}, {"DEL", 300}}) {
    std::string line = verb;
    for (size_t i = 0; i < keys; ++i) line += " k" + std::to_string(i);
    const std::string last = "k" + std::to_string(keys - 1);
    kv_.keys.clear();
    say(line + "\nSET " + last + " v\n");
    while (!kv_.held.empty()) {
      const auto answer = std::move(kv_.held.front());
      kv_.held.pop_front();
      answer();
      turn();
    }
    EXPECT_EQ(kv_.keys.size(), keys + 1);
    EXPECT_EQ(kv_.keys.back(), last);
    EXPECT_EQ(kv_.values.back(), "v");
  }
}

TEST_F(RespSessionTest, WhatAConnectionKeepsIsCounted) {
  say("MULTI\nSET a " + std::string(60'000, 'v') + "\n");
  EXPECT_GE(budget_.used(), 60'000u);
  say("DISCARD\n");
  EXPECT_EQ(budget_.used(), 0u);
  say("*1\r\n$10000000\r\nab");
  EXPECT_GE(budget_.used(), 10'000'000U) << "it is reserved before it is read";
}

TEST_F(RespSessionTest, QueuedCommandsAndSubscriptionsNeedMemory) {
  budget_.set_limit(100'000);
  const std::string set = "SET a " + std::string(30'000, 'v') + "\n";
  EXPECT_EQ(say("MULTI\n" + set), "+OK|+QUEUED|");
  EXPECT_EQ(say(set), "-TRYAGAIN transaction buffers are full|");
  EXPECT_EQ(budget_.used(), 0U);
  EXPECT_TRUE(say("EXEC\n").starts_with("-EXECABORT"));
  std::string subscribe = "SUBSCRIBE";
  for (int i = 0; i < 200; ++i) subscribe += " c" + std::to_string(i);
  EXPECT_TRUE(say(subscribe + "\n").starts_with("-ERR too many subscriptions: the node has no"));
  EXPECT_EQ(budget_.used(), 0U);
}

TEST_F(RespSessionTest, ConsecutiveCommandsShareOneTransaction) {
  txns_.hold = true;
  say("SET a 1\nPING\nINCR b\nGET c\nDEL d e\nSET c 2\nSET f 3\n");
  EXPECT_THAT(txns_.asked, ElementsAre("put a;add b;get c;erase d;erase e;"))
      << "a key that was read is written by the next one";
  txns_.hold = false;
  txns_.waiting[0]();
  turn();
  EXPECT_EQ(txns_.asked.back(), "put c;put f;");
  EXPECT_EQ(stream_.sent, "+OK\r\n+PONG\r\n:5\r\n$1\r\n5\r\n:2\r\n+OK\r\n+OK\r\n");
}

TEST_F(RespSessionTest, OnlyABulkLoadSharesATransactionAcrossShards) {
  const auto transactions_for = [this](size_t writes) {
    txns_.asked.clear();
    std::string lines;
    for (size_t i = 1; i <= writes; ++i) lines += "INCR " + std::string(i, 'k') + "\n";
    say(lines);
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return stream_.answers(":5") == writes; }));
    return txns_.asked.size();
  };
  EXPECT_EQ(transactions_for(16), 16u);
  EXPECT_EQ(transactions_for(17), 1u);
  context_.settings.cross_shard_pipelines = false;
  EXPECT_EQ(transactions_for(17), 17u);
}

TEST_F(RespSessionTest, PipelinedReadsRunSinglyInsteadOfLocking) {
  txns_.declined_flags = kKvWithoutLocks;
  EXPECT_EQ(say("GET a\nGET bb\n"), "$5|bytes|$5|bytes|");
  EXPECT_THAT(txns_.asked, ElementsAre("get a;get bb;"));
}

TEST_F(RespSessionTest, AWatchedKeyIsWrittenOncePerTransaction) {
  txns_.declined_flags = kKvIfUnwatched;
  EXPECT_EQ(say("INCR a\nINCR b\nINCR a\n"), ":5|:5|:5|");
  EXPECT_THAT(txns_.asked, ElementsAre("add a;add b;add a;", "add a;add b;", "add a;"));
  EXPECT_EQ(txns_.batching.refunded, 3u);
}

TEST_F(RespSessionTest, BelowLevelFourNoKeyIsWrittenTwicePerTransaction) {
  txns_.batching.watch_flags = false;
  txns_.declined_flags = kKvWatchFlags;
  say("INCR a\nINCR b\nINCR a\nINCRBYFLOAT a 1\nINCRBYFLOAT a 1\n");
  turn();
  EXPECT_THAT(txns_.asked, ElementsAre("add a;add b;", "add a;", "get a;version a;", "if7 a;put a;",
                                       "get a;version a;", "if7 a;put a;"));
}

TEST_F(RespSessionTest, ASharedCommitIsDecidedByAShardThatEveryCommandUses) {
  say("RENAME x aa\nRENAME y bbb\n");
  EXPECT_THAT(txns_.asked.back(), testing::EndsWith("if7 y;erase x;erase y;put aa;put bbb;"));
  txns_.asked.clear();
  say("COPY x aa REPLACE\nCOPY x bbb REPLACE\n");
  turn();
  EXPECT_EQ(txns_.asked.back(), "if7 bbb;if7 x;put bbb;");
}

TEST_F(RespSessionTest, ARefusedBatchRunsOneCommandAtATime) {
  txns_.code = KvCode::no_space;
  kv_.hold = true;
  say("SET a 1\nDEL b\n");
  EXPECT_THAT(kv_.keys, ElementsAre("a"));
  kv_.code = KvCode::no_space;
  kv_.held[0]();
  kv_.code = KvCode::ok;
  kv_.held.at(1)();
  turn();
  EXPECT_EQ(stream_.sent, "-OOM because\r\n:1\r\n");
}

TEST_F(RespSessionTest, ABatchWithAnUnknownOutcomeIsNotRepeated) {
  txns_.code = KvCode::unknown_outcome;
  EXPECT_EQ(say("INCR a\nGET b\nSET c 1\n"),
            "-UNCERTAIN because|-TRYAGAIN because|-UNCERTAIN because|");
  EXPECT_EQ(txns_.asked.size(), 1u);
  EXPECT_THAT(kv_.keys, IsEmpty());
}

TEST_F(RespSessionTest, AValueThatABatchCannotReturnIsReadAgain) {
  txns_.results = {{KvCode::too_large, 0, 12, 0, {}}, {KvCode::too_large, 0, 11, 0, {}}};
  EXPECT_EQ(say("GET a\nGET b\nSET c 1\n"),
            "$5|bytes|-TRYAGAIN a large value changed while it was being read|+OK|");
}

TEST_F(RespSessionTest, ARewriteDoesNotFailBecauseOfItsNeighbours) {
  const std::string pipeline = "APPEND a 1\nAPPEND b 1\nEXPIRE c 9\n";
  const std::string batch = "append a;append b;touch c;";
  txns_.aborts = true;
  txns_.results = {{KvCode::too_large, 0, 1, 0, {}}};
  say(pipeline);
  EXPECT_THAT(txns_.asked, ElementsAre("abort;" + batch, "append a;", "append b;", "touch c;"));
  txns_.asked.clear();
  txns_.results = {{KvCode::not_found, 0, 1, 0, {}}};
  say(pipeline);
  EXPECT_THAT(txns_.asked, ElementsAre("abort;" + batch, batch));
}

TEST_F(RespSessionTest, StaleReadsUseNoTransaction) {
  say("READONLY\nGET a\nGET b\nMGET c d\nEXISTS e f\n");
  EXPECT_THAT(txns_.asked, IsEmpty());
  ASSERT_EQ(kv_.requests.size(), 6u);
  for (const KvRequest& each : kv_.requests) EXPECT_EQ(each.consistency, KvConsistency::stale);
}

TEST_F(RespSessionTest, AComputedCommandCommitsOnlyWhatItHasValidated) {
  EXPECT_EQ(say("INCRBYFLOAT a 1.5\nINCRBYFLOAT a 1\n"), "$3|6.5|$3|7.5|");
  EXPECT_THAT(txns_.asked, ElementsAre("get a;version a;", "if7 a;put a;"));
  txns_.asked.clear();
  txns_.hold = true;
  say("INCRBYFLOAT a 1\n");
  txns_.waiting.at(0)();
  txns_.code = KvCode::unknown_outcome;
  txns_.waiting.at(1)();
  turn();
  EXPECT_EQ(stream_.sent, "-UNCERTAIN because\r\n");
  EXPECT_EQ(txns_.asked.size(), 2u);
}

TEST_F(RespSessionTest, NoCommandRunsInTheWrongDatabaseAfterATemporaryFailure) {
  namespaces_.code = KvCode::no_quorum;
  EXPECT_TRUE(say("SELECT 1\nSET a 1\n").starts_with("-CLUSTERDOWN"));
  EXPECT_TRUE(stream_.closed);
  EXPECT_THAT(kv_.keys, IsEmpty());
}

// A value is here before it goes, and what came between makes it try again.
TEST_F(RespSessionTest, WhatIsReadAndChangedIsReadFirst) {
  txns_.results = {{KvCode::ok, 0, 1, 0, {}}};
  EXPECT_EQ(say("GETDEL a\n"), "$5|bytes|");
  EXPECT_THAT(txns_.asked, ElementsAre("if1 a;erase a;"));
  txns_.held = false;
  txns_.asked.clear();
  txns_.results = {{KvCode::ok, 0, 1, 0, view_of("new")}, {KvCode::ok, 0, 1, 0, {}}};
  stream_.sent.clear();
  stream_.receive("GETSET a b\n");
  EXPECT_TRUE(host_.fake_loop().run_until([&] {
    txns_.held =
        !txns_.asked.empty() && txns_.asked.back() == "get a;put a;";  // without a condition
    return !stream_.sent.empty();
  }));
  EXPECT_EQ(stream_.sent, "$3\r\nnew\r\n") << "a small value is read and replaced in one moment";
  txns_.held = false;
  kv_.value = std::string(100'000, 'v');
  EXPECT_EQ(say("GETSET a b\n"), "");
  EXPECT_TRUE(host_.fake_loop().run_until([&] { return !stream_.sent.empty(); }));
  EXPECT_TRUE(stream_.sent.starts_with("-TRYAGAIN too much contention")) << stream_.sent;
  EXPECT_GE(kv_.requests.size(), 100u);
  kv_.code = KvCode::not_found;
  txns_.asked.clear();
  EXPECT_EQ(say("GETDEL a\n"), "$-1|");
  EXPECT_THAT(txns_.asked, IsEmpty());
}

TEST_F(RespSessionTest, ATransactionIsOneMoment) {
  namespaces_.level = 2;
  txns_.results = {{KvCode::ok, 0, 1, 0, {}},
                   {KvCode::bad_request, 0, 1, 0, {}},
                   {KvCode::not_found, 0, 0, 0, {}}};
  EXPECT_EQ(say("WATCH w\nMULTI\nSET a 1\nPING\nINCR b\nGET c\nEXEC\n"),
            "+OK|+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|"
            "*4|+OK|+PONG|-ERR value is not an integer or out of range|$-1|");
  EXPECT_THAT(txns_.asked, ElementsAre("if1 w;put a;add b;get c;"));
  txns_.held = false;
  EXPECT_EQ(say("WATCH w\nMULTI\nSET a 1\nEXEC\n"), "+OK|+OK|+QUEUED|*-1|");
  EXPECT_EQ(say("WATCH w\nMULTI\nPING\nEXEC\n"), "+OK|+OK|+QUEUED|*-1|");
  txns_.asked.clear();
  kv_.code = KvCode::no_quorum;
  EXPECT_EQ(say("WATCH w\nMULTI\nPING\nEXEC\n"),
            "-CLUSTERDOWN because (READONLY enables stale reads)|+OK|+QUEUED|*-1|");
  EXPECT_THAT(txns_.asked, ElementsAre("if1 w;get w;"));
  kv_.code = KvCode::ok;
  txns_.asked.clear();
  txns_.held = true;
  EXPECT_EQ(say("WATCH w\nUNWATCH\nMULTI\nINCR a\nEXEC\n").substr(0, 20), "+OK|+OK|+OK|+QUEUED|");
  EXPECT_THAT(txns_.asked, ElementsAre("add a;"));
}

TEST_F(RespSessionTest, WhoWatchesTooMuchIsNotLeftUnguarded) {
  std::string watch = "WATCH";
  for (uint32_t i = 0; i < kMaxTxnParts; ++i) watch += " k" + std::to_string(i);
  EXPECT_TRUE(say(watch + "\n").starts_with("-ERR too many keys are watched"));
  EXPECT_EQ(say("WATCH k0\nMULTI\nSET a 1\nEXEC\n"), "+OK|+OK|+QUEUED|*-1|");
  EXPECT_THAT(txns_.asked, ElementsAre("version k0;"));
}

TEST_F(RespSessionTest, WhatATransactionCannotTakeIsNotKept) {
  std::string lines = "MULTI\n";
  for (uint32_t i = 0; i < 3 * kMaxTxnParts; ++i) lines += "SET a " + std::string(1000, 'v') + "\n";
  stream_.receive(lines);
  EXPECT_TRUE(
      host_.fake_loop().run_until([&] { return stream_.answers("+QUEUED") == 3 * 1024 - 1; }));
  turn();
  EXPECT_EQ(budget_.used(), 0u);
  EXPECT_TRUE(say("EXEC\n").starts_with("-EXECABORT"));
}

TEST_F(RespSessionTest, AWrongTransactionIsNotDone) {
  const std::string aborted = "-EXECABORT Transaction discarded because of previous errors.|";
  EXPECT_TRUE(say("MULTI\nSET a\nEXEC\n").ends_with(aborted));
  EXPECT_TRUE(say("MULTI\nSET a 1\nSCAN 0\nEXEC\n").ends_with(aborted));
  EXPECT_TRUE(say("MULTI\n" +
                  [] {
                    std::string many;
                    for (uint32_t i = 0; i <= kMaxTxnParts; ++i) many += "GET a\n";
                    return many;
                  }() +
                  "EXEC\n")
                  .ends_with(aborted));
  EXPECT_EQ(say("EXEC\n"), "-ERR EXEC without MULTI|");
  EXPECT_EQ(say("MULTI\nMULTI\nDISCARD\nDISCARD\n"),
            "+OK|-ERR MULTI calls can not be nested|+OK|-ERR DISCARD without MULTI|");
  EXPECT_THAT(txns_.asked, IsEmpty());
  EXPECT_EQ(kv_.requests.size(), 0u);
}

TEST_F(RespSessionTest, ErrorsSayWhetherToTryAgain) {
  const std::pair<KvCode, const char*> cases[] = {
      {KvCode::busy, "-TRYAGAIN because|"},
      {KvCode::no_quorum, "-CLUSTERDOWN because (READONLY enables stale reads)|"},
      {KvCode::read_only, "-CLUSTERDOWN because|"},
      {KvCode::starting, "-LOADING because|"},
      {KvCode::no_space, "-OOM because|"},
      {KvCode::unknown_outcome, "-UNCERTAIN because|"},
      {KvCode::too_large, "-ERR because|"}};
  for (const auto& [code, error] : cases) {
    kv_.code = txns_.code = code;
    EXPECT_EQ(say("SET a 1\n"), error);
    EXPECT_EQ(say("INCR a\n"), error);
  }
  txns_.code = KvCode::not_implemented;
  EXPECT_EQ(say("MSET a 1 b 2\n"), "-ERR because|");
  EXPECT_EQ(say("INCR a\n"), "-ERR because|");
}

TEST_F(RespSessionTest, ALostValueDoesNotInviteARetryOfCommittedWrites) {
  txns_.results = {{KvCode::ok, 0, 12, 0, {}}, {KvCode::busy, 0, 0, 0, {}}};
  EXPECT_EQ(say("MULTI\nSET a 1\nGET b\nEXEC\n"),
            "+OK|+QUEUED|+QUEUED|*2|+OK|"
            "-UNCERTAIN transaction applied, but this value could not be returned|");
  EXPECT_TRUE(
      say("MULTI\nGET a\nGET b\nEXEC\n").ends_with("|-TRYAGAIN response buffers are full|"));
}

TEST_F(RespSessionTest, VersionThreeHasItsOwnWords) {
  kv_.code = KvCode::not_found;
  EXPECT_EQ(say("GET a\n"), "$-1|");
  EXPECT_TRUE(say("HELLO 3 SETNAME me\n").starts_with("%7|$6|server|$5|redis|"));
  EXPECT_EQ(say("GET a\nCLIENT GETNAME\n"), "_|$2|me|");
  EXPECT_TRUE(say("HELLO 4\n").starts_with("-NOPROTO"));
  EXPECT_TRUE(say("HELLO 3 AUTH a b\n").starts_with("-WRONGPASS"));
  EXPECT_EQ(say("RESET\nGET a\n"), "+RESET|$-1|");
}

TEST_F(RespSessionTest, KeysAreWalkedByNumbers) {
  const std::string first = say("SCAN 0 MATCH a* COUNT 5\n");
  const size_t end = first.find('|', 4);
  const std::string cursor = first.substr(end + 1, first.find('|', end + 1) - end - 1);
  EXPECT_EQ(first.substr(first.find(cursor) + cursor.size()), "|*2|$1|a|$2|a\xff|");
  EXPECT_EQ(kv_.starts.back(), "a");
  EXPECT_EQ(kv_.ends.back(), "b");
  say("SCAN " + cursor + " MATCH a*\n");
  EXPECT_EQ(kv_.starts.back(), std::string("a\xff\0", 3));
  EXPECT_TRUE(say("SCAN 12345\n").starts_with("-ERR unknown cursor"));
  EXPECT_EQ(say("SCAN 0 TYPE hash\n"), "*2|$1|0|*0|");
}

TEST_F(RespSessionTest, TheLastAnswerIsSentBeforeTheEnd) {
  kv_.hold = true;
  say("GET a\nQUIT\nGET b\n");
  EXPECT_FALSE(stream_.closed);
  kv_.held[0]();
  turn();
  EXPECT_EQ(stream_.sent, "$5\r\nbytes\r\n+OK\r\n");
  EXPECT_TRUE(stream_.closed);
  EXPECT_EQ(kv_.requests.size(), 1u);
}

TEST_F(RespSessionTest, WhoeverIsNoRedisClientGetsNoWord) {
  stream_.receive("POST / HTTP/1.1\r\nHost: a\r\n\r\nSET a 1\r\n");
  EXPECT_TRUE(stream_.aborted);
  EXPECT_EQ(kv_.requests.size(), 0u);
  session_.reset();
}

TEST_F(RespSessionTest, AClientMayEndItsSideBehindMoreThanFits) {
  std::string lines;
  for (int i = 0; i < 500; ++i) lines += "GET a\n";
  namespaces_.level = 2;
  stream_.receive(lines);
  EXPECT_TRUE(stream_.end());
  EXPECT_TRUE(host_.fake_loop().run_until([&] { return stream_.closed; }));
  EXPECT_EQ(stream_.answers("bytes"), 500u);
}

// This service reserves nothing for its results, so they are refused when they arrive.
TEST_F(RespSessionTest, AClientThatTakesNothingGetsNoMoreThanItsShare) {
  budget_.set_limit(16 * kMiB);
  context_.settings.strict_order = false;
  kv_.value = std::string(kMiB, 'v');
  stream_.takes_all = false;
  std::string lines;
  for (int i = 0; i < 120; ++i) lines += "GET a\n";
  stream_.receive(lines);
  turn();
  EXPECT_LE(budget_.used(), context_.settings.most_bytes + 8 * kMiB);
  EXPECT_TRUE(host_.fake_loop().run_until([&] {
    stream_.take();
    return stream_.answers("$1048576") + stream_.answers("-TRYAGAIN") == 120;
  }));
}

TEST_F(RespSessionTest, ACommandThatWaitsForALargeReplyStartsWhenThatIsSent) {
  budget_.set_limit(64 << 10);
  kv_.value = std::string(100'000, 'v');
  stream_.receive("GET a\nEVAL \"return 'second'\" 0\n");
  EXPECT_TRUE(host_.fake_loop().run_until([&] { return stream_.answers("second") == 1; }));
  EXPECT_EQ(stream_.answers("$100000"), 1u);
}

TEST_F(RespSessionTest, ALongPipelineOfLocalCommandsLetsOtherTasksRun) {
  std::string lines;
  for (int i = 0; i < 5000; ++i) lines += "PING\n";
  stream_.receive(lines);
  std::optional<size_t> answered_before;
  post(host_.loop(0), [&] { answered_before = stream_.answers("+PONG"); });
  EXPECT_TRUE(host_.fake_loop().run_until([&] { return stream_.answers("+PONG") == 5000; }));
  EXPECT_LT(answered_before.value_or(5000), 1000u);
}

TEST_F(RespSessionTest, AnAnswerThatWouldBeTooLargeIsNone) {
  namespaces_.level = 2;
  kv_.value = std::string(kMiB, 'v');
  std::string line = "MGET";
  for (int i = 0; i < 200; ++i) line += " k" + std::to_string(i);
  EXPECT_TRUE(say(line + "\n").starts_with("-ERR the response exceeds"));
  EXPECT_LT(kv_.requests.size(), 100u);
}

TEST_F(RespSessionTest, ACommandThatChangesTooManyKeysAtOnceIsNotTried) {
  std::string line = "MSET";
  for (uint32_t i = 0; i <= kMaxTxnParts; ++i) line += " k" + std::to_string(i) + " v";
  EXPECT_TRUE(say(line + "\n").starts_with("-ERR a multi-key write is limited"));
  EXPECT_THAT(txns_.asked, IsEmpty());
}

TEST_F(RespSessionTest, NobodyGoesOnForAClientThatHasGone) {
  namespaces_.level = 2;
  kv_.hold = true;
  std::string line = "EXISTS";
  for (int i = 0; i < 300; ++i) line += " k" + std::to_string(i);
  say(line + "\n");
  const size_t begun = kv_.requests.size();
  EXPECT_LT(begun, 300u);
  stream_.break_off();
  session_.reset();
  for (const auto& answer : std::exchange(kv_.held, {})) answer();
  turn();
  EXPECT_EQ(kv_.requests.size(), begun);
}

TEST_F(RespSessionTest, CompleteCommandsRunAfterTheClientHasGone) {
  std::string lines;
  for (int i = 0; i < 300; ++i) lines += "INCR a\n";
  stream_.receive(lines + "SELECT 1\nSET last 1\nSET incomplete");
  stream_.break_off();
  session_.reset();
  EXPECT_TRUE(host_.fake_loop().run_until([&] { return !kv_.keys.empty(); }));
  turn();
  size_t operations = 0;
  for (const std::string& each : txns_.asked) operations += std::ranges::count(each, ';');
  EXPECT_EQ(operations, 300u);
  EXPECT_THAT(kv_.keys, ElementsAre("__db1__/last"));
  EXPECT_EQ(server_.count(), 0u);
}

TEST_F(RespSessionTest, ConfigGetTakesALimitedNumberOfPatterns) {
  std::string line = "CONFIG GET";
  for (int i = 0; i < 1024; ++i) line += " sav?";
  EXPECT_EQ(say(line + "\n"), "*2|$4|save|$0||");
  EXPECT_EQ(say(line + " a\n"), "-ERR CONFIG GET takes at most 1024 patterns|");
}

}  // namespace
}  // namespace grey::resp
