#include "admin/action_call.h"

#include <gmock/gmock.h>

#include <set>
#include <typeindex>

#include "admin/cluster_arguments.h"
#include "admin/data_arguments.h"
#include "admin/json_fields.h"

namespace grey::kv {
namespace {

using ::testing::HasSubstr;

std::string body_error(const std::string& name, const std::string& body) {
  ActionCall call;
  const Document response = parse_action_call({name, body}, &call).value_or(Document{});
  EXPECT_EQ(response.http_status, 400u) << name << " " << body;
  return text_at(fields_of(response.json).at("error").as_object(), "message");
}

ActionCall accepted_call(const std::string& name, const std::string& body) {
  ActionCall call;
  EXPECT_EQ(parse_action_call({name, body}, &call).value_or(Document{}).json, "");
  return call;
}

TEST(ActionCallTest, EachActionHasItsOwnNameAndArgumentType) {
  std::set<std::type_index> types;
  for (const ActionDeclaration& each : all_actions()) {
    EXPECT_EQ(find_action(each.name), &each);
    EXPECT_TRUE(types.insert(*each.arguments.id).second) << each.name;
  }
  EXPECT_EQ(find_action("preview/keyspaces/items"), nullptr);
  EXPECT_EQ(find_action("preview/preview/finalize"), nullptr);
}

TEST(ActionCallTest, SyntaxErrorsGiveTheByteOffset) {
  for (const char* name :
       {"members/add", "settings", "transfer", "recover/plan", "recover/apply"}) {
    EXPECT_THAT(body_error(name, R"({"a": ?})"), HasSubstr("at byte offset 6"));
    EXPECT_THAT(body_error(name, "{}x"), HasSubstr("at byte offset 2"));
  }
  EXPECT_THAT(body_error("settings", "[]"), HasSubstr("must be a JSON object"));
}

TEST(ActionCallTest, AnActionWithoutArgumentsIgnoresAnyBodyExceptADryRun) {
  for (const char* body : {"", "?", "null", R"({"dry_run":false,"plan":null,"note":"planned"})"}) {
    EXPECT_FALSE(accepted_call("finalize", body).is_dry_run);
  }
  EXPECT_THAT(body_error("finalize", R"({"dry_run":true})"), HasSubstr("previews/finalize"));
  EXPECT_THAT(body_error("finalize", R"({"dry\u005frun":true})"), HasSubstr("previews/finalize"));
  EXPECT_THAT(body_error("finalize", "dry_run=true"), HasSubstr("not JSON"));
}

TEST(ActionCallTest, APreviewAndAPlanAreDryRuns) {
  EXPECT_TRUE(accepted_call("preview/finalize", R"({"dry_run":true})").is_dry_run);
  EXPECT_TRUE(accepted_call("preview/split", R"({"shard":0,"dry_run":false})").is_dry_run);
  EXPECT_TRUE(accepted_call("members/remove", R"({"member":"a","plan":true})").is_dry_run);
  EXPECT_FALSE(accepted_call("recover/apply", R"({"plan":{}})").is_dry_run);
}

TEST(ActionCallTest, NullIsAbsentUnlessItRestoresADefault) {
  const ActionCall call = accepted_call("settings", R"({"read_quorum":null,"split_size":null})");
  EXPECT_EQ(call.request.body, R"({"split_size":null})");
  EXPECT_EQ(call.arguments_as<action::ChangeSettings>().values.size(), 1u);
  EXPECT_EQ(body_error("split", R"({"shard":null})"), R"("shard" is required)");
}

TEST(ActionCallTest, NestedFieldsAreCheckedAndRead) {
  const std::string start = R"({"name":"a","leases":[{"id":"9007199254740993","ttl_s":5})";
  const ActionCall call = accepted_call("keyspaces/items", start + "]}");
  EXPECT_EQ(call.arguments_as<action::ImportItems>().leases.at(0).id.value, 9007199254740993);
  EXPECT_EQ(body_error("keyspaces/items", start + R"(,{"id":1,"ttl_s":1,"start":1}]})"),
            R"("leases[1].start" must be true or false)");
}

}  // namespace
}  // namespace grey::kv
