// The requests to a keyspace that cover many keys or leases.
#include <algorithm>
#include <deque>
#include <random>
#include <vector>

#include "testing/keyspace_fixture.h"

namespace grey::kv {
namespace {

struct LargeRequestTest : KeyspaceFixture {
  static std::string key_of(int number) { return "key" + std::to_string(100'000 + number); }

  void fill(int keys, const std::string& value = "", int64_t lease = 0) {
    for (int first = 0; first < keys; first += 1000) {
      std::deque<std::string> names;
      ops::List puts;
      for (int i = first; i < std::min(keys, first + 1000); ++i) {
        puts.push_back(ops::put(names.emplace_back(key_of(i)), value, lease));
      }
      ASSERT_EQ(run(ops::txn({}, puts)), KvCode::ok);
    }
  }
  uint64_t count(std::string_view key, std::string_view end, int64_t revision = 0) {
    must(ops::with(kKvCountOnly, ops::range(key, end, revision)));
    return last.results.at(0).count;
  }
  // Random puts and deletes. Each count must equal the length of the list, at any revision.
  void expect_counts_to_match_lists(uint32_t seed) {
    std::minstd_rand random(seed);
    const auto random_key = [&] { return key_of(static_cast<int>(random() % 40)); };
    std::vector<int64_t> revisions;
    for (int i = 0; i < 60; ++i) {
      const std::string key = random_key();
      const std::string end = random_key();
      const ops::List writes[] = {{ops::put(key, "v")},
                                  {ops::put(key, "w")},
                                  {ops::erase(key)},
                                  ops::txn({}, {ops::erase(key), ops::put(key, "again")})};
      ASSERT_EQ(run(writes[random() % 4]), KvCode::ok);
      revisions.push_back(last.status.revision);
      const int64_t revision = revisions[random() % revisions.size()];
      must(ops::range(std::min(key, end), ops::kNoEnd, revision));
      const size_t listed = last.items.size();
      ASSERT_EQ(count(std::min(key, end), ops::kNoEnd, revision), listed) << i;
    }
  }

  // As a new client.
  void submit(const KvVersionedOperation& operation, KeyspaceResponse* response) {
    const uint64_t deadline_ns = world.now_ns + 30'000'000'000;
    const KvVersionedRequest request{sizeof(request), 0, view_of("k"), &operation, 1, {},
                                     deadline_ns};
    sign_in("");
    query_interface<KvVersioned>(caller.get())->submit(entry().loop(), &request, response);
  }
};

TEST_F(LargeRequestTest, ACountMatchesTheListAtEveryRevision) {
  start();
  fill(30);
  expect_counts_to_match_lists(1);
}

TEST_F(LargeRequestTest, ACountAtAnOldRevisionFindsTheKeysDeletedSince) {
  start();
  fill(6000);
  const int64_t full = last.status.revision;
  must(ops::erase(key_of(500), key_of(5500)));
  must(ops::put(key_of(7000), "new"));
  EXPECT_EQ(count("", ops::kNoEnd, full), 6000U);
  EXPECT_EQ(count("", ops::kNoEnd), 1001U);
}

TEST_F(LargeRequestTest, CountsFromNearbyKeysAgreeWithTheRememberedOnes) {
  constexpr int kKeys = 10'000;
  start();
  fill(kKeys);
  for (const int first : {0, 1, 2, 128, 129, 130, 5000, 4999, 8191, 8192, 8193, 9999, 3}) {
    EXPECT_EQ(count(key_of(first), ops::kNoEnd), static_cast<uint64_t>(kKeys - first)) << first;
  }
}

TEST_F(LargeRequestTest, GetsAreServedWhileOtherReadsHoldEveryFetchSlot) {
  start();
  must(ops::put("key", "value"));
  ASSERT_EQ(put(2, "plain", "value").code, KvCode::ok);
  world.run_for(2000);

  FaultyStorage& storage = entry().storage;
  storage.gets_block = storage.holds_gets = true;
  const ops::List txn = ops::txn({}, {ops::range("key", "")});
  KvVersionedRequest request{};
  request.struct_size = sizeof(request);
  request.keyspace = view_of(keyspace);
  request.operations = txn.data();
  request.operation_count = static_cast<uint32_t>(txn.size());
  std::deque<KeyspaceResponse> slow_reads(40);
  std::vector<Ref<KvCaller>> clients;  // one each, because a client has its own window of reads
  for (KeyspaceResponse& response : slow_reads) {
    query_interface<KvVersioned>(caller.get())->submit(entry().loop(), &request, &response);
    clients.push_back(caller);
    sign_in("");
  }
  world.run_for(50);
  storage.holds_gets = false;
  const auto is_done = [](const KeyspaceResponse& response) { return response.code.has_value(); };

  // More gets than reserved slots, so that each must return its slot.
  for (int i = 0; i < 3; ++i) {
    must(ops::range("key", ""));
    EXPECT_EQ(last.items, Lines{"key=value"});
    EXPECT_EQ(get(2, "plain").value, "value");
  }
  EXPECT_LT(storage.held_gets.size(), slow_reads.size());
  EXPECT_TRUE(std::ranges::none_of(slow_reads, is_done));

  for (const auto& held_get : storage.held_gets) held_get();
  EXPECT_TRUE(world.run_until([&] { return std::ranges::all_of(slow_reads, is_done); }));
}

TEST_F(LargeRequestTest, ARangeInPartsEndsEarlyAndContinues) {
  start();
  fill(1000, std::string(3000, 'v'));
  std::string next;
  size_t items = 0;
  do {
    must(ops::with(kKvInParts, ops::range(next, ops::kNoEnd)));
    ASSERT_LT(last.items.size(), 600U);
    items += last.items.size();
    next = key_of(static_cast<int>(items));
  } while (last.results.at(0).more != 0);
  EXPECT_EQ(items, 1000U);
}

TEST_F(LargeRequestTest, AnEraseInPartsDeletesMoreThanOneEntryCan) {
  start();
  fill(11'000);
  EXPECT_EQ(run(ops::erase("key", "kez")), KvCode::too_large);
  EXPECT_EQ(run(ops::with(kKvInParts | kKvWithItems, ops::erase("key", "kez"))), KvCode::too_large);
  must(ops::with(kKvInParts, ops::erase(key_of(1), ops::kNoEnd)));
  EXPECT_EQ(last.results.at(0).count, 10'999U);
  EXPECT_EQ(all_items(), Lines{key_of(0) + "="});
  EXPECT_EQ(count("", ops::kNoEnd), 1U);
}

// Many clients delete the same 3 MB, which takes five attempts until one of them has succeeded.
struct EraseBurstTest : LargeRequestTest {
  void SetUp() override {
    LargeRequestTest::SetUp();
    start();
    fill(1000, std::string(3000, 'v'));
    must(ops::put("single", std::string(2 * kFirstAllowanceBytes, 'v')));
    entries_before = decree.groups[1].committed.size();
    for (KeyspaceResponse& response : burst) submit(erase_all, &response);
  }

  size_t finished() const {
    return std::ranges::count_if(burst, [](const auto& each) { return each.code.has_value(); });
  }
  bool finish_burst() {
    return world.run_until([this] { return finished() == burst.size(); });
  }

  const KvVersionedOperation erase_all = ops::with(kKvWithItems, ops::erase("key", "kez"));
  std::deque<KeyspaceResponse> burst = std::deque<KeyspaceResponse>(200);
  size_t entries_before = 0;
};

TEST_F(EraseBurstTest, TheOldestFinishesBeforeTheOthersRepeatTheirAttempts) {
  ASSERT_TRUE(finish_burst());
  for (const KeyspaceResponse& response : burst) EXPECT_EQ(response.code, KvCode::ok);
  EXPECT_EQ(burst.front().items.size(), 1000U);
  EXPECT_LT(decree.groups[1].committed.size() - entries_before, 3 * burst.size());
}

TEST_F(EraseBurstTest, ARepeatedWriteOfOneKeyDoesNotWaitForTheBurst) {
  KeyspaceResponse single;
  submit(ops::with(kKvWithItems, ops::erase("single")), &single);
  ASSERT_TRUE(world.run_until([&single] { return single.code.has_value(); }));
  EXPECT_EQ(single.code, KvCode::ok);
  EXPECT_LT(finished(), burst.size() / 2);
  EXPECT_TRUE(finish_burst());
}

TEST_F(LargeRequestTest, TheOldestOfManyLargeRevocationsDoesNotWaitForAllRepeats) {
  start();
  must(ops::verb(ops::Verb::grant, 600'000, 7));
  fill(9000, "", 7);  // too many for the second attempt
  const size_t entries_before = decree.groups[1].committed.size();
  std::deque<KeyspaceResponse> burst(400);
  for (KeyspaceResponse& response : burst) submit(ops::verb(ops::Verb::revoke, 0, 7), &response);
  ASSERT_TRUE(world.run_until([&burst] { return burst.front().code.has_value(); }));
  // All first attempts may precede it, but only a few of the second ones.
  EXPECT_LT(decree.groups[1].committed.size() - entries_before, burst.size() * 7 / 4);
  for (const KeyspaceResponse& response : burst) {
    ASSERT_TRUE(world.run_until([&response] { return response.code.has_value(); }));
    EXPECT_EQ(response.code, &response == &burst.front() ? KvCode::ok : kNoKeyspaceLease);
  }
}

TEST_F(LargeRequestTest, ALeaseListsMoreKeysThanOneEntryCan) {
  start();
  must(ops::verb(ops::Verb::grant, 600'000, 7));
  fill(11'000, "", 7);
  must(ops::with(kKvWithItems, ops::verb(ops::Verb::inspect_lease, 0, 7)));
  EXPECT_EQ(last.items.size(), 11'000U);
  EXPECT_EQ(last.results.at(0).ttl_ms, 600'000U);
}

TEST_F(LargeRequestTest, ManyWatchesOfALargeRevisionAreServedInSeveralPasses) {
  start();
  fill(4000);
  std::deque<KeyspaceWatcher> watchers(150);
  for (KeyspaceWatcher& watcher : watchers) watch(&watcher, "key", "kez");
  const auto served = [&watchers] {
    return std::ranges::count(watchers, 4000U, [](const auto& each) { return each.lines.size(); });
  };
  KeyspaceResponse erased;
  const KvVersionedOperation erase = ops::erase("key", "kez");
  const KvVersionedRequest request{sizeof(request), 0, view_of("k"), &erase, 1, {}, 0};
  query_interface<KvVersioned>(caller.get())->submit(entry().loop(), &request, &erased);
  ASSERT_TRUE(world.run_until([&] { return served() != 0; }));
  EXPECT_LT(served(), 150);
  EXPECT_TRUE(world.run_until([&] { return served() == 150 && erased.code; }));
}

TEST_F(LargeRequestTest, AListCanContinueAfterTheLongestKey) {
  start();
  std::string key(33 << 10, 'k');
  while (run(ops::range(key)) == KvCode::too_large) key.pop_back();
  must(ops::put(key, ""));
  must(ops::range(key + '\0', ops::kNoEnd));
  EXPECT_EQ(count("", ops::kNoEnd), 1U) << "the key index leaves it out";
}

ops::List renewals_of(std::initializer_list<int64_t> leases) {
  ops::List all;
  for (const int64_t lease : leases) all.push_back(ops::verb(ops::Verb::keep_alive, 0, lease));
  all.front().then_count = static_cast<uint32_t>(all.size() - 1);
  return all;
}

TEST_F(LargeRequestTest, OneRequestRenewsSeveralLeases) {
  start();
  for (const int64_t lease : {1, 2, 3}) {
    must(ops::verb(ops::Verb::grant, 5000, lease));
    must(ops::put(std::to_string(lease), "", lease));
  }
  world.run_for(4000);
  ASSERT_EQ(run(renewals_of({3, 9, 1, 3})), KvCode::ok);
  std::vector<uint64_t> ttls;
  ttls.reserve(last.results.size());
  for (const KvVersionedResult& result : last.results) ttls.push_back(result.ttl_ms);
  EXPECT_EQ(ttls, (std::vector<uint64_t>{5000, 0, 5000, 5000}));
  world.run_for(4000);
  EXPECT_EQ(all_items(), (Lines{"1=", "3="}));
}

// A replica of release 0.3.0 would stop at these commands.
TEST_F(LargeRequestTest, BelowLevel5NothingIsCombinedOrDivided) {
  start(kKeyspaceLevel);
  fill(11'000);
  EXPECT_EQ(run(renewals_of({1, 2})), KvCode::not_implemented);
  EXPECT_EQ(run(ops::with(kKvInParts, ops::erase("key", "kez"))), KvCode::too_large);
  EXPECT_EQ(count("", ops::kNoEnd), 11'000U);
}

TEST_F(LargeRequestTest, AKeyspaceCanHaveAllLeasesOfTheCluster) {
  settings["max_leases"] = "16";
  shards = 8;
  start();
  for (int64_t lease = 1; lease <= 16; ++lease) must(ops::verb(ops::Verb::grant, 600'000, lease));
  EXPECT_EQ(run(ops::verb(ops::Verb::grant, 600'000, 17)), KvCode::busy);
  keyspace = "other";
  EXPECT_EQ(run(ops::verb(ops::Verb::grant, 600'000, 1)), KvCode::busy);
  keyspace = "k";
  must(ops::verb(ops::Verb::revoke, 0, 1));
  world.run_for(2000);
  keyspace = "other";
  must(ops::verb(ops::Verb::grant, 600'000, 1));
}

}  // namespace
}  // namespace grey::kv
