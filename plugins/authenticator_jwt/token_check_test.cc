#include "token_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/hmac.h>

#include "testing_issuer.h"
#include "web_fetch.h"

namespace grey::jwt {
namespace {

namespace json = boost::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr int64_t kNowSeconds = 1'800'000'000;

class TokenCheckTest : public ::testing::Test {
 protected:
  static const TestKey& rsa() {
    static const TestKey key = TestKey::rsa("r");
    return key;
  }
  static KeySet parsed(std::initializer_list<json::object> jwks) {
    std::string error;
    return KeySet::parse(key_set_text(jwks), &error).value();
  }

  TokenCheck check(const std::string& token) const {
    return check_token(token, rules, keys, kNowSeconds * 1000);
  }
  // Null removes the claim.
  Authentication with_claim(const char* name, const json::value& value) const {
    json::object changed = claims;
    changed[name] = value;
    if (value.is_null()) changed.erase(name);
    return check(p256.sign(changed)).result;
  }
  TokenCheck with_header(const char* name, const json::value& value) const {
    json::object header = p256.header();
    header[name] = value;
    if (value.is_null()) header.erase(name);
    return check(p256.sign(header, json::serialize(claims)));
  }
  static void expect_rejected(const Authentication& result, const char* reason) {
    EXPECT_EQ(result.outcome, AuthOutcome::rejected) << reason;
    EXPECT_THAT(result.message, HasSubstr(reason));
  }

  const TestKey p256 = TestKey::p256("e");
  KeySet keys = parsed({rsa().jwk(), p256.jwk()});
  TokenRules rules{"https://issuer.example", "grey"};
  json::object claims{{"iss", "https://issuer.example"},
                      {"aud", "grey"},
                      {"sub", "alice"},
                      {"exp", kNowSeconds + 60}};
};

TEST_F(TokenCheckTest, AcceptsBothAlgorithms) {
  claims["groups"] = json::array{"dev", "ops"};
  for (const TestKey* key : {&rsa(), &p256}) {
    const Authentication result = check(key->sign(claims)).result;
    EXPECT_EQ(result.outcome, AuthOutcome::accepted) << result.message;
    EXPECT_EQ(result.name, "alice");
    EXPECT_THAT(result.groups, ElementsAre("dev", "ops"));
    EXPECT_EQ(result.expires_ms, (kNowSeconds + 60) * 1000U);
  }
}

TEST_F(TokenCheckTest, ChecksTheTimes) {
  expect_rejected(with_claim("exp", kNowSeconds), "expired");
  expect_rejected(with_claim("exp", -1e300), "expired");
  expect_rejected(with_claim("exp", nullptr), "no expiry");
  expect_rejected(with_claim("exp", "never"), "no expiry");
  expect_rejected(with_claim("nbf", kNowSeconds + 61), "not valid yet");
  expect_rejected(with_claim("nbf", "soon"), "not valid yet");
  EXPECT_EQ(with_claim("nbf", kNowSeconds + 59).outcome, AuthOutcome::accepted);
  EXPECT_EQ(with_claim("exp", 1e300).expires_ms, 253'402'300'799'000U);
}

TEST_F(TokenCheckTest, ChecksIssuerAudienceAndSubject) {
  EXPECT_EQ(with_claim("iss", "https://issuer.example/").outcome, AuthOutcome::unrecognized);
  EXPECT_EQ(with_claim("iss", nullptr).outcome, AuthOutcome::unrecognized);
  expect_rejected(with_claim("aud", "greyhound"), "another audience");
  expect_rejected(with_claim("aud", json::array{"vault"}), "another audience");
  expect_rejected(with_claim("aud", nullptr), "another audience");
  EXPECT_EQ(with_claim("aud", json::array{"vault", "grey"}).outcome, AuthOutcome::accepted);
  expect_rejected(with_claim("sub", 7), "lacks the claim sub");
  expect_rejected(with_claim("groups", json::array{"dev", 7}), "not a list of strings");
  EXPECT_THAT(with_claim("groups", "dev").groups, ElementsAre("dev"));

  rules.subject_claim = "email";
  claims["email"] = "alice@example.org";
  EXPECT_EQ(with_claim("email_verified", true).name, "alice@example.org");
  expect_rejected(with_claim("email_verified", false), "not verified");
}

TEST_F(TokenCheckTest, RefusesUnsignedTokensAndThePublicKeyAsASecret) {
  const std::string body = '.' + to_base64url(json::serialize(claims));
  expect_rejected(check(to_base64url(R"({"alg":"none"})") + body + '.').result, "not signed");
  expect_rejected(check(to_base64url(R"({"alg":"ES256"})") + body + '.').result, "is invalid");
  expect_rejected(
      check(to_base64url(R"({"alg":"ES256"})") + body + '.' + to_base64url(std::string(64, '\0')))
          .result,
      "is invalid");

  const std::string text = to_base64url(R"({"alg":"HS256","kid":"r"})") + body;
  const std::string secret = json::serialize(rsa().jwk());
  std::string mac(32, '\0');
  HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()), view_of(text).data,
       text.size(), reinterpret_cast<unsigned char*>(mac.data()), nullptr);
  expect_rejected(check(text + '.' + to_base64url(mac)).result, "not signed");
}

