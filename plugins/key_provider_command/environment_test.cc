#include "environment.h"

#include <gmock/gmock.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "environment_file.h"
#include "exposure.h"
#include "grey/testkit/fake_host.h"

namespace grey::key_command {
namespace {

TEST(EnvironmentFile, TakesValuesLiterally) {
  Variables variables{{"A", "earlier"}};
  EXPECT_EQ(
      parse_variables("\xEF\xBB\xBF# comment\r\n\n A = $B#c=d \r\nexport b_2='x y '\nC=\"\"\nD=",
                      &variables),
      "");
  EXPECT_EQ(variables, (Variables{{"A", "$B#c=d"}, {"b_2", "x y "}, {"C", ""}, {"D", ""}}));
}

TEST(EnvironmentFile, NamesTheLineOfAnError) {
  Variables variables;
  for (const std::string line : {"token", "=a", "1A=a", "A B=a", "export"}) {
    EXPECT_EQ(parse_variables("A=a\n\n" + line, &variables), "line 3 is not NAME=VALUE");
  }
  for (const char* line : {"A='", "A=\"a'", "A='a' # comment"}) {
    EXPECT_EQ(parse_variables(line, &variables), "line 1 does not end with its quote");
  }
  EXPECT_EQ(parse_variables({"A=\0a", 4}, &variables), "line 1 contains a zero byte");
  EXPECT_EQ(parse_variables(std::string(70'000, '\n'), &variables), "it is larger than 64 KiB");
  EXPECT_THAT(read_environment_file("/", &variables).problem, testing::HasSubstr("not a regular"));
}

class CommandEnvironmentTest : public ::testing::Test {
 protected:
  CommandEnvironmentTest() {
    sources_.user = "grey";
    sources_.user_home = sources_.process["HOME"] = data_;
    sources_.data_dir = data_ + "/";
    std::filesystem::create_directory(data_);
  }

  static std::string create(const std::string& path, mode_t mode = 0600) {
    std::ofstream(path) << "secret";
    ::chmod(path.c_str(), mode);
    return path;
  }
  std::string home() const { return inherited_environment(sources_).at("HOME"); }
  std::string exposure(const std::vector<std::string>& command, Variables variables = {},
                       const std::string& file = "") const {
    variables.emplace("HOME", top_);
    return find_exposure(command, variables, file, sources_);
  }

  testkit::FakeHost host_;
  const std::string top_ = host_.fake_files().folder();
  const std::string data_ = top_ + "/data";
  EnvironmentSources sources_;
};

TEST_F(CommandEnvironmentTest, TheHomeIsOutsideTheDataDirectory) {
  for (const char* name : {"/FORMAT", "/LOCK", "/keyring.copy"}) create(data_ + name);
  for (const char* name : {"/.cache", "/raft"}) std::filesystem::create_directory(data_ + name);
  std::filesystem::create_symlink(data_, top_ + "/link");
  for (const std::string& inside : {data_, data_ + "/new", top_ + "/link", std::string()}) {
    sources_.process["HOME"] = inside;
    EXPECT_EQ(home(), sources_.service_home) << inside;
  }
  sources_.process["HOME"] = data_;
  sources_.user_home = "/home/grey";
  EXPECT_EQ(home(), "/home/grey");
  sources_.process["HOME"] = data_ + "-home";
  EXPECT_EQ(home(), data_ + "-home");
}

TEST_F(CommandEnvironmentTest, AHomeThatIsInUseIsKeptUnlessThereIsAnEnvironmentFile) {
  sources_.former_home = data_;
  for (const std::string& data_dir : {data_, data_ + "/data"}) {
    sources_.data_dir = data_dir;
    for (const char* name : {"/.vault-token", "/token", "/identity.txt"}) {
      create(data_ + name);
      EXPECT_EQ(home(), data_);
      EXPECT_EQ(minimal_environment(sources_).at("HOME"), sources_.service_home);
      std::filesystem::remove(data_ + name);
      EXPECT_EQ(home(), sources_.service_home);
    }
  }
}

TEST_F(CommandEnvironmentTest, ADirectoryKeepsTheHomeOnlyWhileTheSeparateOneIsUnused) {
  sources_.service_home = top_ + "/home";
  std::filesystem::create_directory(sources_.service_home);
  std::filesystem::create_directory(data_ + "/secrets");
  EXPECT_EQ(home(), data_);
  create(sources_.service_home + "/.vault-token");
  EXPECT_EQ(home(), sources_.service_home);
}

TEST_F(CommandEnvironmentTest, TheMinimalEnvironmentIgnoresTheCaller) {
  const Variables expected = minimal_environment(sources_);
  EXPECT_EQ(expected.at("USER"), "grey");
  sources_.process = {{"HOME", "/root"}, {"PATH", "/root/bin"}, {"VAULT_TOKEN", "root"}};
  EXPECT_EQ(minimal_environment(sources_), expected);
  sources_.process["CREDENTIALS_DIRECTORY"] = "/run/credentials";
  EXPECT_EQ(minimal_environment(sources_).at("CREDENTIALS_DIRECTORY"), "/run/credentials");
}

TEST_F(CommandEnvironmentTest, FindsExposedSecrets) {
  using testing::ContainsRegex;
  const std::string open = create(top_ + "/open", 0644);
  const Variables token{{"VAULT_TOKEN", "secret"}};
  EXPECT_EQ(exposure({"vault"}, token, create(top_ + "/closed", 0640)), "");
  EXPECT_EQ(exposure({"sh", open}, {{"VAULT_ADDR", "vault"}, {"VAULT_CLIENT_KEY", "/key"}}, open),
            "");
  EXPECT_THAT(exposure({"vault"}, token, open), ContainsRegex("/open .* world-readable"));
  EXPECT_THAT(exposure({"/bin/cat", open}), ContainsRegex("/open .* world-readable"));
  EXPECT_THAT(exposure({"vault"}, token, create(data_ + "/env")), ContainsRegex("/env .* inside"));
  create(data_ + "/.vault-token");
  EXPECT_THAT(exposure({"vault"}), ContainsRegex("data/.vault-token .* inside the data directory"));
}

}  // namespace
}  // namespace grey::key_command
