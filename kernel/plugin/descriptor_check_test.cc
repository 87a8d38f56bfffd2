#include "plugin/descriptor_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "grey/glue/plugin.h"

namespace greyd {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

grey::PluginDescriptor good() {
  return grey::make_descriptor({.name = "mine",
                                .version = "1.0.0",
                                .license = "MIT",
                                .kind = "storage",
                                .provides = {"grey.storage/1"},
                                .needs = {"a/1", "b/1"},
                                .options = {{.name = "cache",
                                             .type = "size",
                                             .default_text = "8MiB",
                                             .allowed = "1MiB..1GiB",
                                             .documentation = "How much."}}});
}

TEST(DescriptorCheck, AcceptsAGoodOneAndListsWhatItHolds) {
  EXPECT_EQ(descriptor_problem(good()), "");
  EXPECT_THAT(provides_of(good()), ElementsAre("grey.storage/1"));
  EXPECT_THAT(needs_of(good()), ElementsAre("a/1", "b/1"));
  const std::vector<OptionSpec> specs = option_specs(good());
  ASSERT_EQ(specs.size(), 1u);
  EXPECT_EQ(specs[0].name, "cache");
  EXPECT_EQ(specs[0].type, ValueType::size);
  EXPECT_EQ(specs[0].default_text, "8MiB");
}

TEST(DescriptorCheck, AKeyProviderNeedsNoInterface) {
  auto d = grey::make_descriptor({.name = "vault", .version = "1", .kind = "key_provider"});
  EXPECT_EQ(descriptor_problem(d), "");
  d.needs[0][0] = 'x';
  EXPECT_THAT(descriptor_problem(d), HasSubstr("starts before all other plugins"));
}

TEST(DescriptorCheck, RefusesBadNamesAndTypes) {
  auto d = good();
  d.name[0] = 'M';
  EXPECT_THAT(descriptor_problem(d), HasSubstr("plugin name"));
  d = good();
  d.name[0] = '\0';
  EXPECT_THAT(descriptor_problem(d), HasSubstr("plugin name"));
  d = good();
  d.version[0] = '\0';
  EXPECT_THAT(descriptor_problem(d), HasSubstr("version"));
  d = good();
  d.options[0].type[0] = 'z';
  EXPECT_THAT(descriptor_problem(d), HasSubstr("unknown type"));
  d = good();
  d.option_count = 2;
  EXPECT_THAT(descriptor_problem(d), HasSubstr("invalid name"));
  d.options[1] = d.options[0];
  EXPECT_THAT(descriptor_problem(d), HasSubstr("twice"));
}

TEST(DescriptorCheck, KnowsAddressesPathsAndLists) {
  auto d = grey::make_descriptor(
      {.name = "mine",
       .version = "1.0.0",
       .kind = "api",
       .options = {{.name = "upstream", .type = "address", .default_text = "[::1]:80"},
                   {.name = "spool", .type = "path"},
                   {.name = "origins", .type = "list", .default_text = "[https://a, https://b]"},
                   {.name = "modes", .type = "list", .default_text = "[a]", .allowed = "a|b"}}});
  EXPECT_EQ(descriptor_problem(d), "");
  const std::vector<OptionSpec> specs = option_specs(d);
  EXPECT_EQ(specs[0].type, ValueType::endpoint);
  EXPECT_EQ(specs[1].type, ValueType::path);
  EXPECT_TRUE(specs[2].is_list);
  EXPECT_EQ(specs[3].type, ValueType::choice);
  d.options[3].default_text[1] = 'c';
  EXPECT_THAT(descriptor_problem(d), HasSubstr("modes whose default [c] is not an allowed value"));
  d.options[0].default_text[0] = ' ';
  EXPECT_THAT(descriptor_problem(d), HasSubstr("upstream whose default"));
}

TEST(DescriptorCheck, RefusesADefaultThatIsNotAllowed) {
  auto d = good();
  d.options[0].default_text[0] = '0';
  EXPECT_THAT(descriptor_problem(d), HasSubstr("cache whose default 0MiB is not an allowed value"));
}

TEST(DescriptorCheck, FlagsMustFitTheKindAndEachOther) {
  auto d = good();
  d.flags = grey::kReportsReloads;
  EXPECT_THAT(descriptor_problem(d), HasSubstr("is not a transport"));
  d.flags = grey::kServesAdminApi;
  EXPECT_THAT(descriptor_problem(d), HasSubstr("is not an API plugin"));
  d = grey::make_descriptor({.name = "mine", .version = "1", .kind = "transport"});
  d.flags = grey::kRequiresTls | grey::kReportsReloads;
  EXPECT_EQ(descriptor_problem(d), "");
  d.flags |= grey::kSendsPlaintext;
  EXPECT_THAT(descriptor_problem(d), HasSubstr("sets both"));
}

TEST(DescriptorCheck, ATypeCanBePublic) {
  auto d = good();
  EXPECT_FALSE(option_specs(d)[0].is_public);
  d.options[0] = grey::OptionDescriptor{.name = "hosts", .type = "list public"};
  ASSERT_EQ(descriptor_problem(d), "");
  EXPECT_TRUE(option_specs(d)[0].is_public);
  EXPECT_TRUE(option_specs(d)[0].is_list);
  d.options[0] = grey::OptionDescriptor{.name = "hosts", .type = "list open"};
  EXPECT_THAT(descriptor_problem(d), HasSubstr("unknown type"));
}

TEST(DescriptorCheck, ChecksNameRules) {
  const auto problem_of = [](const std::string& parameters) {
    auto d = grey::make_descriptor(
        {.name = "mine",
         .version = "1",
         .kind = "api",
         .options = {{.name = "sites", .type = "list"}, {.name = "listen", .type = "address"}}});
    ("NAME=HOST:PORT" + parameters).copy(d.options[0].allowed, sizeof(d.options[0].allowed) - 1);
    return descriptor_problem(d);
  };
  EXPECT_EQ(problem_of(""), "");
  EXPECT_EQ(problem_of(";max=5;chars=a-z -;also=main:listen"), "");
  for (const char* bad :
       {";", "; max=5", "; chars=a", "; chars=z-a; max=5", "; chars=ab; max=5", "; chars=a; max=0",
        "; chars=a; max=5x", "; chars=a; max=5; max=6", "; chars=a; max=5; min=1",
        "; chars=a; max=5; also=listen", "; chars=a; max=99999999999999999999"}) {
    EXPECT_THAT(problem_of(bad), HasSubstr("malformed name rule")) << bad;
  }
  for (const char* bad : {"; chars=a; max=5; also=a:sites", "; chars=a; max=5; also=a:absent"}) {
    EXPECT_THAT(problem_of(bad), HasSubstr("not an address option")) << bad;
  }
}

}  // namespace
}  // namespace greyd
