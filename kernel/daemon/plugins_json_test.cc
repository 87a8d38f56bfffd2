#include "daemon/plugins_json.h"

#include <gtest/gtest.h>

#include "grey/glue/plugin.h"

namespace greyd {
namespace {

TEST(PluginsJson, Document) {
  EXPECT_EQ(plugins_json({}), R"({"plugins":[]})");
  const grey::PluginDescriptor descriptor =
      grey::make_descriptor({.flags = grey::kOwnsIo,
                             .name = "mine",
                             .version = "1.0.0",
                             .license = "MIT",
                             .summary = "Says \"hi\"",
                             .kind = "api",
                             .provides = {"grey.api/1"},
                             .needs = {"grey.kv/1", "x/1"},
                             .options = {{.name = "n",
                                          .type = "integer",
                                          .default_text = "1",
                                          .allowed = "1..2",
                                          .documentation = "d"}}});
  EXPECT_EQ(
      plugins_json({{"/p/mine.so", descriptor}}),
      R"({"plugins":[{"name":"mine","kind":"api","version":"1.0.0","license":"MIT",)"
      R"("summary":"Says \"hi\"","file":"/p/mine.so","sdk":"1.3","owns_threads":false,)"
      R"("owns_io":true,"provides":["grey.api/1"],"needs":["grey.kv/1","x/1"],"options":[)"
      R"({"name":"n","type":"integer","default":"1","allowed":"1..2","documentation":"d"}]}]})");
}

TEST(PluginsJson, ShowsOnlyTheBaseOfTypeAndAllowed) {
  const grey::PluginDescriptor descriptor = grey::make_descriptor(
      {.options = {
           {.name = "a", .type = "list public", .allowed = "NAME=HOST:PORT; chars=a; max=1"},
           {.name = "b", .type = "enum", .allowed = ",|;"}}});
  const std::string json = plugins_json({{"/p.so", descriptor}});
  EXPECT_NE(json.find(R"("type":"list","default":"","allowed":"NAME=HOST:PORT")"),
            std::string::npos);
  EXPECT_NE(json.find(R"("allowed":",|;")"), std::string::npos);
}

}  // namespace
}  // namespace greyd
