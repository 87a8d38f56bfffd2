#include "access/policy.h"

#include <gtest/gtest.h>

#include <random>

#include "access/rate_limiter.h"
#include "access/rule_edits.h"
#include "access/secrets.h"
#include "grey/glue/bytes.h"
#include "testing/rule_requests.h"

namespace grey::kv {
namespace {

class PolicyTest : public ::testing::Test {
 protected:
  // The HTTP status of the change. A new token's secret is `secret`.
  uint32_t edit(const std::string& name, const std::string& body, const std::string& secret = "") {
    try {
      parse_rule_edit("access/" + name, body, {sha256(secret), 1000})(&rules);
      return 200;
    } catch (const EditError& error) {
      return error.http_status;
    }
  }
  void SetUp() override {
    edit("roles/set", R"({"name":"app","read":["a/"],"write":["w/"],"rate":5})");
    edit("tokens/create", R"({"name":"app","roles":["app"],"ttl":"1s"})", "app");
    edit("tokens/create", R"({"name":"root","roles":["admin"]})", "root");
  }
  static Presented token(const std::string& secret) {
    return {sha256(secret), "", {}, "", true, false};
  }
  Principal sign_in(const Presented& presented, uint64_t now_ms = 1000) const {
    return Policy(rules, operators).authenticate(presented, now_ms);
  }
  Principal certificate(std::vector<std::string> names) const {
    return sign_in({std::nullopt, "", std::move(names), "", true, false});
  }
  uint32_t check(const AccessRules& before, const Presented& client, bool enables) const {
    try {
      check_rule_change({before, operators}, {rules, operators}, client, enables, 1000);
      return 200;
    } catch (const EditError& error) {
      return error.http_status;
    }
  }

