#include "cluster/body_syntax.h"

#include <gmock/gmock.h>

namespace grey::kv {
namespace {

using ::testing::HasSubstr;

std::string body_error(std::string_view operation, std::string_view body) {
  const Document response = check_body_syntax(operation, body).value_or(Document{});
  EXPECT_EQ(response.http_status, 400u) << operation << " " << body;
  return response.json;
}

TEST(BodySyntaxTest, SyntaxErrorsGiveTheByteOffset) {
  for (const char* name :
       {"members/add", "settings", "transfer", "recover/plan", "recover/apply"}) {
    EXPECT_THAT(body_error(name, R"({"a": ?})"), HasSubstr("at byte offset 6"));
    EXPECT_THAT(body_error(name, "{}x"), HasSubstr("at byte offset 2"));
  }
}

TEST(BodySyntaxTest, RejectsValuesOtherThanObjects) {
  EXPECT_THAT(body_error("settings", "[]"), HasSubstr("must be a JSON object"));
}

TEST(BodySyntaxTest, AcceptsObjectsEmptyBodiesAndUnreadBodies) {
  EXPECT_FALSE(check_body_syntax("settings", "{}\n"));
  EXPECT_FALSE(check_body_syntax("transfer", ""));
  EXPECT_FALSE(check_body_syntax("finalize", "?"));
}

}  // namespace
}  // namespace grey::kv
