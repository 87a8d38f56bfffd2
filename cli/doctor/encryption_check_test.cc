#include "doctor/doctor_fixture.h"

namespace greyctl::doctor {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

class EncryptedDoctor : public Doctor {
 protected:
  EncryptedDoctor() {
    set_b(R"("state":"encrypted")");
    for (const std::string node : {"0", "1", "2"})
      set("/nodes/" + node + "/config/security.tls.enabled", "true");
    set_repository(true, kNowMs);
  }
  void set_b(const std::string& fields) {
    documents_.encryption.body =
        json::parse(R"({"nodes":[{"id":"a", "state":"encrypted"}, {"id":"b", )" + fields + "}]}");
  }
  void set_repository(const json::value& encrypted, int64_t updated_ms) {
    documents_.status.body.as_object()["backups"] = json::array{json::object{
        {"repository", "/backup"}, {"encrypted", encrypted}, {"updated_ms", updated_ms}}};
  }
};

TEST_F(EncryptedDoctor, PassesOnlyIfEveryNodeIsKnownToBeEncrypted) {
  EXPECT_THAT(checks_with("passed"), Contains("encryption"));
  set_b(R"("state":"unknown", "error":"unreachable")");
  EXPECT_THAT(checks_with("unknown"), ElementsAre("encryption"));
  set_b(R"("state":"encrypted", "key_check_pending":true)");
  EXPECT_THAT(checks_with("unknown"), ElementsAre("encryption"));
  set_b(R"("state":"off")");
  EXPECT_THAT(findings(), ElementsAre("warning encryption.node_off b"));
  set_b(R"("state":"partial", "plaintext_bytes":1, "old_key_bytes":1, "quarantine_bytes":1)");
  EXPECT_THAT(findings(),
              ElementsAre("warning encryption.plaintext b", "warning encryption.quarantine b",
                          "advice encryption.old_keys b"));
}

TEST_F(EncryptedDoctor, AKeyBesideTheDataIsAdvice) {
  documents_.diagnostics.body.at("nodes").at(1).as_object()["notices"] =
      json::array{"other", "the master key file /key is on the same file system as the data"};
  EXPECT_THAT(findings(), ElementsAre("advice encryption.key_beside_data b"));
}

TEST_F(EncryptedDoctor, WarnsOfPlaintextLinks) {
  set("/nodes/2/config/security.tls.enabled", "false");
  EXPECT_THAT(findings(), Contains("warning encryption.peer_links c"));
}

TEST_F(EncryptedDoctor, WarnsOfBackupsThatMayBePlaintext) {
  set_repository(false, kNowMs);
  EXPECT_THAT(findings(), ElementsAre("warning encryption.backups"));
  set_repository(nullptr, kNowMs);
  EXPECT_THAT(text(), HasSubstr("not known to be encrypted"));
  set_repository(true, kNowMs - 2 * kHourMs);
  EXPECT_THAT(findings(), ElementsAre("warning encryption.snapshot"));
  documents_.encryption.body = json::parse(R"({"nodes":[{"id":"a", "state":"off"}]})");
  EXPECT_THAT(findings(), ElementsAre());
}

}  // namespace
}  // namespace greyctl::doctor
