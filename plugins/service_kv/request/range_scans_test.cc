// Refills, counts and their admission, through whole nodes.
#include "request/range_scans.h"

#include <deque>

#include "grey/common/memory_budget.h"
#include "grey/kv_folders.h"
#include "layout/placement.h"
#include "layout/slots.h"
#include "request/scan_page.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct CountStep final : KvCountDone {
  void counted(const KvCount* count) noexcept override {
    code = count->code;
    keys = count->keys;
    last = string_of(count->last);
  }
  std::optional<KvCode> code;
  uint64_t keys = 0;
  std::string last;
};

struct GoneClient final : KvDemand {
  uint32_t is_wanted() noexcept override { return 0; }
};

// Each shard has one replica, so half of the scans are forwarded.
struct RangeScansTest : ServiceTest {
  void start(uint32_t level = kShardCountLevel) {
    prepare = [level](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = level;
    };
    make(2, 1, "1");
    for (uint32_t group = 1; group < 9; ++group) decree.lead(group, (group - 1) % 2 + 1);
    world.run_for(50);
    KvCredentials credentials{};
    credentials.struct_size = sizeof(credentials);
    const auto caller = Ref<KvCaller>::adopt(
        query_interface<KvAccess>(servers[0]->kv.get())->sign_in(servers[0]->loop(), &credentials));
    ranges = query_interface<KvRanges>(caller.get());
  }
  void TearDown() override {
    ranges = {};
    ServiceTest::TearDown();
  }