TEST_F(TokenCheckTest, ChecksTheHeader) {
  expect_rejected(with_header("alg", "RS256").result, "unknown key");
  expect_rejected(with_header("alg", "es256").result, "not signed");
  expect_rejected(with_header("crit", json::array{"b64"}).result, "crit");
  expect_rejected(with_header("typ", "logout+jwt").result, "type");
  EXPECT_EQ(with_header("typ", "application/AT+jwt").result.outcome, AuthOutcome::accepted);
  EXPECT_EQ(with_header("kid", nullptr).result.outcome, AuthOutcome::accepted);
  EXPECT_TRUE(with_header("kid", "next").lacks_key);
  EXPECT_FALSE(with_header("alg", "none").lacks_key);

  const TestKey foreign = TestKey::p256("e");
  json::object header = foreign.header();
  header["jwk"] = foreign.jwk();
  expect_rejected(check(foreign.sign(header, json::serialize(claims))).result, "is invalid");
}

TEST_F(TokenCheckTest, NoChangedCharacterIsAccepted) {
  const std::string token = p256.sign(claims);
  for (size_t i = 0; i < token.size(); ++i) {
    std::string changed = token;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    EXPECT_NE(check(changed).result.outcome, AuthOutcome::accepted) << i;
  }
  EXPECT_NE(check(token + "==").result.outcome, AuthOutcome::accepted);
  EXPECT_NE(check(token + ".").result.outcome, AuthOutcome::accepted);
}

TEST_F(TokenCheckTest, SkipsKeysThatAreWeakOrHaveAnotherPurpose) {
  const auto count = [](json::object key, const char* name, const json::value& value) {
    key[name] = value;
    return parsed({key}).size();
  };
  EXPECT_EQ(count(rsa().jwk(), "use", "sig"), 1U);
  EXPECT_EQ(count(rsa().jwk(), "use", "enc"), 0U);
  EXPECT_EQ(count(rsa().jwk(), "alg", "PS256"), 0U);
  EXPECT_EQ(count(rsa().jwk(), "key_ops", json::array{"encrypt"}), 0U);
  EXPECT_EQ(count(rsa().jwk(), "e", "AQ"), 0U);
  EXPECT_EQ(count(p256.jwk(), "crv", "secp256k1"), 0U);
  EXPECT_EQ(count(p256.jwk(), "y", p256.jwk().at("x")), 0U);
  EXPECT_EQ(parsed({TestKey::rsa("short", 1024).jwk()}).size(), 0U);
}

TEST(WebFetchTest, PlaintextIsAllowedOnlyOnLoopback) {
  for (const char* url : {"https://issuer.example/keys", "http://127.0.0.1:8/k", "http://[::1]:8",
                          "http://localhost/k"}) {
    EXPECT_TRUE(is_secure_url(url)) << url;
  }
  for (const char* url : {"http://issuer.example", "http://127.0.0.1.issuer.example/",
                          "http://127.0.0.1:1@issuer.example/", "file:///keys", "https://", ""}) {
    EXPECT_FALSE(is_secure_url(url)) << url;
  }
}

}  // namespace
}  // namespace grey::jwt
