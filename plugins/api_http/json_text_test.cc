#include "json_text.h"

#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>
#include <string>

namespace grey::http {
namespace {

void expect_member_like_add_bytes(const std::string& bytes) {
  boost::json::object object;
  add_bytes(&object, "value", bytes);
  const std::string expected = boost::json::serialize(object);

  const BytesMember member("value", bytes);
  std::string text = "{";
  member.append_to(&text);
  EXPECT_EQ(text + "}", expected);
  EXPECT_EQ(member.size() + 2, expected.size());
}

TEST(BytesMemberTest, MatchesTheSerializerForEveryByte) {
  for (int byte = 0; byte < 256; ++byte) {
    expect_member_like_add_bytes(std::string(1, static_cast<char>(byte)));
    expect_member_like_add_bytes("a" + std::string(40, static_cast<char>(byte)));
  }
}

TEST(BytesMemberTest, MatchesTheSerializerForEmptyAndMultibyteText) {
  expect_member_like_add_bytes("");
  expect_member_like_add_bytes("\u00e4\u20ac\u2028/");
}

}  // namespace
}  // namespace grey::http
