#include "greyctl.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "failure.h"
#include "help.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

using testing::HasSubstr;

struct Result {
  int exit_code;
  std::string out;
  std::string err;
};

Result run_words(const std::vector<std::string>& words,
                 const std::map<std::string, std::string>& variables = {}) {
  std::istringstream in;
  std::ostringstream out;
  std::ostringstream err;
  const Environment environment{in, out, err, false, [&](const char* name) -> const char* {
                                  const auto found = variables.find(name);
                                  return found == variables.end() ? nullptr : found->second.c_str();
                                }};
  const int exit_code = run(words, environment);
  return {exit_code, out.str(), err.str()};
}

TEST(Greyctl, HelpAtEveryLevelHasAnExample) {
  std::vector<std::vector<std::string>> levels = {{},         {"cluster"}, {"kv"},
                                                  {"plugin"}, {"config"},  {"certs"}};
  for (const Command& command : all_commands()) levels.push_back(command.words);
  for (std::vector<std::string> words : levels) {
    words.emplace_back("--help");
    const Result result = run_words(words);
    EXPECT_EQ(result.exit_code, kDone);
    EXPECT_THAT(result.out, HasSubstr("Usage: greyctl"));
    EXPECT_THAT(result.out, HasSubstr("\nExamples:\n  # "));
    EXPECT_EQ(result.err, "");
  }
}

TEST(Greyctl, HelpOfACommandEndsWithOneLineOfGlobalFlags) {
  const std::string help = run_words({"quota", "set", "--help"}).out;
  EXPECT_LT(help.find("\nFlags:\n"), help.find("\nExamples:\n"));
  EXPECT_THAT(help,
              testing::EndsWith("\n\nGlobal flags (see greyctl --help): --endpoint --cacert --cert "
                                "--key --token-file --local-token --timeout --format\n"));
}

TEST(Greyctl, CompletionOffersWhatACommandDeclares) {
  const auto offered = [](std::vector<std::string> words) {
    words.insert(words.begin(), "__complete");
    return run_words(words).out;
  };
  EXPECT_EQ(offered({"plugin", "new", "k"}), "key_provider\n");
  EXPECT_EQ(offered({"plugin", "new", "storage", "k"}), "");
  EXPECT_EQ(offered({"bench", "put", "g"}), "get\n");
  EXPECT_EQ(offered({"access", "audit", "--kind", ""}), "action\ndenial\n");
  EXPECT_EQ(offered({"-o", "j"}), "json\n");
}

TEST(Greyctl, BareCommandsAreWrongUsageWithHelpOnStderr) {
  for (const auto& words : {std::vector<std::string>{}, {"kv"}}) {
    const Result result = run_words(words);
    EXPECT_EQ(result.exit_code, kUsage);
    EXPECT_EQ(result.out, "");
    EXPECT_THAT(result.err, HasSubstr("Usage: greyctl"));
  }
}

TEST(Greyctl, PrintsItsVersion) {
  EXPECT_THAT(run_words({"--version"}).out,
              testing::MatchesRegex("greyctl [0-9.]+ commit ([0-9a-f]{12}(-modified)?|unknown)\n"));
}

