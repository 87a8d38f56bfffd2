#include "shard/txn.h"

#include "testing/state_machine_fixture.h"

namespace grey::kv {
namespace {

struct TxnTest : StateMachineTest {
  // Applies one transaction by itself.
  TxnResult run(const Txn& txn) {
    const Buffer command = encode_txn(txn);
    TestProposal proposal;
    const CommittedEntry entry{++index, 1, now_ms, command.ref(), &proposal};
    Result later;
    last = machine->apply(&entry, 1, &later);
    if (last.code == StatusCode::would_block) {
      EXPECT_TRUE(world.run_until([&] { return later.calls != 0; }));
      last = later.status;
    }
    kept.push_back(std::move(proposal.value));
    TxnResult result;
    EXPECT_EQ(decode_txn_result(kept.back().view(), &result), last.ok());
    return result;
  }
  static TxnOperation put(std::string_view key, std::string_view value) {
    return {TxnVerb::put, view_of(key), view_of(value)};
  }
  static TxnOperation get(std::string_view key) { return {TxnVerb::get, view_of(key)}; }
  static TxnOperation erase(std::string_view key) { return {TxnVerb::erase, view_of(key)}; }
  std::vector<Buffer> kept;  // what results point into
};

TEST(TxnOutcomes, TheirEncodedSizeIsExact) {
  const std::vector<TxnOutcome> outcomes = {{KvCode::ok, 7, view_of("value"), 9},
                                            {KvCode::not_found}};
  std::vector<uint8_t> bytes(1024);
  WireMemory memory(bytes.data());
  WireWriter writer(&memory);
  write_outcomes(outcomes, &writer);
  EXPECT_EQ(memory.at(), bytes.data() + encoded_size(outcomes));
}

TEST_F(TxnTest, ComparesChooseTheBranchAndAllOfItIsDone) {
  run({{}, {put("a", "1"), put("b", "2")}, {}});
  const Txn swap{{{CompareKind::revision_is, 1, view_of("a")},
                  {CompareKind::value_is, 0, view_of("b"), view_of("2")},
                  {CompareKind::missing, 0, view_of("c")}},
                 {put("a", "2"), put("b", "1"), put("c", "new")},
                 {get("a"), get("z")}};
  EXPECT_TRUE(run(swap).succeeded);
  EXPECT_EQ(value_of("a") + value_of("b") + value_of("c"), "21new");
  const TxnResult again = run(swap);
  EXPECT_FALSE(again.succeeded);
  ASSERT_EQ(again.outcomes.size(), 2u);
  EXPECT_EQ(text_of(again.outcomes[0].value), "2");
  EXPECT_EQ(again.outcomes[0].revision, 2u);
  EXPECT_EQ(again.outcomes[1].code, KvCode::not_found);
}

TEST_F(TxnTest, OperationsSeeThoseBeforeThemAndAKeyIsWrittenOnce) {
  const TxnResult result =
      run({{}, {erase("a"), put("a", "1"), get("a"), erase("a"), get("a"), put("a", "2")}, {}});
  std::vector<KvCode> codes;
  for (const TxnOutcome& outcome : result.outcomes) codes.push_back(outcome.code);
  using enum KvCode;
  EXPECT_EQ(codes, (std::vector<KvCode>{not_found, ok, ok, ok, not_found, ok}));
  EXPECT_EQ(text_of(result.outcomes[2].value), "1");
  EXPECT_EQ(value_of("a"), "2");
  EXPECT_EQ(storage.writes, 1);
}

TxnOperation addition(std::string_view key, const int64_t& by, uint32_t flags = kKeepTtl) {
  return {TxnVerb::add, view_of(key), {reinterpret_cast<const uint8_t*>(&by), 8}, 0, flags};
}

TEST_F(TxnTest, NumbersAreAddedTo) {
  const int64_t one = 1, most = INT64_MAX, least = INT64_MIN;
  const auto sum = [&](const TxnOperation& operation) {
    const TxnOutcome outcome = run({{}, {operation}, {}}).outcomes.at(0);
    return outcome.code == KvCode::ok ? string_of(outcome.value)
                                      : "code " + std::to_string(static_cast<int>(outcome.code));
  };
  EXPECT_EQ(sum(addition("n", one)), "1");
  EXPECT_EQ(sum(addition("n", most)), "code 4") << "it has no room in 64 bits";
  EXPECT_EQ(value_of("n"), "1");
  EXPECT_EQ(sum(addition("n", least)), "-9223372036854775807");
  const TxnResult twice = run({{}, {addition("m", one), addition("m", one), get("m")}, {}});
  EXPECT_EQ(text_of(twice.outcomes[0].value), "1");
  EXPECT_EQ(text_of(twice.outcomes[1].value), "2");
  EXPECT_EQ(text_of(twice.outcomes[2].value), "2");
  for (const char* text : {"", "a", "1a", " 1", "+1", "01", "-0", "1.5", "9223372036854775808",
                           "100000000000000000000000000000"}) {
    run({{}, {put("t", text)}, {}});
    EXPECT_EQ(sum(addition("t", one)), "code 1") << text;
    EXPECT_EQ(value_of("t"), text);
  }
}

TEST_F(TxnTest, ValuesGrowUpToTheSizeThatTheOperationNames) {
  const auto append = [](std::string_view key, std::string_view value, uint64_t most) {
    return TxnOperation{TxnVerb::append, view_of(key), view_of(value), 0, kKeepTtl, most};
  };
  for (const bool blocks : {false, true}) {
    storage.gets_block = blocks;
    const std::string key = blocks ? "b" : "a";
    EXPECT_EQ(text_of(run({{}, {append(key, "12345", 8)}, {}}).outcomes[0].value), "5");
    EXPECT_EQ(text_of(run({{}, {append(key, "678", 8)}, {}}).outcomes[0].value), "8");
    EXPECT_EQ(run({{}, {append(key, "9", 8)}, {}}).outcomes[0].code, KvCode::too_large);
    EXPECT_EQ(run({{}, {append(key, "", 7)}, {}}).outcomes[0].code, KvCode::too_large);
    EXPECT_EQ(value_of(key), "12345678");
  }
}

TEST_F(TxnTest, AnOperationIsDoneOnlyIfItsFlagsHold) {
  const auto code = [&](TxnOperation operation) {
    return run({{}, {operation}, {}}).outcomes.at(0).code;
  };
  const auto flagged = [](TxnOperation operation, uint32_t flags) {
    operation.flags = flags;
    return operation;
  };
  const auto touch = [](uint64_t ttl_ms, uint32_t flags = 0) {
    return TxnOperation{TxnVerb::touch, view_of("k"), {nullptr, 0}, ttl_ms, flags, 100};
  };
  using enum KvCode;
  EXPECT_EQ(code(touch(100)), not_found);
  EXPECT_EQ(code(flagged(put("k", "1"), kOnlyIfPresent)), condition_failed);
  EXPECT_EQ(code(flagged(put("k", "1"), kOnlyIfMissing)), ok);
  EXPECT_EQ(code(flagged(put("k", "2"), kOnlyIfMissing)), condition_failed);
  EXPECT_EQ(value_of("k"), "1");
  const uint64_t revision = run({{}, {get("k")}, {}}).outcomes[0].revision;
  EXPECT_EQ(code(touch(100, kOnlyIfExpiring)), condition_failed);
  EXPECT_EQ(code(touch(100, kOnlyIfLater)), condition_failed) << "it lasts for ever";
  EXPECT_EQ(code(touch(5'000, kOnlyIfLasting)), ok);
  EXPECT_EQ(code(touch(4'000, kOnlyIfLasting)), condition_failed);
  EXPECT_EQ(code(touch(4'000, kOnlyIfLater)), condition_failed);
  EXPECT_EQ(code(touch(4'000, kOnlyIfSooner)), ok);
  EXPECT_EQ(code(touch(0, kOnlyIfSooner)), condition_failed);
  EXPECT_EQ(code(touch(500, kAddTtl)), ok);
  EXPECT_EQ(run({{}, {get("k")}, {}}).outcomes[0].ttl_ms, 4'500u);
  EXPECT_EQ(code(touch(4'000)), ok);
  EXPECT_EQ(code(flagged(put("k", "3"), kKeepTtl)), ok);
  TxnOutcome now = run({{}, {get("k")}, {}}).outcomes[0];
  EXPECT_EQ(now.ttl_ms, 4'000u);
  EXPECT_EQ(code(touch(0)), ok);
  now = run({{}, {get("k")}, {}}).outcomes[0];
  EXPECT_EQ(now.ttl_ms, 0u);
  EXPECT_GT(now.revision, revision);
  EXPECT_EQ(code(touch(9'000)), ok);
  EXPECT_EQ(run({{}, {get("k")}, {}}).outcomes[0].revision, now.revision)
      << "the value is the same";
  EXPECT_EQ(code(put("k", "4")), ok);
  EXPECT_EQ(run({{}, {get("k")}, {}}).outcomes[0].ttl_ms, 0u);
}

// A hundred small entries of one batch would hold a large value each.
TEST_F(TxnTest, LargeValuesAreRewrittenInSeveralBatches) {
  run({{}, {put("k", std::string(4 << 20, 'v'))}, {}});
  const Buffer touch =
      encode_txn({{}, {{TxnVerb::touch, view_of("k"), {nullptr, 0}, 5'000, 0, 8 << 20}}, {}});
  std::vector<CommittedEntry> entries;
  for (int i = 0; i < 20; ++i) entries.push_back({++index, 1, now_ms, touch.ref(), nullptr});
  Result later;
  const Status status = machine->apply(entries.data(), 20, &later);
  if (status.code == StatusCode::would_block) {
    EXPECT_TRUE(world.run_until([&] { return later.calls != 0; }));
  }
  EXPECT_EQ(machine->applied().index, index);
  EXPECT_EQ(storage.submitted_writes, 10) << "beside the loop";
  EXPECT_EQ(value_of("k").size(), 4u << 20);
}

// The entry is begun again when the engine has answered; nothing of it may be done twice.
TEST_F(TxnTest, WaitsForAnEngineThatHasToRead) {
  run({{}, {put("a", std::string(100, 'x')), put("b", "2")}, {}});
  storage.gets_block = true;
  const TxnResult result =
      run({{{CompareKind::exists, 0, view_of("b")}}, {get("a"), put("b", "3")}, {}});
  EXPECT_TRUE(result.succeeded);
  EXPECT_EQ(result.outcomes.at(0).value.size, 100u);
  EXPECT_EQ(value_of("b"), "3");
}

// More than the engine is asked for at a time, and it is busy now and then.
TEST_F(TxnTest, AsksTheEngineForAllItsKeys) {
  Txn fill, check;
  std::vector<std::string> keys;
  for (int i = 0; i < 100; ++i) keys.push_back("key " + std::to_string(i));
  for (const std::string& key : keys) {
    fill.then.push_back(put(key, key));
    check.compares.push_back({CompareKind::value_is, 0, view_of(key), view_of(key)});
  }
  check.then.push_back(put("done", "yes"));
  run(fill);
  storage.gets_block = true;
  EXPECT_TRUE(run(check).succeeded);
  EXPECT_EQ(value_of("done"), "yes");
}

TEST_F(TxnTest, AValueIsComparedWhole) {
  run({{}, {put("a", "value")}, {}});
  const std::pair<const char*, bool> cases[] = {
      {"value", true}, {"valu", false}, {"values", false}, {"", false}};
  for (const auto& [value, same] : cases) {
    const Txn txn{{{CompareKind::value_is, 0, view_of("a"), view_of(value)}}, {get("a")}, {}};
    EXPECT_EQ(run(txn).succeeded, same) << value;
  }
}

// One key asked for a thousand times must not fill the memory, nor many large ones.
TEST_F(TxnTest, TheAnswerIsBounded) {
  const std::string large(6 << 20, 'x');
  run({{}, {put("a", large), put("b", large), put("c", large)}, {}});
  for (const bool blocks : {false, true}) {
    storage.gets_block = blocks;
    for (const Txn& txn : {Txn{{}, {get("a"), get("b"), get("c")}, {}},
                           Txn{{}, {get("a"), get("a"), get("a")}, {}}}) {
      const TxnResult result = run(txn);
      int given = 0;
      for (const TxnOutcome& outcome : result.outcomes) {
        given += outcome.code == KvCode::ok && outcome.value.size == large.size() ? 1 : 0;
        EXPECT_TRUE(outcome.code == KvCode::ok || outcome.code == KvCode::too_large);
      }
      EXPECT_EQ(given, 2);
    }
  }
}

TEST_F(TxnTest, WhatANewerNodeWroteStopsTheReplica) {
  Txn txn{{}, {put("a", "1")}, {}};
  const Buffer good = encode_txn(txn);
  const std::string bytes = string_of(good.view());
  for (const size_t changed : {size_t{1}, size_t{2}, size_t{16}, size_t{17}}) {
    std::string newer = bytes;
    newer[changed] = static_cast<char>(0x89);
    EXPECT_EQ(decode_txn(view_of(newer), &txn).code, StatusCode::incompatible) << changed;
  }
  for (size_t size = 4; size < bytes.size(); ++size) {
    EXPECT_EQ(decode_txn(view_of(bytes.substr(0, size)), &txn).code, StatusCode::corruption)
        << size;
  }
}

TEST_F(TxnTest, ABatchReadsTheHeaderOfALargeValueOnceAndSeesItsOwnWrites) {
  run({{}, {put("large", std::string(1 << 20, 'v'))}, {}});
  const TxnCompare exists{CompareKind::exists, 0, view_of("large")};
  const Buffer check = encode_txn({{exists}, {put("seen", "yes")}, {put("seen", "no")}});
  const Buffer remove = encode_txn({{exists}, {erase("large"), put("removed", "yes")}, {}});
  std::vector<CommittedEntry> entries;
  for (int i = 0; i < 100; ++i) {
    entries.push_back({++index, 1, now_ms, (i == 98 ? remove : check).ref(), nullptr});
  }
  storage.gets = 0;
  Result later;
  ASSERT_TRUE(machine->apply(entries.data(), 100, &later).ok());
  EXPECT_LT(storage.gets, 10);
  EXPECT_EQ(value_of("removed") + value_of("seen"), "yesno");
}

TEST_F(TxnTest, AnEntryReadsFewLargeValuesOnTheLoop) {
  const std::string value(4 << 20, 'v');
  Txn check;
  for (const std::string_view key : {"a", "b", "c", "d", "e", "f"}) {
    run({{}, {put(key, value)}, {}});
    check.compares.push_back({CompareKind::exists, 0, view_of(key)});
  }
  storage.gets = 0;
  EXPECT_TRUE(run(check).succeeded);
  EXPECT_EQ(storage.gets, 1);
}

}  // namespace
}  // namespace grey::kv
