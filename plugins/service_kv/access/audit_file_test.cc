#include "access/audit_file.h"

#include <gtest/gtest.h>

#include "access/secrets.h"
#include "grey/testkit/fake_host.h"

namespace grey::kv {
namespace {

class AuditFileTest : public ::testing::Test {
 protected:
  AuditFile open() { return {host.files(), kPath}; }
  std::vector<std::string> last(size_t count) {
    std::vector<std::string> lines;
    EXPECT_TRUE(open().read_last(count, &lines).ok());
    return lines;
  }
  static std::string chained(const std::string& field, const std::string& previous) {
    return "{" + field + R"(,"prev":")" + to_hex(sha256(previous)) + "\"}";
  }

  static constexpr char kPath[] = "service_kv/audit.log";
  testkit::FakeHost host;
};

TEST_F(AuditFileTest, TheChainContinuesAfterARestartWithATornLine) {
  ASSERT_TRUE(open().append({R"({"n":1})"}).ok());
  const std::string first = last(1).at(0);
  EXPECT_EQ(first, R"({"n":1,"prev":""})");
  File* file = nullptr;
  ASSERT_TRUE(host.files()->open(kPath, 0, &file).ok());
  ASSERT_TRUE(Ref<File>::adopt(file)->write(first.size() + 1, view_of("{torn")).ok());
  ASSERT_TRUE(open().append({R"({"n":2})"}).ok());
  EXPECT_EQ(last(9), (std::vector<std::string>{first, "{torn", chained(R"("n":2)", "{torn")}));
}

TEST_F(AuditFileTest, RotationKeepsTwoFilesAndTheChain) {
  AuditFile file = open();
  const std::string large = R"({"x":")" + std::string(AuditFile::kRotateBytes, 'x') + "\"}";
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(file.append({large}).ok());
  ASSERT_TRUE(file.append({R"({"n":4})"}).ok());
  const std::vector<std::string> lines = last(9);
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_EQ(lines[1], chained(R"("n":4)", lines[0]));
}

}  // namespace
}  // namespace grey::kv
