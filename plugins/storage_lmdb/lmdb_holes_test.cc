// Returning the pages of deleted data to the file system.
#include <sys/stat.h>

#include "testing/engine_fixture.h"

namespace grey::lmdb {
namespace {

class HolesTest : public EngineTest {
 protected:
  uint64_t allocated_after_reclaim() {
    engine_->reclaim();
    // The second flush begins after the engine's thread has served the request.
    EXPECT_TRUE(flush().ok());
    EXPECT_TRUE(flush().ok());
    return allocated();
  }
  uint64_t allocated() {
    struct stat facts = {};
    EXPECT_EQ(::stat((folder_ + kDataName).c_str(), &facts), 0);
    return static_cast<uint64_t>(facts.st_blocks) * S_BLKSIZE;
  }
};

TEST_F(HolesTest, FreePagesAreReleasedOnceNoViewReadsThem) {
  ASSERT_TRUE(start().ok());
  open(1);
  Content before;
  Content shrunk;
  for (int i = 0; i < 200; ++i) {
    before[std::to_string(i)] = std::string(50'000, 'v');
    if (i % 4 != 0) shrunk[std::to_string(i)] = "small";
  }
  ASSERT_TRUE(write(1, 1, before).ok());
  const uint64_t full = allocated_after_reclaim();
  std::shared_ptr<FrozenContent> view;
  PositionRecord position;
  ASSERT_TRUE(engine_->freeze(1, &view, &position).ok());
  ASSERT_TRUE(write(1, 2, shrunk).ok());
  ASSERT_GT(allocated_after_reclaim(), full * 9 / 10);
  EXPECT_TRUE(collect(engine_->scan_frozen(whole(1), view.get())).content == before);

  view.reset();
  EXPECT_LT(allocated_after_reclaim(), full / 2);
  shrunk.insert(before.begin(), before.end());
  engine_->close();
  ASSERT_TRUE(start().ok());
  open(1);
  EXPECT_TRUE(content(1) == shrunk);

  ASSERT_TRUE(write(1, 3, before).ok());
  ASSERT_TRUE(flush().ok());
  EXPECT_TRUE(content(1) == before);
  EXPECT_TRUE(engine_->verify(&error_).ok()) << error_.text;
}

TEST_F(HolesTest, AFileWhoseDataHasShrunkIsReleasedWithoutARequestAlsoAfterARestart) {
  ASSERT_TRUE(start().ok());
  open(1);
  Content values;
  for (int i = 0; i < 200; ++i) values[std::to_string(i)] = std::string(50'000, 'v');
  ASSERT_TRUE(write(1, 1, values).ok());
  ASSERT_TRUE(flush().ok());
  const uint64_t full = allocated();
  for (auto& [key, value] : values) value = "small";
  ASSERT_TRUE(write(1, 2, values).ok());
  engine_->close();
  ASSERT_TRUE(start().ok());
  for (int i = 0; i < 600 && allocated() > full / 4; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  EXPECT_LE(allocated(), full / 4);
  open(1);
  EXPECT_TRUE(content(1) == values);
}

}  // namespace
}  // namespace grey::lmdb