TEST(Greyctl, WrongUsageIsOneSentence) {
  const std::vector<std::vector<std::string>> wrong = {
      {"kv", "put", "k"},
      {"kv", "put", "k", "v", "--file", "f"},
      {"kv", "put", "k", "v", "--if-match", "1", "--if-none-match"},
      {"kv", "put", "k", "v", "--if-match", "a b"},
      {"kv", "put", "k", "v", "--if-match", "1\r\nX: y"},
      {"kv", "put", "k", "v", "--ttl", "soon"},
      {"kv", "put", "", "v"},
      {"kv", "get", ""},
      {"kv", "get", "k", "--consistency", "eventual"},
      {"kv", "scan", "--limit", "0"},
      {"kv", "scan", "--limit", "-1"},
      {"kv", "put", "k", "v", "--lease", "7"},
      {"kv", "put", "k", "v", "--lease", std::string(32, 'a'), "--ttl", "1s"},
      {"kv", "txn", "--lease", std::string(32, 'a')},
      {"kv", "txn", "--lease", std::string(32, 'a'), "--then", "get k"},
      {"kv", "watch"},
      {"kv", "watch", ""},
      {"kv", "watch", "k", "--prefix", "p"},
      {"kv", "watch", "k", "--since", ""},
      {"kv", "watch", "k", "--since", "t", "--initial"},
      {"lease", "grant"},
      {"lease", "grant", "--ttl", "999ms"},
      {"lease", "grant", "--ttl", "25h"},
      {"lease", "revoke", "../kv/k"},
      {"lock", "x"},
      {"lock", "x", "--"},
      {"lock", "x", "true"},
      {"lock", "", "--", "true"},
      {"lock", "x", "--wait", "5", "--", "true"},
      {"elect", "x"},
      {"elect", "x", ""},
      {"elect", "x", "v", "--show"},
      {"elect", "x", "--show", "--observe"},
      {"elect", "x/y", "--observe"},
      {"cluster", "status", "-o", "yaml"},
      {"cluster", "status", "--timeout", "5"},
      {"cluster", "status", "--timeout", "0s"},
      {"cluster", "status", "--endpoint", "ftp://x"},
      {"certs", "create", "*.*.grey.internal"},
      {"certs", "create", "a,,b"},
      {"certs", "create", "a b"},
      {"certs", "create", "a,DNS:b"},
      {"certs", "create", "fe80::1%eth0"},
      {"certs", "create", "node-1.a", "node-1.b"},
      {"certs", "create", "ca.grey.internal"},
      {"certs", "create", "node-1", "--client", "node-1"},
      {"certs", "create", "--client", "../x"},
      {"certs", "create", "a", "--days", "0"},
      {"certs", "create", "a", "--days", "1y"},
  };
  for (const auto& words : wrong) {
    const Result result = run_words(words);
    EXPECT_EQ(result.exit_code, kUsage) << result.err;
    EXPECT_EQ(result.out, "");
    EXPECT_THAT(result.err, testing::StartsWith("greyctl: "));
    EXPECT_EQ(std::count(result.err.begin(), result.err.end(), '\n'), 1) << result.err;
  }
}

TEST(Greyctl, OfflineVerbsReportThatTheyCouldNotCheck) {
  // 1 from fsck would mean damage that repair can mend.
  EXPECT_EQ(run_words({"fsck", "--data-dir", "/tmp/x"}).exit_code, kCouldNotCheck);
  EXPECT_EQ(run_words({"repair", "--data-dir", "/tmp/x"}).exit_code, kCouldNotCheck);
}

TEST(Greyctl, OfflineVerbsSay64ForWrongUsageOfAnyKind) {
  for (const char* verb : {"fsck", "repair"}) {
    for (const auto& more :
         {std::vector<std::string>{"-o", "bad"}, {"--timeout", "x"}, {"--bad"}, {"word"}}) {
      std::vector<std::string> words = {verb};
      words.insert(words.end(), more.begin(), more.end());
      EXPECT_EQ(run_words(words).exit_code, kOfflineUsage) << verb << " " << more[0];
    }
  }
}

TEST(Greyctl, RefusesCertificatesThatNoEndpointWouldUse) {
  for (const char* flag : {"--cacert", "--cert", "--key"}) {
    const Result result = run_words({"cluster", "status", flag, "f", "--endpoint", "http://a:1"});
    EXPECT_EQ(result.exit_code, kUsage);
    EXPECT_THAT(result.err, HasSubstr(flag));
    EXPECT_THAT(result.err, HasSubstr("http://a:1"));
  }
}

TEST(Greyctl, PrintsTheTemplate) {
  const Result result = run_words({"config", "init"});
  EXPECT_EQ(result.exit_code, kDone);
  EXPECT_THAT(result.out, HasSubstr("node:"));
}

TEST(Greyctl, AFullDiskIsNoSuccess) {
  std::istringstream in;
  std::ostringstream out;
  std::ostringstream err;
  out.setstate(std::ios::badbit);
  const Environment environment{in, out, err, false, [](const char*) { return nullptr; }};
  EXPECT_EQ(run({"config", "init"}, environment), kFailed);
  EXPECT_THAT(err.str(), HasSubstr("could not be written"));
}

}  // namespace
}  // namespace greyctl
