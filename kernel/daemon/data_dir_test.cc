#include "daemon/data_dir.h"

#include <gmock/gmock.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemon/checksum_line.h"
#include "daemon/temp_dir.h"
#include "levels.h"

namespace greyd {
namespace {

using ::testing::HasSubstr;

class DataDirTest : public testing::Test {
 protected:
  std::unique_ptr<DataDir> open() {
    error_.clear();
    return DataDir::open(path_, "0.1.0", {"raft", "rocksdb"}, &error_);
  }

  const TempDir dir_;
  const std::string path_ = dir_.path("deep/data");
  std::string error_;
};

TEST_F(DataDirTest, IsMadeForItsOwnerAndGroup) {
  const auto data = open();
  ASSERT_TRUE(data) << error_;
  EXPECT_EQ(data->path(), path_);
  struct stat info;
  ASSERT_EQ(::stat(path_.c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0750u);
  const std::string lines =
      "grey-data 1\nsdk 1.3\ncreated_by greyd 0.1.0\nconsensus raft\nstorage rocksdb\n";
  EXPECT_EQ(dir_.read("deep/data/FORMAT"), lines + checksum_line(lines));
  EXPECT_EQ(dir_.read("deep/data/LOCK"), std::to_string(::getpid()) + "\n");
  EXPECT_FALSE(data->has_data());
}

TEST_F(DataDirTest, IsOpenedAgain) {
  ASSERT_TRUE(open()) << error_;
  dir_.write("deep/data/FORMAT", "grey-data 1\nsdk 0.2\ncreated_by greyd 0.0.9\nmore later\n");
  dir_.write("deep/data/raft", "");
  const auto data = open();
  ASSERT_TRUE(data) << error_;
  EXPECT_TRUE(data->has_data());
  const std::string lines =
      "grey-data 1\nsdk 0.2\ncreated_by greyd 0.0.9\nmore later\n"
      "consensus raft\nstorage rocksdb\n";
  EXPECT_EQ(dir_.read("deep/data/FORMAT"), lines + checksum_line(lines));
}

TEST_F(DataDirTest, ATurnedBitInFormatIsSeen) {
  ASSERT_TRUE(open()) << error_;
  const std::string whole = dir_.read("deep/data/FORMAT");
  for (const char* word : {"1", "rocksdb", "greyd 0"}) {
    std::string turned = whole;
    turned[turned.find(word)] ^= 2;
    dir_.write("deep/data/FORMAT", turned);
    EXPECT_FALSE(open()) << turned;
    EXPECT_THAT(error_, HasSubstr("FORMAT is corrupt")) << turned;
  }
}

TEST_F(DataDirTest, AFolderThatCannotBeReadIsNotEmpty) {
  const auto data = open();
  ASSERT_TRUE(data) << error_;
  std::filesystem::remove_all(path_);
  EXPECT_TRUE(data->has_data());
}

TEST_F(DataDirTest, ASecondHolderIsRefusedWithThePidOfTheFirst) {
  const auto first = open();
  ASSERT_TRUE(first) << error_;
  EXPECT_FALSE(open());
  EXPECT_THAT(error_, HasSubstr(path_ + " is in use by the process with pid " +
                                std::to_string(::getpid()) + ":"));
}

TEST_F(DataDirTest, TheLockEndsWithItsHolder) {
  const pid_t child = ::fork();
  if (child == 0) {
    const auto held = open();
    ::_exit(held ? 0 : 1);  // no destructor runs
  }
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  EXPECT_TRUE(open()) << error_;
}

TEST_F(DataDirTest, AHigherLevelIsRefused) {
  std::filesystem::create_directories(path_);
  dir_.write("deep/data/FORMAT", "grey-data 99\n");
  EXPECT_FALSE(open());
  EXPECT_THAT(error_, HasSubstr("FORMAT has feature level 99, but this greyd reads levels 1 to " +
                                std::to_string(kLevels.highest) +
                                ": install the version of greyd that wrote it, or a newer one"));
}

TEST_F(DataDirTest, ADamagedFormatIsRefused) {
  std::filesystem::create_directories(path_);
  for (const std::string content :
       {"", "grey-data ", "grey-data x\n", "grey-data 1", "grey-data 1x\n", "grey-data 0\n",
        "grey-data -1\n", "grey-data 99999999999\n", "hello\n",
        "grey-data 1\nsdk 0.4\nconsensus "}) {
    dir_.write("deep/data/FORMAT", content);
    EXPECT_FALSE(open()) << content;
    EXPECT_THAT(error_, HasSubstr("FORMAT is corrupt")) << content;
  }
}

TEST_F(DataDirTest, SomebodyElsesFolderIsNotTouched) {
  std::filesystem::create_directories(path_);
  dir_.write("deep/data/thesis.txt", "");
  EXPECT_FALSE(open());
  EXPECT_THAT(error_, HasSubstr("contains files (such as thesis.txt) but no FORMAT"));
  EXPECT_FALSE(std::filesystem::exists(path_ + "/LOCK"));
}

TEST_F(DataDirTest, AnEmptyFileSystemIsFine) {
  std::filesystem::create_directories(path_ + "/lost+found");
  EXPECT_TRUE(open()) << error_;
}

TEST_F(DataDirTest, AFileInTheWayIsRefused) {
  dir_.write("deep", "");
  EXPECT_FALSE(open());
  EXPECT_THAT(error_, HasSubstr("node.data_dir " + path_ + ": cannot be created"));
}

}  // namespace
}  // namespace greyd
