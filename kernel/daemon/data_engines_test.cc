#include "daemon/data_engines.h"

#include <gmock/gmock.h>

#include <filesystem>

#include "daemon/data_dir.h"
#include "daemon/temp_dir.h"

namespace greyd {
namespace {

using ::testing::HasSubstr;

class DataEnginesTest : public testing::Test {
 protected:
  DataEnginesTest() {
    config_.node.data_dir = dir_.path("data");
    config_.consensus.engine = "raft";
    config_.storage.engine = "rocksdb";
    config_.source.file = "grey.yaml";
    config_.source.given["storage.engine"] = {7, 3};
  }
  void open() {
    std::string error;
    ASSERT_TRUE(DataDir::open(config_.node.data_dir, "0.1.0", engines_of(config_), &error))
        << error;
  }
  void make_data() {
    open();
    std::filesystem::create_directory(config_.node.data_dir + "/rocksdb");
  }

  const TempDir dir_;
  Config config_;
};

TEST_F(DataEnginesTest, ANewDirectoryTakesAny) {
  EXPECT_TRUE(data_conflicts(config_).empty());
}

TEST_F(DataEnginesTest, TheSameMayOpenItAgain) {
  make_data();
  EXPECT_TRUE(data_conflicts(config_).empty());
}

TEST_F(DataEnginesTest, AnotherIsRefusedByNameAtItsLine) {
  make_data();
  config_.storage.engine = "memory";
  config_.consensus.engine = "paxos";
  const std::vector<ConfigError> errors = data_conflicts(config_);
  ASSERT_EQ(errors.size(), 2u);
  EXPECT_THAT(errors[0].text(), HasSubstr("\"raft\""));
  EXPECT_THAT(errors[1].text(), HasSubstr("grey.yaml:7:3: storage.engine"));
  EXPECT_THAT(errors[1].text(), HasSubstr("\"rocksdb\""));
  EXPECT_THAT(errors[1].text(), HasSubstr("\"memory\""));
}

TEST_F(DataEnginesTest, AnotherMayBeginWhereTheFolderOfTheLastOneIsGone) {
  make_data();
  std::filesystem::remove(config_.node.data_dir + "/rocksdb");
  config_.storage.engine = "lmdb";
  EXPECT_TRUE(data_conflicts(config_).empty());
  open();
  std::filesystem::create_directory(config_.node.data_dir + "/lmdb");
  EXPECT_TRUE(data_conflicts(config_).empty());
  config_.storage.engine = "rocksdb";
  const std::vector<ConfigError> errors = data_conflicts(config_);
  ASSERT_EQ(errors.size(), 1u);
  EXPECT_THAT(errors[0].text(), HasSubstr("\"lmdb\""));
}

TEST_F(DataEnginesTest, ALevelThatThisBuildDoesNotReadIsAnErrorOfTheConfiguration) {
  make_data();
  dir_.write("data/FORMAT", "grey-data 99\nconsensus raft\nstorage rocksdb\n");
  const std::vector<ConfigError> errors = data_conflicts(config_);
  ASSERT_EQ(errors.size(), 1u);
  EXPECT_THAT(errors[0].text(), HasSubstr("node.data_dir"));
  EXPECT_THAT(errors[0].text(), HasSubstr("FORMAT has feature level 99"));
}

}  // namespace
}  // namespace greyd