  AccessRules rules;
  Operators operators{
      sha256("local"), {{"node-1", "a.example.com"}}, {"{host}", "{id}.*", "{wildcard}"}};
};

TEST_F(PolicyTest, OnlyACommonNameGrantMatchesTheCommonName) {
  Presented client{std::nullopt, "", {"web.example.com"}, "", true, false};
  client.common_name = "Shop";
  ASSERT_EQ(edit("grants/add", R"({"identity":"cert:shop","roles":["app"]})"), 200U);
  ASSERT_EQ(edit("grants/add", R"({"identity":"cn:shop","roles":["app"]})"), 200U);
  EXPECT_FALSE(sign_in(client).may(KvPermission::read_key, "a/1"));
  ASSERT_EQ(edit("grants/add", R"({"identity":"cn:Shop","roles":["app"]})"), 200U);
  EXPECT_TRUE(sign_in(client).may(KvPermission::read_key, "a/1"));
  EXPECT_EQ(sign_in(client).identity, "cn:Shop");
  ASSERT_EQ(edit("grants/add", R"({"identity":"cert:web.example.com","roles":["app"]})"), 200U);
  EXPECT_EQ(sign_in(client).identity, "cert:web.example.com");
}

TEST_F(PolicyTest, ATokenHasItsRolesUntilItExpires) {
  const Principal app = sign_in(token("app"), 1999);
  EXPECT_EQ(app.identity, "token:app");
  EXPECT_TRUE(app.may(KvPermission::read_key, "a/1"));
  EXPECT_FALSE(app.may(KvPermission::read_key, "a"));
  EXPECT_FALSE(app.may(KvPermission::read_key, "w/1"));
  EXPECT_FALSE(app.may(KvPermission::write_key, "a/1"));
  EXPECT_FALSE(sign_in(token("app"), 2000).may(KvPermission::connect));
}

TEST_F(PolicyTest, ExpiredTokensGoOldestFirstAndOnlyForSpace) {
  using Names = std::vector<std::string>;
  edit("tokens/create", R"({"name":"a-later","roles":["app"],"ttl":"2s"})", "later");
  edit("tokens/create", R"({"name":"spared","roles":["app"],"ttl":"1ms"})", "spared");
  edit("tokens/create", R"({"name":"valid","roles":["app"],"ttl":"1h"})", "valid");
  const size_t bytes = encode_access_rules(rules).size();
  EXPECT_EQ(drop_expired_tokens(&rules, bytes, "spared", 9000), Names{});
  EXPECT_EQ(drop_expired_tokens(&rules, bytes - 1, "spared", 9000), Names{"app"});
  EXPECT_EQ(drop_expired_tokens(&rules, 0, "spared", 9000), Names{"a-later"});
  EXPECT_EQ(rules.tokens.size(), 3U);
}

TEST_F(PolicyTest, BadCredentialsDoNotFallBackToOtherRights) {
  edit("grants/add", R"({"identity":"anonymous","roles":["app"]})");
  EXPECT_TRUE(sign_in({}).may(KvPermission::read_key, "a/1"));
  Presented wrong = token("wrong");
  wrong.certificate_names = {"a.example.com"};
  EXPECT_FALSE(sign_in(wrong).may(KvPermission::read_key, "a/1"));
  Presented misnamed = token("root");
  misnamed.token_name = "app";
  EXPECT_FALSE(sign_in(misnamed).may(KvPermission::connect));
}

TEST_F(PolicyTest, PlaintextTokensNeedALocalClientOrPermission) {
  Presented plain = token("root");
  plain.encrypted = false;
  EXPECT_FALSE(sign_in(plain).admin);
  edit("enable", R"({"allow_plaintext":true})");
  EXPECT_TRUE(sign_in(plain).admin);
  edit("enable", "{}");
  plain.local = true;
  EXPECT_TRUE(sign_in(plain).admin);
}

TEST_F(PolicyTest, TheLocalTokenWorksOnlyOnTheNode) {
  Presented local = token("local");
  EXPECT_FALSE(sign_in(local).admin);
  local.local = true;
  EXPECT_TRUE(sign_in(local).admin);
}

TEST_F(PolicyTest, CertificatesGetRolesByGrantOrAsANode) {
  edit("grants/add", R"({"identity":"cert:*.Apps","roles":["app"]})");
  EXPECT_EQ(certificate({"other", "web.eu.apps"}).identity, "cert:web.eu.apps");
  EXPECT_EQ(certificate({"web.apps"}).roles, NameSet{"app"});
  for (const char* name : {"apps", ".apps", "webapps", "web.apps.com", "*.example.com"}) {
    EXPECT_TRUE(certificate({name}).roles.empty()) << name;
  }
  EXPECT_TRUE(certificate({"node-1.internal"}).admin);
  EXPECT_FALSE(certificate({"a.example.com", "*.example.com"}).admin);
}

TEST_F(PolicyTest, AnonymousRolesDoNotChangeATokensRate) {
  edit("roles/set", R"({"name":"open","read":["p/"]})");
  edit("roles/set", R"({"name":"fast","rate":50})");
  edit("grants/add", R"({"identity":"anonymous","roles":["open"]})");
  edit("tokens/create", R"({"name":"two","roles":["app","fast"]})", "two");
  edit("tokens/create", R"({"name":"free","roles":["app","open"]})", "free");
  EXPECT_EQ(sign_in(token("app")).rights.rate, 5U);
  EXPECT_EQ(sign_in(token("two")).rights.rate, 50U);
  EXPECT_EQ(sign_in(token("free")).rights.rate, 0U);
}

TEST(PrincipalTest, AnAllowedRangeHoldsOnlyReadableKeys) {
  std::mt19937 random(31);
  const auto text = [&random] {
    std::string bytes(random() % 4, 'a');
    for (char& byte : bytes) byte = "\0ab\xff"[random() % 4];
    return bytes;
  };
  int checked = 0;
  for (int round = 0; round < 200'000; ++round) {
    Principal principal;
    principal.rights.read = {text() + "a", text() + "\xff"};
    const std::string start = text();
    const std::string end = text();
    const std::string key = text();
    if (!principal.may_use_range(KvPermission::read_key, start, end) || key < start ||
        (!end.empty() && key >= end))
      continue;
    ++checked;
    ASSERT_TRUE(principal.may(KvPermission::read_key, key));
  }
  EXPECT_GT(checked, 100);
}

TEST_F(PolicyTest, NoChangeLocksTheOperatorOut) {
  const AccessRules off = rules;
  edit("enable", "{}");
  EXPECT_EQ(check(off, {}, true), 409U);
  EXPECT_EQ(check(off, token("app"), true), 409U);
  EXPECT_EQ(check(off, token("root"), true), 200U);
  const AccessRules enabled = rules;
  edit("tokens/revoke", R"({"name":"root"})");
  EXPECT_EQ(check(enabled, token("root"), false), 409U);
  edit("tokens/create", R"({"name":"next","roles":["admin"]})", "next");
  EXPECT_EQ(check(enabled, token("root"), false), 200U);
  EXPECT_EQ(check(enabled, {}, false), 403U) << "admitted by a node with older rules";
}

TEST_F(PolicyTest, InvalidChangesAreRefused) {
  const AccessRules before = rules;
  for (const char* body : {R"({"name":"admin"})", R"({"name":"a b"})",
                           R"({"name":"x","raed":[""]})", R"({"name":"x","read":"a"})",
                           R"({"name":"x","rate":-1})", R"({"name":"x","cluster":"all"})", "[]"}) {
    EXPECT_EQ(edit("roles/set", body), 400U) << body;
  }
  EXPECT_EQ(edit("tokens/create", R"({"name":"x","roles":["typo"]})"), 400U);
  EXPECT_EQ(edit("tokens/create", R"({"name":"x","roles":["app"],"ttl":"0s"})"), 400U);
  EXPECT_EQ(edit("tokens/create", R"({"name":"app","roles":["app"]})", "other"), 409U);
  EXPECT_EQ(edit("grants/add", R"({"identity":"cert:*","roles":["app"]})"), 400U);
  EXPECT_EQ(edit("roles/delete", R"({"name":"app"})"), 409U);
  EXPECT_EQ(rules, before);
}

TEST_F(PolicyTest, RulesSurviveEncodingAndNoTruncationDecodes) {
  edit("grants/add", R"({"identity":"cert:web","roles":["app"]})");
  edit("enable", R"({"allow_plaintext":true})");
  rules.generation = 7;
  const std::string bytes = encode_access_rules(rules);
  AccessRules decoded;
  ASSERT_TRUE(decode_access_rules(view_of(bytes), &decoded).ok());
  EXPECT_EQ(decoded, rules);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_access_rules(view_of(bytes.substr(0, size)), &decoded).ok()) << size;
  }
}

