#include <gmock/gmock.h>

#include "config/plugin_options.h"

namespace greyd {
namespace {

using ::testing::HasSubstr;

std::string keyspace_errors(const std::vector<std::string>& items,
                            const std::string& address = "") {
  const std::vector<OptionSpec> specs = {
      {"address", ValueType::endpoint, "0.0.0.0:2379", "", ""},
      {"keyspaces", ValueType::choice, "", "NAME=HOST:PORT", "", true}};
  PluginOptions options{"etcd", "grey.yaml", {}, {{"keyspaces", "", {9, 3}, items}}};
  if (!address.empty()) options.values.push_back({"address", address, {10, 3}});
  return errors_text(check_plugin_options(options, specs));
}

TEST(NamedAddresses, ANameIsUsedOnce) {
  EXPECT_THAT(keyspace_errors({"a=10.0.0.1:1", "b=10.0.0.1:2", "a=10.0.0.1:3"}),
              HasSubstr(R"(the name a is already used by "a=10.0.0.1:1")"));
  EXPECT_THAT(keyspace_errors({"default=10.0.0.1:1"}),
              HasSubstr("the name default is already used by plugins.options.etcd.address"));
}

TEST(NamedAddresses, OverlappingHostsCannotShareAPort) {
  for (const char* second : {"b=10.0.0.1:5", "b=0.0.0.0:5", "b=[::]:5"}) {
    EXPECT_THAT(keyspace_errors({"a=10.0.0.1:5", second}), HasSubstr("port 5 is already used by"));
  }
  EXPECT_THAT(keyspace_errors({"a=10.0.0.1:2379"}), HasSubstr("plugins.options.etcd.address"));
  EXPECT_THAT(keyspace_errors({"a=host:7"}, "HOST:7"), HasSubstr("port 7 is already used by"));
}

TEST(NamedAddresses, SeparateHostsCan) {
  EXPECT_EQ(keyspace_errors({"a=10.0.0.1:2379", "b=10.0.0.2:2379"}, "10.0.0.3:2379"), "");
  EXPECT_EQ(keyspace_errors({"a=[::1]:2379"}), "");
}

std::string site_errors(const std::string& parameters, const std::string& item) {
  const std::vector<OptionSpec> specs = {
      {"address", ValueType::endpoint, "0.0.0.0:1", "", ""},
      {"listen", ValueType::endpoint, "0.0.0.0:2", "", ""},
      {"sites", ValueType::choice, "", "NAME=HOST:PORT" + parameters, "", true}};
  const PluginOptions options{"acme", "grey.yaml", {}, {{"sites", "", {}, std::vector{item}}}};
  return errors_text(check_plugin_options(options, specs));
}

TEST(NamedAddresses, WithoutParametersTheRuleOfSdk11Applies) {
  EXPECT_EQ(site_errors("", std::string(58, 'z') + "09-_.=h:3"), "");
  for (const std::string& name : {std::string(64, 'a'), std::string("A"), std::string()}) {
    EXPECT_THAT(site_errors("", name + "=h:3"),
                HasSubstr("must be 1 to 63 lower-case letters, digits, '-', '_' and '.'"));
  }
}

TEST(NamedAddresses, TheDescriptorDefinesTheNames) {
  const std::string rule = "; chars=A-Z +; max=3";
  EXPECT_EQ(site_errors(rule, "A+Z=h:3"), "");
  for (const char* item : {"ABCD=h:3", "a=h:3", "-=h:3"}) {
    EXPECT_THAT(site_errors(rule, item), HasSubstr("must be 1 to 3 upper-case letters and '+'"));
    EXPECT_THAT(site_errors(rule, item), HasSubstr("a list, each NAME=HOST:PORT\n"));
  }
}

TEST(NamedAddresses, TheDescriptorChoosesTheOptionThatCountsAsAnEntry) {
  EXPECT_EQ(site_errors("; chars=a-z; max=9", "default=h:1"), "");
  const std::string rule = "; chars=a-z; max=9; also=main:listen";
  EXPECT_EQ(site_errors(rule, "default=h:1"), "");
  for (const char* item : {"main=h:3", "other=h:2"}) {
    EXPECT_THAT(site_errors(rule, item), HasSubstr("already used by plugins.options.acme.listen"));
  }
}

}  // namespace
}  // namespace greyd
