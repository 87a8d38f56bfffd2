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

}  // namespace
}  // namespace greyd
