#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "arguments.h"
#include "failure.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

// The parsed command line in a canonical form, or the error.
std::string canonical(const std::string& line) {
  std::istringstream in(line);
  std::vector<std::string> words;
  for (std::string word; in >> word;) words.push_back(word);
  try {
    const Arguments arguments = parse_arguments(all_commands(), words);
    std::string text = arguments.command != nullptr ? name_of(*arguments.command) : "";
    for (const std::string& value : arguments.values) text += " " + value;
    for (const auto& [name, values] : arguments.flags) {
      for (const std::string& value : values)
        text.append(" ").append(name).append("=").append(value);
    }
    return text + (arguments.help ? " (help)" : "") + (arguments.version ? "(version)" : "");
  } catch (const Failure& failure) {
    return failure.what();
  }
}

TEST(Aliases, TranslateCommands) {
  EXPECT_EQ(canonical("status"), "cluster status");
  EXPECT_EQ(canonical("version"), "(version)");
  EXPECT_EQ(canonical("member --timeout 1s list"), "cluster members timeout=1s");
  EXPECT_EQ(canonical("kv ls app/"), "kv scan app/");
  EXPECT_EQ(canonical("kv delete a"), "kv del a");
  EXPECT_EQ(canonical("help kv list"), "kv scan (help)");
  EXPECT_EQ(canonical("snapshot save a.snap"), "snapshot create output=a.snap");
  EXPECT_EQ(canonical("snapshot save --output a.snap"), "snapshot create output=a.snap");
  EXPECT_THAT(canonical("member add x"), testing::HasSubstr("did you mean 'cluster add-member'?"));
}

TEST(Aliases, TranslateFlags) {
  EXPECT_EQ(canonical("--endpoints a,b status -w json"),
            "cluster status endpoint=a endpoint=b format=json");
  EXPECT_EQ(canonical("status --endpoints=a --write-out=simple"),
            "cluster status endpoint=a format=table");
  EXPECT_EQ(canonical("kv import f --format etcd -o json"),
            "kv import f format=json input-format=etcd");
  EXPECT_EQ(canonical("kv import f --format json"), "kv import f format=json");
}

TEST(Aliases, PrefixIsASwitchForGetAndDel) {
  EXPECT_EQ(canonical("kv get app/ --prefix --keys-only"), "kv scan app/ keys-only=");
  EXPECT_EQ(canonical("kv get -recurse app/"), "kv scan app/");
  EXPECT_EQ(canonical("kv get --prefix=app/"), "kv scan prefix=app/");
  EXPECT_EQ(canonical("kv del app/ --prefix --dry-run"), "kv del app/ dry-run= recurse=");
  EXPECT_EQ(canonical("kv del --prefix app/"), "kv del app/ recurse=");
  EXPECT_EQ(canonical("kv del --prefix --yes"), "kv del recurse= yes=");
}

TEST(Aliases, LeaveKeysAndValuesAlone) {
  EXPECT_EQ(canonical("kv put status version"), "kv put status version");
  EXPECT_EQ(canonical("kv del -- --prefix"), "kv del --prefix");
  EXPECT_EQ(canonical("kv scan --start -w --end status"), "kv scan end=status start=-w");
}

}  // namespace
}  // namespace greyctl
