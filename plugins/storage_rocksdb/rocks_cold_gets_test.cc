#include "rocks_cold_gets.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <string>

#include "grey/testkit/fake_host.h"
#include "rocks_options.h"
#include "rocks_page_cache.h"
#include "testing_page_cache.h"

namespace grey::rocks {
namespace {

class ColdGetsTest : public testing::Test {
 protected:
  static constexpr int kKeys = 20'000;  // the even ones exist

  struct Get final : ValueSink, ValueDone {
    void value(ByteView /*bytes*/) noexcept override {}
    void got(Status status, ByteView bytes) noexcept override {
      ++responses;
      code = status.code;
      text = string_of(bytes);
    }
    int number = 0;
    int responses = 0;
    StatusCode code = StatusCode::failed;
    std::string text;
  };

  static std::string key_of(int number) { return std::to_string(1'000'000 + number); }
  static std::string value_of(int number) {
    return key_of(number) + std::string(number % 1000 == 0 ? 600'000 : 100, 'x');
  }

  void open() {
    ErrorText error = empty_error_text();
    ASSERT_TRUE(engine_.open(folder_, make_options(host_.config()), &error).ok()) << error.text;
    PartitionState state{};
    ASSERT_TRUE(engine_.open_partition(0, &state).ok());
  }
  void SetUp() override {
    open();
    uint64_t index = 0;
    for (int number = 0; number < kKeys; number += 2) {
      const std::string key = key_of(number);
      const std::string value = value_of(number);
      const WriteOp op{WriteKind::put, 0, view_of(key), view_of(value)};
      ASSERT_TRUE(engine_.write({sizeof(WriteBatch), 0, ++index, 1, &op, 1, 0}, true).ok());
    }
    ASSERT_TRUE(engine_.db()->CompactRange({}, nullptr, nullptr).ok());
    engine_.close();
    open();  // with an empty block cache
    if (!evict_tables(folder_)) GTEST_SKIP() << "files are in memory";
  }
  void TearDown() override { engine_.close(); }

  // As the service does it.
  void submit_gets() {
    for (int number = 0; number < kKeys; number += 125) {
      Get& get = gets_.emplace_back();
      get.number = number;
      const std::string key = key_of(number);
      if (engine_.get(0, view_of(key), true, &get).code == StatusCode::would_block) {
        cold_gets_.submit(host_.loop(0), 0, view_of(key), &get);
      } else {
        gets_.pop_back();
      }
    }
    ASSERT_GT(gets_.size(), 64U);
  }
  void wait_for_responses() {
    const auto responded = [](const Get& get) { return get.responses > 0; };
    ASSERT_TRUE(host_.fake_loop().run_until(
        [&] { return std::all_of(gets_.begin(), gets_.end(), responded); }));
  }

  std::deque<Get> gets_;
  testkit::FakeHost host_;
  std::string folder_ = host_.fake_files().folder() + "/db";
  RocksEngine engine_;
  ColdGets cold_gets_{&host_, &engine_};
};

TEST_F(ColdGetsTest, GetsOfOneIterationWaitForItsEndAndEachGetsItsValue) {
  host_.fake_workers().full = true;  // refuses a get that is handed over alone
  submit_gets();
  host_.fake_workers().full = false;
  wait_for_responses();
  for (const Get& get : gets_) {
    const bool exists = get.number % 2 == 0;
    EXPECT_EQ(get.responses, 1);
    EXPECT_EQ(get.code, exists ? StatusCode::ok : StatusCode::not_found) << get.number;
    EXPECT_TRUE(get.text == (exists ? value_of(get.number) : "")) << get.number;
  }
}

TEST_F(ColdGetsTest, AFullWorkerQueueMakesEveryGetBusy) {
  host_.fake_workers().full = true;
  submit_gets();
  wait_for_responses();
  for (const Get& get : gets_) EXPECT_EQ(get.code, StatusCode::busy);
}

TEST_F(ColdGetsTest, ALookupWaitsForTheAwaitedBlock) {
  Get get;
  const std::string key = key_of(10'500);
  Status status = engine_.get(0, view_of(key), true, &get);
  ASSERT_EQ(status.code, StatusCode::would_block);
  for (int blocks = 0; blocks < 5 && !status.ok(); ++blocks) {
    const MissedBlock missed = take_missed_block().value_or(MissedBlock{});
    const AwaitedBlock awaited(&missed);
    status = engine_.get(0, view_of(key), true, &get);
  }
  EXPECT_TRUE(status.ok());
}

TEST_F(ColdGetsTest, ABlockIsKeptForItsSecondMissAndEntersThePageCacheAtTheThird) {
  Get get;
  ASSERT_EQ(engine_.get(0, view_of(key_of(10'500)), true, &get).code, StatusCode::would_block);
  const MissedBlock missed = take_missed_block().value_or(MissedBlock{});
  const auto file = missed.file.lock();
  ASSERT_TRUE(file);
  if (file->direct_descriptor() < 0) GTEST_SKIP() << "no direct I/O";
  DirectReads reads(64 << 20);
  const auto fetch = [&] {
    MissedBlock block = missed;
    MissedBlock* const blocks[] = {&block};
    reads.fetch(blocks);
    return block.bytes;
  };
  const std::string bytes = fetch();
  if (bytes.empty()) GTEST_SKIP() << "no asynchronous I/O, or the disk has larger sectors";
  EXPECT_EQ(bytes.size(), missed.size);
  EXPECT_EQ(fetch(), bytes);
  EXPECT_FALSE(file->contain(missed.offset, missed.size));
  EXPECT_EQ(fetch(), "");
  EXPECT_TRUE(
      host_.fake_loop().run_until([&] { return file->contain(missed.offset, missed.size); }));
}

}  // namespace
}  // namespace grey::rocks