  void fill(const std::string& prefix, int count, size_t padding = 0) {
    for (int i = 0; i < count; ++i) {
      keys.push_back(prefix + std::to_string(10'000 + i) + std::string(padding, 'x'));
      ASSERT_EQ(put(1, keys.back(), "v").code, KvCode::ok);
    }
    std::ranges::sort(keys);
    take_scanned_bytes();
  }
  uint64_t take_scanned_bytes() {
    return std::exchange(servers[0]->storage.scanned_bytes, 0) +
           std::exchange(servers[1]->storage.scanned_bytes, 0);
  }
  static KvRangeRequest page_of(uint32_t limit, bool reverse = false) {
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.limit = limit;
    request.reverse = reverse ? 1 : 0;
    request.max_bytes = 1 << 20;
    return request;
  }
  RangeAnswer* begin_listing(const KvRangeRequest& request, KvDemand* demand = nullptr) {
    ranges->list(&request, demand, &pages.emplace_back());
    return &pages.back();
  }
  const RangeAnswer& await(const RangeAnswer* page) {
    EXPECT_TRUE(world.run_until([page] { return page->calls != 0; }));
    return *page;
  }
  const RangeAnswer& list_level(uint32_t limit, bool reverse = false) {
    KvRangeRequest request = page_of(2, reverse);
    request.deadline_ns = world.now_ns + 1'000'000'000;
    const KvFolderLevel level{view_of("/"), 0, limit};
    query_interface<KvFolders>(ranges.get())
        ->list(&request, &level, nullptr, &pages.emplace_back());
    return await(&pages.back());
  }
  CountStep count(const KvRangeRequest& request) {
    CountStep step;
    ranges->count(&request, nullptr, &step);
    EXPECT_TRUE(world.run_until([&] { return step.code.has_value(); }));
    return step;
  }

  // Each step must end at the key that its running total implies.
  void expect_exact_steps(bool reverse) {
    std::string bound;
    for (uint64_t total = 0;;) {
      KvRangeRequest request = page_of(0, reverse);
      (reverse ? request.end : request.start) = view_of(bound);
      const CountStep step = count(request);
      ASSERT_GT(step.keys, 0U);
      total += step.keys;
      if (step.last.empty()) {
        EXPECT_EQ(total, keys.size());
        break;
      }
      ASSERT_LE(total, keys.size());
      ASSERT_TRUE(step.last == keys[reverse ? keys.size() - total : total - 1]) << total;
      bound = reverse ? step.last : step.last + '\0';
    }
    EXPECT_FALSE(bound.empty()) << "it takes several steps";
  }
  void expect_exact_counts() {
    for (const char* prefix : {"a", "b{1}", "b{2}", "c", "d{3}", "e"}) fill(prefix, 100, 8000);
    expect_exact_steps(false);
    expect_exact_steps(true);
  }

  Ref<KvRanges> ranges;
  std::vector<std::string> keys;
  std::deque<RangeAnswer> pages;
};

TEST_F(RangeScansTest, APageReadsLittleMoreThanItReturns) {
  start();
  fill("k", 1000);
  EXPECT_EQ(await(begin_listing(page_of(1000))).keys, keys);
  const uint64_t bytes_per_key = take_scanned_bytes() / 1000;
  EXPECT_EQ(await(begin_listing(page_of(100))).keys, std::vector(keys.begin(), keys.begin() + 100));
  EXPECT_LE(take_scanned_bytes(), 250 * bytes_per_key);
}

TEST_F(RangeScansTest, RefillsCompleteAPageOfHashTags) {
  start();
  for (const char* prefix : {"a{1}", "b{2}", "c", "d{3}"}) fill(prefix, 40);
  EXPECT_EQ(await(begin_listing(page_of(100))).keys, std::vector(keys.begin(), keys.begin() + 100));
  EXPECT_EQ(await(begin_listing(page_of(100, true))).keys,
            std::vector(keys.rbegin(), keys.rbegin() + 100));
  EXPECT_FALSE(await(begin_listing(page_of(160))).more);
}

TEST_F(RangeScansTest, ARefillShowsOneStateOfItsShard) {
  start();
  fill("{t}", 50);
  const uint32_t late = (shard_of(view_of("t"), 8) + 1) % 8;
  decree.lead(group_of_shard(late), 0);
  const RangeAnswer* page = begin_listing(page_of(100));
  world.run_for(50);
  ASSERT_EQ(page->calls, 0);
  fill("{t}0", 1);
  fill("{t}z", 1);
  decree.lead(group_of_shard(late), late % 2 + 1);
  EXPECT_EQ(await(page).keys, keys);
}

TEST_F(RangeScansTest, FoldersFillAPageHoweverTheyAreSpread) {
  start(kFolderScanLevel);
  std::vector<std::string> names;
  for (int i = 0; i < 40; ++i) {
    fill(names.emplace_back("all" + std::to_string(i) + "/"), 12);
    fill(names.emplace_back("one{t}" + std::to_string(i) + "/"), 2);
    put(1, names.emplace_back("all" + std::to_string(i)), std::string(i == 7 ? 300'000 : 1, 'v'));
  }
  std::ranges::sort(names);
  for (const bool reverse : {false, true}) {
    for (const uint32_t limit : {1U, 7U, 100U, 120U}) {
      EXPECT_EQ(list_level(limit, reverse).keys, std::vector(names.begin(), names.begin() + limit));
      EXPECT_TRUE(pages.back().more || limit == names.size());
    }
    EXPECT_FALSE(list_level(121, reverse).more);
    EXPECT_EQ(pages.back().value_bytes, 300'039U);
    std::ranges::reverse(names);
  }
}

TEST_F(RangeScansTest, FoldersAreListedAsKeysBeforeTheUpgradeIsFinalized) {
  start(kFolderScanLevel - 1);
  fill("a/", 5);
  EXPECT_EQ(list_level(100).keys, std::vector(keys.begin(), keys.begin() + 2));
  EXPECT_TRUE(pages.back().more);
}

TEST_F(RangeScansTest, FoldersAreListedAsKeysWhileTheClientGetsNoMemory) {
  start(kFolderScanLevel);
  fill("a/", 5, 1000);
  const auto account = Ref<MemoryAccount>::adopt(
      query_interface<ClientMemory>(servers[0]->kv.get())->open_account(servers[0]->loop()));
  charge_caller_to(ranges.get(), account.get());
  const ConnectionLoad blocked{.is_blocked = 1};
  account->report(&blocked);
  const uint64_t resume_ns = world.now_ns + 200'000'000;
  world.at(resume_ns, [&account] {
    const ConnectionLoad idle;
    account->report(&idle);
  });
  EXPECT_EQ(list_level(100).keys, std::vector(keys.begin(), keys.begin() + 2));
  EXPECT_TRUE(pages.back().more);
  EXPECT_GE(world.now_ns, resume_ns) << "the page waits for its memory";
  world.run_for(1000);
  EXPECT_EQ(list_level(100).keys, std::vector<std::string>{"a/"});
}

TEST_F(RangeScansTest, FoldersNeedEveryShard) {
  start(kFolderScanLevel);
  fill("a/", 20);
  decree.lead(group_of_shard(2), 0);
  EXPECT_EQ(list_level(100).code, KvCode::no_quorum);
}

TEST_F(RangeScansTest, AllShardsCountUpToTheSameKey) {
  start();
  expect_exact_counts();
}

TEST_F(RangeScansTest, CountsWorkBeforeTheUpgradeIsFinalized) {
  start(kShardCountLevel - 1);
  expect_exact_counts();
}

TEST_F(RangeScansTest, ACountFailsWithOneOfItsShards) {
  start();
  fill("k", 20);
  decree.lead(group_of_shard(2), 0);
  KvRangeRequest request = page_of(0);
  request.deadline_ns = world.now_ns + 500'000'000;
  EXPECT_EQ(count(request).code, KvCode::no_quorum);
}

TEST_F(RangeScansTest, LargeListingsQueueAndAreDroppedWithTheirClient) {
  start();
  fill("k", 20);
  await(begin_listing(page_of(10'000)));
  const uint64_t bytes_per_listing = take_scanned_bytes();
  GoneClient gone;
  for (int i = 0; i < 50; ++i) begin_listing(page_of(10'000), &gone);
  world.run_for(1000);
  EXPECT_EQ(std::ranges::count(pages, KvCode::busy, &RangeAnswer::code), 50);
  EXPECT_LE(take_scanned_bytes(), 2 * bytes_per_listing);
}

TEST_F(RangeScansTest, ListingsThatWaitForALeaderLetOthersRun) {
  start();
  fill("{t}", 3);
  const uint32_t leaderless = (shard_of(view_of("t"), 8) + 1) % 8;
  decree.lead(group_of_shard(leaderless), 0);
  for (int i = 0; i < 4; ++i) begin_listing(page_of(10'000));
  KvRangeRequest request = page_of(10);
  request.start = view_of("{t}");
  request.end = view_of("{t}z");
  EXPECT_EQ(await(begin_listing(request)).keys, keys);
  EXPECT_EQ(pages.front().calls, 0);
}

TEST_F(RangeScansTest, BulkDeletesShrinkOnABusyLoop) {
  start();
  EXPECT_GE(ranges->delete_batch_size(), 1000U);
  std::deque<Answer> gets(3000);
  for (Answer& each : gets) submit(1, request_for(KvOperation::get, "k", ""), &each);
  EXPECT_LT(ranges->delete_batch_size(), 100U);
  EXPECT_GT(ranges->delete_batch_size(), 0U);
  world.run_for(3000);
}

}  // namespace
}  // namespace grey::kv
