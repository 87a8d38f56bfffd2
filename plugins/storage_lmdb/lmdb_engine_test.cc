// What is particular to this engine; greyd-plugin-check judges what all have in common.
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <random>
#include <set>

#include "lmdb_check.h"
#include "testing/engine_fixture.h"

namespace grey::lmdb {
namespace {

std::string key_of(uint64_t number) {
  return "k" + std::to_string(1'000'000 + number);
}

// Overwrites 1,000 keys again and again.
class BoundsTest : public EngineTest {
 protected:
  void overwrite(uint64_t from, uint64_t batches) {
    for (uint64_t index = from; index < from + batches; ++index) {
      Content puts;
      for (uint64_t i = 0; i < 50; ++i) {
        puts[key_of(index * 50 % 1000 + i)] =
            std::string(1000, static_cast<char>('a' + index % 26));
      }
      ASSERT_TRUE(write(1, index, puts).ok());
    }
  }
  uint64_t file_bytes() const { return std::filesystem::file_size(folder_ + kDataName); }
};

TEST_F(BoundsTest, WhatWaitsInMemoryIsBounded) {
  options_.write_buffer = 1 << 20;
  ASSERT_TRUE(start().ok());
  open(1);
  uint64_t most = 0;
  for (uint64_t index = 1; index <= 300; ++index) {
    Content puts;
    for (uint64_t i = 0; i < 50; ++i) puts[key_of(50 * index + i)] = std::string(1000, 'v');
    ASSERT_TRUE(write(1, index, puts).ok());
    StorageStatistics statistics{};
    engine_->statistics(&statistics);
    most = std::max(most, statistics.memory_bytes);
  }
  EXPECT_GT(most, 0u);
  EXPECT_LE(most, 2 * options_.write_buffer + (100 << 10));
}

TEST_F(BoundsTest, TheMapGrowsAndOnlyViewsNotice) {
  options_.first_map_bytes = 2 << 20;
  ASSERT_TRUE(start().ok());
  open(1);
  overwrite(1, 5);
  std::shared_ptr<FrozenContent> view;
  PositionRecord position;
  ASSERT_TRUE(engine_->freeze(1, &view, &position).ok());
  for (uint64_t number = 0; number < 20; ++number) {
    ASSERT_TRUE(write(1, 10 + number, {{key_of(5000 + number), std::string(500'000, 'v')}}).ok());
    ASSERT_TRUE(flush().ok());
  }
  EXPECT_GT(file_bytes(), 4 * options_.first_map_bytes);
  EXPECT_EQ(collect(engine_->scan_frozen(whole(1), view.get())).status.code, StatusCode::expired);
  EXPECT_EQ(content(1).size(), 270u);
}

// One that is read holds what it shows, and one that is not gives the room back.
TEST_F(BoundsTest, AViewThatNobodyReadsDoesNotHoldTheFileUp) {
  uint64_t sizes[2] = {};
  for (const bool stalled : {false, true}) {
    folder_ = host_.fake_files().folder() + (stalled ? "/stalled" : "/read");
    options_.view_timeout_ns = stalled ? 1 : 3'600'000'000'000;
    ASSERT_TRUE(start().ok());
    open(1);
    overwrite(1, 20);
    ASSERT_TRUE(flush().ok());
    std::shared_ptr<FrozenContent> view;
    PositionRecord position;
    ASSERT_TRUE(engine_->freeze(1, &view, &position).ok());
    for (uint64_t round = 1; round < 20; ++round) {
      overwrite(1 + 20 * round, 20);
      ASSERT_TRUE(flush().ok());
    }
    const Collected seen = collect(engine_->scan_frozen(whole(1), view.get()));
    EXPECT_EQ(seen.status.code, stalled ? StatusCode::expired : StatusCode::ok);
    EXPECT_EQ(seen.content.size(), stalled ? 0u : 1000u);
    sizes[stalled ? 1 : 0] = file_bytes();
    engine_.reset();
  }
  EXPECT_LT(2 * sizes[1], sizes[0]) << "overwritten pages are used again";
}

TEST(FaultWatch, AfterAReadFromTheDiskTheNextOnesGoToTheWorkers) {
  FaultWatch watch;
  EXPECT_FALSE(watch.expects_faults());
  watch.note(true);
  for (int i = 0; i < FaultWatch::kProof; ++i) {
    EXPECT_TRUE(watch.expects_faults());
    watch.note(false);
  }
  EXPECT_FALSE(watch.expects_faults());
}

TEST_F(EngineTest, TellsAboutHowLargeAPartitionIsAndForgetsADroppedOne) {
  ASSERT_TRUE(start().ok()) << error_.text;
  EXPECT_EQ(engine_->partition_bytes(1), 0u);
  for (const uint32_t partition : {1u, 2u, 3u}) open(partition);
  for (uint64_t i = 0; i < 4000; ++i) {
    const std::string key = "key " + std::to_string(i), value(1000, 'x');
    ASSERT_TRUE(write(2, i + 1, {{key, value}}).ok());
    if (i % 4 != 0) continue;
    ASSERT_TRUE(write(1, i + 1, {{key, value}}).ok());
  }
  const auto is_told = [this] {
    const double one = static_cast<double>(engine_->partition_bytes(1));
    const double two = static_cast<double>(engine_->partition_bytes(2));
    EXPECT_GT(one, 0.5e6);
    EXPECT_LT(one, 4.5e6);  // its pages are half full
    EXPECT_GT(two, 2e6);
    EXPECT_LT(two, 18e6);
    EXPECT_GT(two, 2 * one);
  };
  is_told();  // of what is in memory
  ASSERT_TRUE(flush().ok());
  is_told();  // of what is in the file
  EXPECT_LT(engine_->partition_bytes(3), 100'000u);
  ASSERT_TRUE(engine_->drop(2).ok());
  EXPECT_EQ(open(2).exists, 0u);
  EXPECT_LT(engine_->partition_bytes(2), 100'000u);
  ASSERT_TRUE(write(2, 1, {{"new", "1"}}).ok());
  ASSERT_TRUE(flush().ok());
  EXPECT_EQ(content(2), (Content{{"new", "1"}}));
}

class DamageTest : public EngineTest {
 protected:
  void end_by(int signal);
  void make() {
    ASSERT_TRUE(start().ok()) << error_.text;
    open(1);
    for (uint64_t index = 1; index <= 20; ++index) {
      Content puts;
      for (uint64_t i = 0; i < 100; ++i) puts[key_of(index * 100 + i)] = std::string(i * 20, 'v');
      puts["long" + std::string(1000 + index, 'k')] = std::to_string(index);
      ASSERT_TRUE(write(1, index, puts).ok());
      ASSERT_TRUE(flush().ok());
    }
    content_ = content(1);
    engine_.reset();
    std::ifstream file(folder_ + kDataName, std::ios::binary);
    image_.assign(std::istreambuf_iterator<char>(file), {});
  }
  void put_image(const std::string& image) {
    std::ofstream(folder_ + kDataName, std::ios::binary) << image;
  }
  Content content_;
  std::string image_;
};

// Both changes of the key come into one transaction.
TEST_F(DamageTest, AValueThatBecomesSmallerIsNone) {
  ASSERT_TRUE(start().ok()) << error_.text;
  open(1);
  std::shared_ptr<FrozenContent> view;
  PositionRecord position;
  ASSERT_TRUE(write(1, 1, {{"k", std::string(50'000, 'v')}}).ok());
  ASSERT_TRUE(engine_->freeze(1, &view, &position).ok());
  view.reset();
  ASSERT_TRUE(write(1, 2, {{"k", std::string(5'000, 'v')}}).ok());
  ASSERT_TRUE(flush().ok());
  EXPECT_TRUE(engine_->verify(&error_).ok()) << error_.text;
}

TEST_F(DamageTest, AFlippedBitIsFoundOrHarmless) {
  make();
  ASSERT_EQ(check_path(folder_ + kDataName, Depth::values), "");
  std::mt19937_64 random(1);
  int found = 0;
  for (int round = 0; round < 500; ++round) {
    std::string image = image_;
    const uint64_t at = random() % image.size();
    image[at] = static_cast<char>(image[at] ^ (1 << random() % 8));
    put_image(image);
    if (!check_path(folder_ + kDataName, Depth::values).empty()) {
      ++found;
      continue;
    }
    ASSERT_TRUE(start().ok()) << "byte " << at << ": " << error_.text;
    EXPECT_EQ(open(1).applied_index, 20u) << "byte " << at;
    EXPECT_TRUE(content(1) == content_) << "byte " << at;
    engine_.reset();
  }
  EXPECT_GT(found, 100);
}

TEST_F(DamageTest, WhoOnlyReadsChangesNothing) {
  options_.read_only = true;
  EXPECT_EQ(start().code, StatusCode::not_found);
  options_.read_only = false;
  make();
  options_.read_only = true;
  const auto names = [this] {
    std::set<std::string> found;
    for (const auto& entry : std::filesystem::directory_iterator(folder_))
      found.insert(entry.path());
    return found;
  };
  const std::set<std::string> before = names();
  ASSERT_TRUE(start().ok()) << error_.text;
  EXPECT_EQ(open(1).applied_index, 20u);
  EXPECT_TRUE(content(1) == content_);
  EXPECT_TRUE(engine_->verify(&error_).ok()) << error_.text;
  EXPECT_FALSE(write(1, 21, {{"k", "v"}}).ok());
  EXPECT_FALSE(flush().ok());
  EXPECT_FALSE(engine_->drop(1).ok());
  engine_.reset();
  EXPECT_EQ(names(), before);
  std::ifstream file(folder_ + kDataName, std::ios::binary);
  EXPECT_TRUE(std::string(std::istreambuf_iterator<char>(file), {}) == image_);
}

TEST_F(DamageTest, AStartNamesThePageThatLeadsNowhere) {
  make();
  std::string image = image_;
  for (size_t page = 2 * 4096; page < image.size(); page += 4096) {
    if (image[page + 10] == 1) image.replace(page + 16, 100, 100, '\xee');  // a branch
  }
  put_image(image);
  EXPECT_EQ(start().code, StatusCode::corruption);
  EXPECT_NE(std::string(error_.text).find("data.mdb: page "), std::string::npos) << error_.text;
  EXPECT_NE(std::string(error_.text).find("greyctl repair"), std::string::npos);
}

// A process that has the engine open ends by this signal.
void DamageTest::end_by(int signal) {
  const pid_t child = ::fork();
  if (child == 0) {
    ::signal(signal, SIG_DFL);  // a sanitizer's handler would exit normally
    (void)start();
    ::raise(signal);
    ::_exit(0);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == signal) << status;
}

// What LMDB cannot stand may end the process; then all of the file is read before it is used again.
TEST_F(DamageTest, AfterAFaultALeafIsLookedAtBeforeItIsUsed) {
  make();
  std::string image = image_;
  for (size_t page = 2 * 4096; page < image.size(); page += 4096) {
    const bool is_it = image.substr(page, 4096).find(key_of(1050)) != std::string::npos;
    if (is_it && image[page + 10] == 2) image.replace(page + 16, 100, 100, '\xee');  // a leaf
  }
  put_image(image);
  // By a kill: the file is not suspected.
  end_by(SIGKILL);
  ASSERT_TRUE(start().ok()) << error_.text;
  engine_.reset();
  end_by(SIGSEGV);
  for (int times = 0; times < 2; ++times) {
    EXPECT_EQ(start().code, StatusCode::corruption);
    EXPECT_NE(std::string(error_.text).find("data.mdb: page "), std::string::npos) << error_.text;
  }
}

TEST_F(DamageTest, AFaultOfSomebodyElseCostsOneLook) {
  make();
  end_by(SIGABRT);
  EXPECT_TRUE(std::filesystem::exists(folder_ + "/fault"));
  ASSERT_TRUE(start().ok()) << error_.text;
  EXPECT_FALSE(std::filesystem::exists(folder_ + "/fault"));
}

}  // namespace
}  // namespace grey::lmdb
