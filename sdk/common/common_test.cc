#include <gtest/gtest.h>

#include "grey/common/base64.h"
#include "grey/common/client_identity.h"
#include "grey/common/text.h"

namespace grey {
namespace {

TEST(Base64, KnowsTheRfcVectors) {
  const std::pair<const char*, const char*> vectors[] = {{"", ""},
                                                         {"f", "Zg=="},
                                                         {"fo", "Zm8="},
                                                         {"foo", "Zm9v"},
                                                         {"foob", "Zm9vYg=="},
                                                         {"fooba", "Zm9vYmE="},
                                                         {"foobar", "Zm9vYmFy"}};
  for (const auto& [plain, encoded] : vectors) {
    EXPECT_EQ(to_base64(plain), encoded);
    EXPECT_EQ(from_base64(encoded), plain);
  }
}

TEST(Base64, KeepsEveryByte) {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes.push_back(static_cast<char>(byte));
  EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
}

TEST(Base64, RefusesWhatIsNotBase64) {
  for (const char* text : {"Z", "Zg", "Zg=", "====", "Z===", "Zg==Zg==", "Zm9*", "=m9v", "Zm 9"}) {
    EXPECT_EQ(from_base64(text), std::nullopt) << text;
  }
}

TEST(Utf8, TellsTextFromBytes) {
  for (const char* good : {"", "plain", "gr\xC3\xBCn", "\xE2\x82\xAC", "\xF0\x9F\x98\x80"}) {
    EXPECT_TRUE(is_utf8(good)) << good;
  }
  // A bare continuation, overlong forms, a surrogate, beyond U+10FFFF, cut sequences.
  for (const char* bad :
       {"\x80", "\xC0\xAF", "\xC1\xBF", "\xE0\x80\xAF", "\xF0\x80\x80\xAF", "\xED\xA0\x80",
        "\xF4\x90\x80\x80", "\xF5", "\xFF", "\xC3", "\xE2\x82", "\xC3(", "\xE2\x82("}) {
    EXPECT_FALSE(is_utf8(bad)) << bad;
    for (size_t ascii = 1; ascii < 20; ++ascii) {
      EXPECT_FALSE(is_utf8(std::string(ascii, 'a') + std::string(bad) + "trailing")) << bad;
    }
  }
}

TEST(JsonString, EscapesAndRepairs) {
  EXPECT_EQ(json_string("a\"b\\c\n\x01\x7f"), R"("a\"b\\c\n\u0001\u007f")");
  EXPECT_EQ(json_string("\xC3\xBC\xFF"), "\"\xC3\xBC\xEF\xBF\xBD\"");
}

TEST(RedactSecrets, MasksSecretsBeforeItTruncates) {
  const std::string secret = "grey_" + std::string(64, 'a');
  EXPECT_EQ(redact_secrets("x " + secret + " y", 100), "x [secret] y");
  EXPECT_EQ(redact_secrets(secret.substr(0, 50), 10), "[secret]");
  EXPECT_EQ(redact_secrets("grey_cafe and more", 9), "grey_cafe...");
}

TEST(EditDistance, CountsEachKindOfEdit) {
  EXPECT_EQ(edit_distance("", "abc"), 3U);
  for (const char* typo : {"shard", "shardss", "sharts", "shadrs"}) {
    EXPECT_EQ(edit_distance(typo, "shards"), 1U) << typo;
  }
  EXPECT_EQ(edit_distance("kitten", "sitting"), 3U);
}

}  // namespace
}  // namespace grey
