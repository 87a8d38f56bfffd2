// libFuzzer target: JSON Web Tokens and key sets.
#include <cstdlib>
#include <string>

#include "grey/common/client_identity.h"
#include "testing_issuer.h"
#include "token_check.h"

namespace {

namespace jwt = grey::jwt;

void expect(bool held) {
  if (!held) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const jwt::TestKey key = jwt::TestKey::p256("k");
  static const jwt::TokenRules rules{"issuer", "grey"};
  std::string error;
  static const jwt::KeySet keys =
      jwt::KeySet::parse(jwt::key_set_text({key.jwk()}), &error).value();
  const auto is_accepted = [](const std::string& token) {
    const grey::Authentication result = jwt::check_token(token, rules, keys, 1000).result;
    const bool accepted = result.outcome == grey::AuthOutcome::accepted;
    expect(!accepted || (!result.name.empty() && result.expires_ms > 1000));
    return accepted;
  };
  const std::string input(reinterpret_cast<const char*>(data), size);
  const std::string encoded = jwt::to_base64url(input);
  const std::string claims = R"({"iss":"issuer","aud":"grey","sub":"a","exp":2)";

  // Without the private key, no input is accepted.
  expect(!is_accepted(input));
  expect(!is_accepted(encoded + '.' + jwt::to_base64url(claims + '}') + '.' + encoded));
  expect(!is_accepted(jwt::to_base64url(R"({"alg":"ES256"})") + '.' +
                      jwt::to_base64url(claims + '}') + '.' + encoded));
  // With it, the input reaches the checks of the claims.
  const std::string token = key.sign(key.header(), claims + input + '}');
  is_accepted(token);
  expect(grey::redact_secrets("(" + token + ")", SIZE_MAX) == "([secret])");

  expect(jwt::KeySet::parse(input, &error) || !error.empty());
  const std::string coordinate = jwt::to_base64url(input.substr(0, 32));
  const auto made_up = jwt::KeySet::parse(
      jwt::key_set_text({{{"kty", "RSA"}, {"n", encoded}, {"e", "AQAB"}},
                         {{"kty", "EC"}, {"crv", "P-256"}, {"x", coordinate}, {"y", coordinate}}}),
      &error);
  expect(made_up->verify(jwt::Algorithm::rs256, std::nullopt, "text", input) !=
         jwt::KeySet::Signature::valid);
  return 0;
}
