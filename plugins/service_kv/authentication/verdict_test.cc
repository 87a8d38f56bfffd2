#include "authentication/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>

#include "authentication/verdict_cache.h"
#include "grey/glue/bytes.h"

namespace grey::kv {
namespace {

Verdict verdict_of(AuthOutcome outcome, std::string_view name, const char* message = nullptr,
                   std::vector<ByteView> groups = {}, uint64_t expires_ms = 0) {
  const AuthResult result{sizeof(result), outcome,       message,   view_of(name),
                          groups.data(),  groups.size(), expires_ms};
  return read_auth_result(result, "sso", "the-secret-token", 1000);
}

TokenHash numbered_hash(uint32_t number) {
  TokenHash hash{};
  std::memcpy(hash.data(), &number, sizeof(number));
  return hash;
}

TEST(VerdictTest, AnAuthenticatorsResultIsValidated) {
  const Verdict accepted = verdict_of(AuthOutcome::accepted, "Alice", nullptr,
                                      {view_of("ops"), view_of(""), view_of("a\nb")}, 5000);
  EXPECT_EQ(accepted.identity, "user:Alice");
  EXPECT_THAT(accepted.groups, ::testing::ElementsAre("group:ops"));
  EXPECT_EQ(accepted.recheck_ms, 5000U);
  for (const std::string& name : {std::string(), std::string("a\n"), std::string("\xff"),
                                  std::string(kMaxExternalNameBytes + 1, 'a')}) {
    EXPECT_EQ(verdict_of(AuthOutcome::accepted, name).outcome, AuthOutcome::rejected);
  }
  EXPECT_FALSE(verdict_of(AuthOutcome::accepted, "alice", nullptr, {}, 1000).is_accepted());
  EXPECT_EQ(verdict_of(AuthOutcome{9}, "alice").outcome, AuthOutcome::rejected);
}

TEST(VerdictTest, AMessageNamesThePluginButNotTheToken) {
  EXPECT_EQ(verdict_of(AuthOutcome::rejected, "", "no\r\nway").message, "sso: no  way");
  EXPECT_THAT(verdict_of(AuthOutcome::rejected, "", "bad: the-secret-token").message,
              ::testing::HasSubstr("withheld"));
}

TEST(VerdictTest, AnOutageExtendsAnAcceptanceOnlyWithinTheGraceAndTheExpiry) {
  const auto lasting = std::make_shared<Verdict>(verdict_of(AuthOutcome::accepted, "alice"));
  EXPECT_TRUE(unavailable_verdict("", lasting, kUnverifiedTokenGraceMs)->is_accepted());
  EXPECT_FALSE(unavailable_verdict("", lasting, kUnverifiedTokenGraceMs + 1000)->is_accepted());
  lasting->expires_ms = 2000;
  EXPECT_FALSE(unavailable_verdict("", lasting, 2000)->is_accepted());
}

TEST(VerdictCacheTest, BadTokensDoNotEvictGoodOnesAndMemoryIsBounded) {
  VerdictCache cache;
  const auto good = std::make_shared<Verdict>(verdict_of(AuthOutcome::accepted, "alice"));
  const auto bad = std::make_shared<Verdict>(verdict_of(AuthOutcome::rejected, ""));
  cache.store(numbered_hash(0), good);
  for (uint32_t i = 1; i <= 100'000; ++i) cache.store(numbered_hash(i), bad);
  EXPECT_EQ(cache.find(numbered_hash(0)), good);
  EXPECT_EQ(cache.find(numbered_hash(1)), nullptr);
  EXPECT_LT(cache.bytes(), VerdictCache::kRefusedBytes + 1000);
  for (uint32_t i = 1; i <= 100'000; ++i) cache.store(numbered_hash(i), good);
  EXPECT_EQ(cache.find(numbered_hash(0)), nullptr);
  EXPECT_LE(cache.bytes(), VerdictCache::kAcceptedBytes);
}

}  // namespace
}  // namespace grey::kv
