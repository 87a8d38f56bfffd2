#include "rocks_scan_batches.h"

#include <gtest/gtest.h>

#include <deque>
#include <optional>

#include "grey/testkit/fake_host.h"

namespace grey::testkit {
namespace {

struct InlineWorkers final : Service<Workers> {
  bool submit(Task* task) noexcept override {
    ++tasks;
    if (!is_full) task->run();
    return !is_full;
  }
  int tasks = 0;
  bool is_full = false;
};

struct BatchedPage final : ScanDone {
  void page(Status status, const ScanItem* items, uint32_t count, bool /*more*/) noexcept override {
    code = status.code;
    if (count != 0) key = string_of(items[0].key);
  }
  std::optional<StatusCode> code;
  std::string key;
};

struct ScanBatchesTest : ::testing::Test {
  void scan(size_t scans, uint32_t max_items) {
    for (size_t i = 0; i < scans; ++i) {
      const auto read = [key = std::to_string(pages.size())] {
        ScanPage page;
        page.take({}, view_of(key), view_of(""));
        return page;
      };
      batches.submit(&loop, max_items, read, &pages.emplace_back());
    }
    EXPECT_TRUE(loop.run_until([this] { return pages.back().code.has_value(); }));
  }

  FakeHost host;
  FakeLoop& loop = host.fake_loop();
  InlineWorkers workers;
  rocks::ScanBatches batches{&workers, 1};
  std::deque<BatchedPage> pages;
};

TEST_F(ScanBatchesTest, OnlySmallScansShareATask) {
  scan(rocks::ScanBatches::kMaxScans + 1, 10);
  EXPECT_EQ(std::exchange(workers.tasks, 0), 2);
  scan(3, 1000);
  EXPECT_EQ(workers.tasks, 3);
  for (size_t i = 0; i < pages.size(); ++i) EXPECT_EQ(pages[i].key, std::to_string(i));
}

TEST_F(ScanBatchesTest, AFullQueueFailsEveryScan) {
  workers.is_full = true;
  scan(3, 10);
  for (const BatchedPage& page : pages) EXPECT_EQ(page.code, StatusCode::busy);
}

}  // namespace
}  // namespace grey::testkit
