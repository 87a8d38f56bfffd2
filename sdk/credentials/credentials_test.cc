#include "grey/credentials/credentials.h"

#include <gmock/gmock.h>

#include "testing/test_authority.h"

namespace grey::credentials {
namespace {

using testing::HasSubstr;
constexpr uint64_t kNow = TestAuthority::kNowMs;
constexpr uint64_t kDay = 86'400'000;
const std::vector<Role> kBoth = {Role::server, Role::client};

class CredentialsTest : public testing::Test {
 protected:
  // What is wrong with these, or nothing.
  std::string fault(const CredentialTexts& texts, const std::vector<Role>& roles = kBoth) {
    CredentialError error;
    return Credentials::make(texts, roles, {kNow}, &error) ? "" : error.key + " " + error.message;
  }

  // Whether an authority in `ca_file` vouches for the certificate.
  std::string verify(const std::string& ca_file, const std::string& certificate,
                     const std::string& crl = "") {
    std::string error;
    const Trust trust(parse_certificates(ca_file, &error),
                      crl.empty() ? std::vector<CrlPtr>() : parse_revocations(crl, &error));
    return trust.verify(parse_certificates(certificate, &error).front().get(), nullptr,
                        Role::client, {kNow});
  }

  TestAuthority authority_{"Grey CA"};
  const TestPair node_ = authority_.issue({.common_name = "node-1.grey.internal"});
};

TEST_F(CredentialsTest, WhatTheGuidesCommandsMakeIsAccepted) {
  EXPECT_EQ(fault({node_.certificate, node_.key, authority_.certificate(), {}}), "");
  EXPECT_EQ(fault({node_.certificate, node_.key, {}, {}}), "");
}

// All who press Enter at openssl's questions get authorities of one name.
TEST_F(CredentialsTest, TwoAuthoritiesOfOneNameAreBothBelieved) {
  TestAuthority second("Grey CA");
  const std::string both = authority_.certificate() + second.certificate();
  EXPECT_EQ(verify(both, node_.certificate), "");
  EXPECT_EQ(verify(both, second.issue({.common_name = "node-2"}).certificate), "");
  EXPECT_THAT(verify(second.certificate(), node_.certificate), HasSubstr("not signed by a CA"));
}

TEST_F(CredentialsTest, EachFaultIsToldByItsFile) {
  const std::string& ca = authority_.certificate();
  const TestPair other = authority_.issue({.common_name = "node-2"});
  const TestPair expired = authority_.issue({.common_name = "old", .expires_ms = kNow - kDay});
  const TestPair early = authority_.issue({.common_name = "new", .begins_ms = kNow + kDay});
  EXPECT_EQ(fault({"", node_.key, ca, {}}), "security.tls.cert_file contains no PEM certificate");
  EXPECT_EQ(fault({node_.certificate, "x", ca, {}}),
            "security.tls.key_file contains no PEM private key");
  EXPECT_EQ(fault({node_.certificate, node_.key, "x", {}}),
            "security.tls.ca_file contains no PEM certificate");
  EXPECT_EQ(fault({node_.certificate, node_.key, "", {}}),
            "security.tls.ca_file contains no PEM certificate");
  EXPECT_EQ(fault({node_.certificate, node_.key, ca, ""}),
            "security.tls.crl_file contains no PEM revocation list");
  EXPECT_EQ(fault({node_.certificate, node_.key, ca, "x"}),
            "security.tls.crl_file contains no PEM revocation list");
  EXPECT_THAT(fault({node_.certificate, other.key, ca, {}}),
              HasSubstr("security.tls.key_file does not match the certificate"));
  EXPECT_THAT(fault({expired.certificate, expired.key, ca, {}}),
              HasSubstr("security.tls.cert_file has expired (valid until 2023-11-13"));
  EXPECT_THAT(fault({early.certificate, early.key, ca, {}}),
              HasSubstr("is not valid before 2023-11-15"));
  EXPECT_THAT(fault({node_.certificate, node_.key, TestAuthority("Other").certificate(), {}}),
              HasSubstr("security.tls.cert_file is not signed by a CA"));
  std::string damaged = node_.certificate;
  damaged[damaged.size() / 2] = '!';
  EXPECT_THAT(fault({damaged, node_.key, ca, {}}), HasSubstr("invalid certificate at position 1"));
}

TEST_F(CredentialsTest, AnExpiredCertificateCountsAsLongAsItIsAllowed) {
  const TestPair expired = authority_.issue(
      {.common_name = "old", .begins_ms = kNow - 3 * kDay, .expires_ms = kNow - kDay});
  const CredentialTexts texts = {expired.certificate, expired.key, authority_.certificate(), {}};
  CredentialError error;
  EXPECT_FALSE(Credentials::make(texts, kBoth, {kNow, kDay - 1000}, &error));
  EXPECT_TRUE(Credentials::make(texts, kBoth, {kNow, kDay + 1000}, &error)) << error.message;
}

TEST_F(CredentialsTest, AnotherUseThanTheCertificatesIsRefused) {
  const TestPair server =
      authority_.issue({.common_name = "node-1", .extended_key_usage = "serverAuth"});
  const CredentialTexts texts = {server.certificate, server.key, authority_.certificate(), {}};
  EXPECT_EQ(fault(texts, {Role::server}), "");
  EXPECT_THAT(fault(texts), HasSubstr("not valid for this purpose"));
}

// A list is applied after its time, too, and whatever other authority has the same name.
TEST_F(CredentialsTest, ARevokedCertificateIsRefused) {
  const std::string list = authority_.revoke(node_.certificate);
  TestAuthority second("Grey CA");
  EXPECT_EQ(verify(authority_.certificate(), node_.certificate, list), "has been revoked");
  EXPECT_EQ(verify(authority_.certificate(), node_.certificate, second.revoke(node_.certificate)),
            "");
  EXPECT_EQ(verify(second.certificate() + authority_.certificate(), node_.certificate, list),
            "has been revoked");
}

TEST_F(CredentialsTest, ACertificateTellsItsNames) {
  const auto names = [&](const TestLeaf& leaf) {
    std::string error;
    const std::string pem = authority_.issue(leaf).certificate;
    return describe_certificate(parse_certificates(pem, &error).front().get()).names;
  };
  using Names = std::vector<std::string>;
  EXPECT_EQ(names({.common_name = "Node-1.Grey.internal"}), Names{"node-1.grey.internal"});
  EXPECT_EQ(names({"cn", {"DNS:a.example", "IP:10.0.0.1"}}), (Names{"a.example", "10.0.0.1"}));
  EXPECT_EQ(names({"cn", {"IP:fe80:0::1"}}), (Names{"fe80::1", "cn"}));
  EXPECT_EQ(names({"10.0.0.1", {"IP:10.0.0.1"}}), Names{"10.0.0.1"});
  EXPECT_EQ(names({.common_name = "two words"}), Names{});
}

}  // namespace
}  // namespace grey::credentials
