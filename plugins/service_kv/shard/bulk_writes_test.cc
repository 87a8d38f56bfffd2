// What the pages of a prefix delete and of an import read from the engine.
#include <string>
#include <vector>

#include "shard/txn.h"
#include "testing/shard_log_fixture.h"

namespace grey::kv {
namespace {

struct BulkWritesTest : ShardLogTest {
  BulkWritesTest() {
    for (int number = 100; number < 140; ++number) keys.push_back("k" + std::to_string(number));
  }

  // Returns the code of each erase.
  std::vector<KvCode> erase_every(size_t step) {
    Txn txn;
    for (size_t i = 0; i < keys.size(); i += step) txn.then.push_back(erase_of(keys[i]));
    const Buffer command = encode_txn(txn);
    TestProposal proposal;
    EXPECT_TRUE(apply_entries({{++index, term, now_ms, command.ref(), &proposal}}).ok());
    TxnResult result;
    EXPECT_TRUE(decode_txn_result(proposal.value.view(), &result));
    std::vector<KvCode> codes;
    codes.reserve(result.outcomes.size());
    for (const TxnOutcome& outcome : result.outcomes) codes.push_back(outcome.code);
    return codes;
  }
  size_t stored_keys() { return records(std::string(1, kDataPrefix)).size(); }
  size_t timers() { return records(timer_bound(0).substr(0, 2)).size(); }

  std::vector<std::string> keys;
};

TEST_F(BulkWritesTest, OneScanReadsAPageOfErases) {
  pass(0);
  for (const std::string& key : keys) write(key, "v", 5000);
  remove(keys[7]);
  const int gets = storage.gets;
  std::vector<KvCode> expected(keys.size(), KvCode::ok);
  expected[7] = KvCode::not_found;
  EXPECT_EQ(erase_every(1), expected);
  EXPECT_EQ(storage.gets, gets);
  EXPECT_EQ(stored_keys() + timers(), 0U);
}

TEST_F(BulkWritesTest, GetsReadWhatTheScanDoesNotReach) {
  for (const std::string& key : keys) write(key, std::string(key == keys[3] ? 5000 : 1, 'v'));
  EXPECT_EQ(erase_every(3), std::vector<KvCode>(14, KvCode::ok));
  EXPECT_EQ(stored_keys(), 26U);
}

TEST_F(BulkWritesTest, GetsTakeOverFromARefusedScan) {
  for (const std::string& key : keys) write(key, "v");
  storage.refused_reads = 1;
  EXPECT_EQ(erase_every(1), std::vector<KvCode>(keys.size(), KvCode::ok));
  EXPECT_EQ(stored_keys(), 0U);
}

TEST_F(BulkWritesTest, OnlyTheEntryDecidesWhetherAPutReadsItsKey) {
  pass(0);
  for (const bool blindly : {false, true}) {
    write("k", "old", 5000);
    const int gets = storage.gets;
    propose(encode_txn(
        {.compares = {}, .then = {put_of("k", "new")}, .otherwise = {}, .puts_blindly = blindly}));
    EXPECT_EQ(storage.gets == gets, blindly);
    EXPECT_EQ(timers(), blindly ? 1U : 0U);
    EXPECT_EQ(value_of("k"), "new");
  }
}

}  // namespace
}  // namespace grey::kv
