#include "daemon/shown_settings.h"

#include <gtest/gtest.h>

namespace greyd {
namespace {

std::string shown(const OptionSpec& spec, const std::string& text, const char* plugin = "acme") {
  PluginOptions given;
  given.values = {{spec.name, text, {}}};
  if (spec.is_list) given.values[0].items = {text};
  return shown_settings(plugin, {spec}, &given)
      .at(std::string("plugins.options.") + plugin + "." + spec.name);
}

TEST(ShownSettings, EqualValuesHaveEqualText) {
  EXPECT_EQ(shown({"wait", ValueType::duration, "", "", ""}, "2s"), "2000ms");
  EXPECT_EQ(shown({"cache", ValueType::size, "", "", ""}, "1KiB"), "1024B");
  EXPECT_EQ(shown({"max_keys", ValueType::integer, "", "", ""}, "+7"), "7");
  EXPECT_EQ(shown({"mode", ValueType::choice, "a", "a|b", ""}, "b"), "b");
}

TEST(ShownSettings, WhatCouldBeASecretIsHidden) {
  EXPECT_EQ(shown({"dsn", ValueType::text, "", "", ""}, "user:hunter2@db"), "(hidden)");
  EXPECT_EQ(shown({"target", ValueType::path, "", "", ""}, "/hooks/hunter2"), "(hidden)");
  EXPECT_EQ(shown({"hosts", ValueType::text, "[]", "", "", true}, "hunter2"), "(hidden)");
  EXPECT_EQ(shown({"hsm.unlock_pin", ValueType::integer, "", "", ""}, "1234"), "(hidden)");
}

TEST(ShownSettings, DefaultsAndKnownTextArePublic) {
  EXPECT_EQ(shown({"prefix", ValueType::text, "grey", "", ""}, "grey"), "grey");
  EXPECT_EQ(shown({"hosts", ValueType::text, "[]", "", "", true, true}, "db"), "db");
  EXPECT_EQ(shown({"hosts", ValueType::text, "[]", "", "", true}, "db", "http"), "(hidden)");
  const ShownSettings unset =
      shown_settings("acme", {{"dsn", ValueType::text, "", "", ""}}, nullptr);
  EXPECT_EQ(unset, (ShownSettings{{"plugins.options.acme.dsn", ""}}));
}

TEST(ShownSettings, TheTreeOfOptionsIsNoSetting) {
  const ShownSettings settings = shown_settings(Config{});
  EXPECT_TRUE(settings.contains("storage.shards"));
  EXPECT_FALSE(settings.contains("plugins.options"));
}

}  // namespace
}  // namespace greyd
