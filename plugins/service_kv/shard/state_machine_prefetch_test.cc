#include <gmock/gmock.h>

#include "shard/apply_batch.h"
#include "shard/txn_steps.h"
#include "testing/state_machine_fixture.h"

namespace grey::kv {
namespace {

struct PrefetchTest : StateMachineTest {
  PrefetchTest() {
    for (int i = 0; i < 64; ++i) add(CommandType::put, std::to_string(i), "old");
    add(CommandType::put, "large", large);
    apply();
    storage.gets_block = storage.holds_gets = true;
    meanwhile = [this] {
      if (!storage.held_gets.empty()) rounds.push_back(storage.held_gets.size());
      for (const auto& get : std::exchange(storage.held_gets, {})) get();
    };
  }
  ~PrefetchTest() override { EXPECT_EQ(used_slots, 0); }

  bool acquire_read_slot() noexcept override {
    if (used_slots == slots) return false;
    ++used_slots;
    return true;
  }
  void release_read_slot(uint64_t /*bytes*/) noexcept override { --used_slots; }
  bool may_evaluate(uint64_t /*bytes*/) noexcept override { return ++evaluation_requests == 3; }
  void machine_rewrote(uint64_t bytes) noexcept override { rewritten_bytes += bytes; }

  void replace_keys(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      add(CommandType::put, std::to_string(i), "new", KvCondition::revision_is, revisions[i]);
    }
    EXPECT_THAT(apply(), ::testing::Each(KvCode::ok));
  }

  const std::string large = std::string(10'000, 'x');
  int slots = 100;
  int used_slots = 0;
  uint64_t rewritten_bytes = 0;
  int evaluation_requests = 0;
  std::vector<size_t> rounds;  // how many reads were in the engine together
};

TEST_F(PrefetchTest, ConditionalWritesShareTheirWaitForTheDisk) {
  replace_keys(64);
  EXPECT_THAT(rounds, ::testing::ElementsAre(32, 32));
}

TEST_F(PrefetchTest, UsesOnlyFreeSlots) {
  slots = 2;
  replace_keys(7);
  EXPECT_THAT(rounds, ::testing::ElementsAre(3, 3, 1));
}

TEST_F(PrefetchTest, ARefusedReadDoesNotMeanThatTheKeyIsMissing) {
  storage.holds_gets = false;
  storage.refused_reads = 5;
  replace_keys(8);
}

TEST_F(PrefetchTest, LaterWritesHideWhatWasPrefetched) {
  add(CommandType::erase, "0", "");
  add(CommandType::put, "fresh", "value");
  for (const char* key : {"1", "1", "fresh", "missing"}) add(CommandType::erase, key, "");
  EXPECT_THAT(apply(), ::testing::ElementsAre(KvCode::ok, KvCode::ok, KvCode::ok, KvCode::not_found,
                                              KvCode::ok, KvCode::not_found));
  EXPECT_THAT(rounds, ::testing::ElementsAre(4));
  add(CommandType::erase, "1", "");
  EXPECT_THAT(apply(), ::testing::ElementsAre(KvCode::not_found));
}

TEST_F(PrefetchTest, OnlyLargeValuesWaitForTheirLoopIteration) {
  add(CommandType::put, "huge", std::string(1 << 20, 'x'));
  apply();
  for (const auto& [key, requests] : {std::pair("large", 0), {"huge", 3}}) {
    Txn txn;
    txn.then = {{TxnVerb::append, view_of(key), view_of("x")}};
    txn.then[0].most = 2 << 20;
    commands.push_back(encode_txn(txn));
    EXPECT_THAT(apply(), ::testing::ElementsAre(KvCode::ok));
    EXPECT_EQ(evaluation_requests, requests);
  }
}

TEST_F(PrefetchTest, ARefusedRewriteReportsTheSizeOfItsValue) {
  Txn txn;
  txn.then = {{TxnVerb::append, view_of("large"), view_of("x")}};
  txn.then[0].most = 100;
  commands.push_back(encode_txn(txn));
  apply();
  EXPECT_EQ(value_of("large"), large);
  EXPECT_GT(rewritten_bytes, large.size() / 2);
}

TEST_F(PrefetchTest, ATransactionRereadsAValueThatWasKeptOnlyInPart) {
  add(CommandType::erase, "0", "");
  TxnPart part;
  part.shards = 1;
  Txn& txn = part.program;
  txn.compares = {{CompareKind::value_is, 0, view_of("1"), view_of("old")},
                  {CompareKind::value_is, 0, view_of("large"), view_of(large)}};
  txn.then = {{TxnVerb::put, view_of("2"), view_of("new")}};
  commands.push_back(encode_txn_part(part));
  apply();
  EXPECT_EQ(value_of("2"), "new");
  EXPECT_THAT(rounds, ::testing::ElementsAre(3, 1));
}

struct FetchCounter final : BatchOwner {
  void batch_fetched() override { ++fetches; }
  void batch_ended(Status /*status*/) override { ADD_FAILURE(); }
  void batch_cancelled() override { ADD_FAILURE(); }
  int fetches = 0;
};

TEST_F(PrefetchTest, LookupsShareAFetchedValueInsteadOfCopyingIt) {
  storage.holds_gets = false;
  EngineCalls calls(loop(), &storage, 1);
  FetchCounter owner;
  ApplyBatch batch(&calls, &owner);
  const std::string key = static_cast<char>(kDataPrefix) + std::string("large");
  Lookup first;
  Lookup second;
  batch.begin(0);
  ASSERT_EQ(batch.lookup(key, UINT64_MAX, &first).code, StatusCode::would_block);
  batch.fetch();
  ASSERT_TRUE(world.run_until([&] { return owner.fetches == 1; }));

  ASSERT_TRUE(batch.lookup(key, UINT64_MAX, &first).ok());
  ASSERT_TRUE(batch.lookup(key, UINT64_MAX, &second).ok());
  batch.end_entry();
  EXPECT_EQ(first.value.data(), second.value.data());
  EXPECT_TRUE(first.value.text().ends_with(large));
}

}  // namespace
}  // namespace grey::kv