TEST_F(PolicyTest, ARotatedSecretWorksUntilItsOverlapEnds) {
  ASSERT_EQ(edit("tokens/rotate", R"({"name":"root"})", "second"), 200U);
  EXPECT_EQ(sign_in(token("second")).identity, "token:root");
  EXPECT_EQ(sign_in(token("second")).expires_ms, 0U);
  EXPECT_EQ(sign_in(token("root"), 3'600'999).identity, "token:root");
  EXPECT_EQ(sign_in(token("root")).expires_ms, 3'601'000U);
  EXPECT_NE(sign_in(token("root"), 3'601'000).rejection, nullptr);
  const AccessRules once = rules;
  EXPECT_EQ(edit("tokens/rotate", R"({"name":"root"})", "second"), 200U);
  EXPECT_EQ(rules, once);
}

TEST_F(PolicyTest, ALaterRotationShortensEarlierOverlapsButNeverExtendsThem) {
  edit("tokens/rotate", R"({"name":"root","overlap":"10s"})", "second");
  edit("tokens/rotate", R"({"name":"root","overlap":"20s"})", "third");
  EXPECT_EQ(sign_in(token("root")).expires_ms, 11'000U);
  EXPECT_EQ(sign_in(token("second")).expires_ms, 21'000U);
  edit("tokens/rotate", R"({"name":"root","overlap":"0"})", "fourth");
  for (const char* old : {"root", "second", "third"}) {
    EXPECT_NE(sign_in(token(old), 0).rejection, nullptr) << old;
  }
  for (int i = 0; i < 9; ++i) {
    EXPECT_EQ(edit("tokens/rotate", R"({"name":"root"})", std::to_string(i)), i < 8 ? 200U : 409U);
  }
}

TEST_F(PolicyTest, AnOldSecretOutlastsNeitherThePreviousNorTheNewExpiry) {
  edit("tokens/rotate", R"({"name":"app","ttl":"1d"})", "renewed");
  EXPECT_EQ(sign_in(token("app")).expires_ms, 2000U);
  EXPECT_EQ(sign_in(token("renewed")).expires_ms, 86'401'000U);
  edit("tokens/rotate", R"({"name":"root","ttl":"5s"})", "brief");
  EXPECT_EQ(sign_in(token("root")).expires_ms, 6000U);
  rules.tokens["app"].expires_ms = 500;
  EXPECT_EQ(edit("tokens/rotate", R"({"name":"app"})", "late"), 409U);
}

TEST_F(PolicyTest, OnlyAPendingOverlapChangesTheStoredFormat) {
  AccessRules small{1, KvAccessMode::off, false, {}, {}, {}};
  small.tokens["t"] = {{}, {}, 2, 3};
  const auto u32 = [](char low) { return low + std::string(3, '\0'); };
  const auto u64 = [](char low) { return low + std::string(7, '\0'); };
  EXPECT_EQ(encode_access_rules(small), '\1' + u64(1) + std::string(2, '\0') + u32(0) + u32(1) +
                                            u32(1) + "t" + std::string(32, '\0') + u32(0) + u64(2) +
                                            u64(3) + u32(0));
  rules.generation = 7;
  edit("tokens/rotate", R"({"name":"root"})", "second");
  const std::string bytes = encode_access_rules(rules);
  EXPECT_EQ(bytes[0], 2);
  AccessRules decoded;
  ASSERT_TRUE(decode_access_rules(view_of(bytes), &decoded).ok());
  EXPECT_EQ(decoded, rules);
  drop_ended_overlaps(&rules, 3'601'000);
  EXPECT_EQ(encode_access_rules(rules)[0], 1);
}

TEST(RateBucketTest, AllowsOneSecondsBurstAndThenTheRate) {
  RateBucket bucket;
  const auto taken = [&bucket](uint64_t now_ms) {
    int count = 0;
    while (count < 100 && bucket.take(10, now_ms * 1'000'000)) ++count;
    return count;
  };
  EXPECT_EQ(taken(5000), 10);
  EXPECT_EQ(taken(5300), 3);
  EXPECT_EQ(taken(60'000), 10);
}

TEST(PrincipalTest, OnePrefixMustCoverAWholeRange) {
  Principal principal;
  principal.rights = {{"a", "b", "\xff"}, {""}};
  const auto may_read = [&](const char* start, const char* end) {
    return principal.may_use_range(KvPermission::read_key, start, end);
  };
  EXPECT_TRUE(may_read("a", "b"));
  EXPECT_TRUE(may_read("a1", "a2"));
  EXPECT_TRUE(may_read("\xff", ""));
  EXPECT_FALSE(may_read("a", "b1"));
  EXPECT_FALSE(may_read("a", ""));
  EXPECT_FALSE(may_read("", "b"));
  EXPECT_TRUE(principal.may_use_range(KvPermission::write_key, "", ""));
}

TEST(PrincipalTest, AnyKeyNeedsAnOverlappingPrefix) {
  Principal principal;
  principal.rights.write = {"a/b/"};
  for (const char* prefix : {"", "a/", "a/b/", "a/b/c"}) {
    EXPECT_TRUE(principal.may_use_any(KvPermission::write_key, prefix)) << prefix;
    EXPECT_FALSE(principal.may_use_any(KvPermission::read_key, prefix)) << prefix;
  }
  EXPECT_FALSE(principal.may_use_any(KvPermission::write_key, "a/c"));
}

}  // namespace
}  // namespace grey::kv
