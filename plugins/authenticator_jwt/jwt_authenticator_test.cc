#include "jwt_authenticator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <optional>

#include "grey/testkit/fake_host.h"
#include "testing_issuer.h"

namespace grey::jwt {
namespace {

class JwtAuthenticatorTest : public ::testing::Test {
 protected:
  void SetUp() override {
    host.settings = {
        {"issuer", "issuer"}, {"audience", "grey"}, {"subject_claim", "sub"}, {"jwks_file", file}};
    host.on_log = [](std::string_view /*line*/) {};
  }
  void TearDown() override {
    bool has_stopped = false;
    plugin->stop(completion([&](Status /*status*/) { has_stopped = true; }));
    EXPECT_TRUE(host.fake_loop().run_until([&] { return has_stopped; }));
  }

  void write_keys(const std::string& text) const {
    std::ofstream(file + ".new") << text;
    std::filesystem::rename(file + ".new", file);
  }
  AuthOutcome outcome_for(const TestKey& key) {
    struct Done final : AuthDone {
      void done(const AuthResult* result) noexcept override { outcome = result->outcome; }
      std::optional<AuthOutcome> outcome;
    } done;
    const std::string token =
        key.sign({{"iss", "issuer"}, {"aud", "grey"}, {"sub", "alice"}, {"exp", 1e11}});
    query_interface<Authenticator>(plugin.get())->authenticate(view_of(token), &done);
    EXPECT_FALSE(done.outcome);
    EXPECT_TRUE(host.fake_loop().run_until([&] { return done.outcome.has_value(); }));
    return done.outcome.value();
  }

  testkit::FakeHost host;
  const std::string file = host.fake_files().folder() + "/keys.json";
  const Ref<JwtAuthenticator> plugin = make_ref<JwtAuthenticator>(&host);
  const TestKey first = TestKey::p256("first");
  const TestKey second = TestKey::p256("second");
  ErrorText error = empty_error_text();
};

TEST_F(JwtAuthenticatorTest, ANewKeyWorksAtOnceAndReplacesTheOldOne) {
  write_keys(key_set_text({first.jwk()}));
  ASSERT_TRUE(plugin->start(&error).ok());
  EXPECT_EQ(outcome_for(first), AuthOutcome::accepted);
  EXPECT_EQ(outcome_for(second), AuthOutcome::rejected);
  write_keys(key_set_text({second.jwk()}));
  EXPECT_EQ(outcome_for(second), AuthOutcome::accepted);
  EXPECT_EQ(outcome_for(first), AuthOutcome::rejected);
}

TEST_F(JwtAuthenticatorTest, ABrokenFileKeepsTheLastKeysButAnEmptySetRevokesThem) {
  ASSERT_TRUE(plugin->start(&error).ok());
  EXPECT_EQ(outcome_for(first), AuthOutcome::unavailable);
  write_keys(key_set_text({first.jwk()}));
  EXPECT_EQ(outcome_for(first), AuthOutcome::accepted);
  write_keys("{");
  EXPECT_EQ(outcome_for(second), AuthOutcome::unavailable);
  EXPECT_EQ(outcome_for(first), AuthOutcome::accepted);
  write_keys(key_set_text({}));
  EXPECT_EQ(outcome_for(second), AuthOutcome::rejected);
  EXPECT_EQ(outcome_for(first), AuthOutcome::rejected);
  write_keys("{");
  EXPECT_EQ(outcome_for(second), AuthOutcome::unavailable);
  EXPECT_EQ(outcome_for(first), AuthOutcome::rejected) << "an outage must not undo the removal";
}

TEST(KeySourceTest, MessagesOmitTheQuery) {
  EXPECT_EQ(KeySource({"", "", "https://a.example/keys?key=secret", "", ""}).name(),
            "https://a.example/keys");
}

TEST_F(JwtAuthenticatorTest, RefusesIncompleteOrInsecureOptions) {
  const auto refusal = [this] { return plugin->start(&error).ok() ? "" : std::string(error.text); };
  host.settings["jwks_url"] = "http://issuer.example/keys";
  EXPECT_THAT(refusal(), ::testing::HasSubstr("either jwks_file or jwks_url"));
  host.settings.erase("jwks_file");
  EXPECT_THAT(refusal(), ::testing::HasSubstr("jwks_url must be an https URL"));
  host.settings.erase("jwks_url");
  EXPECT_THAT(refusal(), ::testing::HasSubstr("issuer must be an https URL"));
  host.settings.erase("audience");
  EXPECT_THAT(refusal(), ::testing::HasSubstr("must be set"));
}

}  // namespace
}  // namespace grey::jwt
