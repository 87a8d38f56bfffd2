#include "file_provider.h"

#include <gmock/gmock.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "grey/testkit/fake_host.h"
#include "grey/testkit/received_keys.h"

namespace grey::key_file {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class FileProviderTest : public ::testing::Test {
 protected:
  FileProviderTest() {
    ::unsetenv("CREDENTIALS_DIRECTORY");
    host_.on_log = [this](std::string_view line) { log_ += line; };
    std::ofstream(path_) << key_;
    ::chmod(path_.c_str(), 0640);
  }

  // Returns the error.
  std::string fetch(const std::string& path) {
    host_.settings["path"] = path;
    keys_.hex.clear();
    ErrorText error = empty_error_text();
    const Status status = provider_.fetch_keys(&keys_, &error);
    EXPECT_EQ(status.ok(), !keys_.hex.empty());
    EXPECT_THAT(error.text + log_, Not(HasSubstr(key_.substr(0, 16))));
    return error.text;
  }

  testkit::FakeHost host_;
  FileProvider provider_{&host_};
  const std::string directory_ = host_.fake_files().folder();
  const std::string path_ = directory_ + "/master.key";
  const std::string key_ = std::string(64, 'a');
  testkit::ReceivedKeys keys_;
  std::string log_;
};

TEST_F(FileProviderTest, ReadsTheFileAtEachFetch) {
  EXPECT_EQ(fetch(path_), "");
  EXPECT_THAT(keys_.hex, ElementsAre(key_));
  const std::string next(64, 'b');
  std::ofstream(path_) << next << '\n' << key_;
  EXPECT_EQ(fetch(path_), "");
  EXPECT_THAT(keys_.hex, ElementsAre(next, key_));
  EXPECT_EQ(log_, "");
}

TEST_F(FileProviderTest, ABareNameIsACredential) {
  EXPECT_THAT(fetch("master.key"), HasSubstr("greyctl fsck, set CREDENTIALS_DIRECTORY"));
  ::setenv("CREDENTIALS_DIRECTORY", directory_.c_str(), 1);
  EXPECT_EQ(fetch("master.key"), "");
  EXPECT_THAT(fetch("other"), HasSubstr(directory_ + "/other: No such file"));
  EXPECT_THAT(fetch("./master.key"), HasSubstr("file ./master.key: No such file"));
}

TEST_F(FileProviderTest, DoesNotEchoAKeyGivenAsThePath) {
  EXPECT_THAT(fetch(key_), HasSubstr("looks like a key"));
}

TEST_F(FileProviderTest, RefusesSpecialFiles) {
  const std::string fifo = directory_ + "/fifo";
  ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
  EXPECT_THAT(fetch(fifo), HasSubstr("not a regular file"));
  EXPECT_THAT(fetch(directory_), HasSubstr("not a regular file"));
}

TEST_F(FileProviderTest, RefusesInvalidAndOversizedFiles) {
  std::ofstream(path_) << key_ << '\n' << key_ << 'x';
  EXPECT_THAT(fetch(path_), HasSubstr(path_ + " is invalid: line 2"));
  std::ofstream(path_) << key_ << std::string(70'000, '\n');
  EXPECT_THAT(fetch(path_), HasSubstr("larger than 64 KiB"));
}

TEST_F(FileProviderTest, WarnsOfAWorldReadableFile) {
  ::chmod(path_.c_str(), 0644);
  EXPECT_EQ(fetch(path_), "");
  EXPECT_THAT(log_, HasSubstr("world-readable"));
}

TEST_F(FileProviderTest, WarnsOfAFileInTheDataDirectory) {
  const std::string data_dir = directory_ + "/master";  // a prefix of the file's path
  host_.settings["node.data_dir"] = data_dir + "/";
  EXPECT_EQ(fetch(path_), "");
  std::filesystem::create_directory(data_dir);
  EXPECT_EQ(fetch(path_), "");
  EXPECT_EQ(log_, "");
  std::filesystem::rename(path_, data_dir + "/key");
  std::filesystem::create_symlink(data_dir + "/key", path_);
  EXPECT_EQ(fetch(path_), "");
  EXPECT_THAT(log_, HasSubstr("inside the data directory"));
}

TEST_F(FileProviderTest, LogsEachExposureOnce) {
  for (int round = 0; round < 2; ++round) {
    ::chmod(path_.c_str(), 0644);
    EXPECT_EQ(fetch(path_), "");
    EXPECT_NE(log_, "");
    log_.clear();
    EXPECT_EQ(fetch(path_), "");
    ::chmod(path_.c_str(), 0640);
    EXPECT_EQ(fetch(path_), "");
    EXPECT_EQ(log_, "");
  }
}

TEST_F(FileProviderTest, SharingTheFileSystemIsOnlyANotice) {
  const Exposure beside = find_exposure(path_, directory_ + "/not/created/yet");
  EXPECT_EQ(beside.problem, "");
  EXPECT_THAT(beside.notice, HasSubstr("on the same file system as the data"));
  EXPECT_EQ(find_exposure(path_, "/proc/self").notice, "");
  EXPECT_EQ(find_exposure(path_, directory_).notice, "");  // the problem says more
  EXPECT_EQ(find_exposure(directory_ + "/missing", directory_).problem, "");
}

TEST_F(FileProviderTest, AGroupWithoutTheServiceExposesTheKey) {
  constexpr uid_t kService = 54321;
  if (::chown(path_.c_str(), kService, kService) != 0) GTEST_SKIP() << "needs root";
  ::chmod(directory_.c_str(), 0755);
  ASSERT_EQ(::seteuid(kService), 0);
  const Exposure exposure = find_exposure(path_, "");
  ASSERT_EQ(::seteuid(0), 0);
  EXPECT_THAT(exposure.problem, HasSubstr("readable by group 54321"));
  EXPECT_EQ(find_exposure(path_, "").problem, "");  // root cannot tell the service's groups
}

}  // namespace
}  // namespace grey::key_file
