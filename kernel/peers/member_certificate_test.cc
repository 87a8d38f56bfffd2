// Whom a certificate is held against: the member as the cluster has recorded it, not the name that
// the other side gives itself.
#include "grey/certificate.h"
#include "grey/peers.h"
#include "peers/peer_links_fixture.h"

namespace greyd {
namespace {

class Certificate final : public Borrowed<grey::PeerCertificate> {
 public:
  explicit Certificate(std::string name) : name_(std::move(name)) {}
  uint32_t name_count() noexcept override { return 1; }
  const char* name(uint32_t) noexcept override { return name_.c_str(); }
  const char* issuer() noexcept override { return "authority"; }
  uint64_t expires_ms() noexcept override { return 0; }
  const uint8_t* fingerprint() noexcept override { return nullptr; }

 private:
  const std::string name_;
};

// Only its certificate is asked for.
class CertifiedStream final : public Borrowed<grey::Stream> {
 public:
  explicit CertifiedStream(const std::string& name) : certificate_(name) {}
  grey::Object* query(const char* interface_id) noexcept override {
    const bool known = std::string_view(interface_id) == grey::PeerCertificate::kInterfaceId;
    return known ? &certificate_ : nullptr;
  }
  grey::Loop* loop() noexcept override { return nullptr; }
  void set_handler(grey::StreamHandler*) noexcept override {}
  grey::Status write(grey::ByteView) noexcept override { return grey::ok_status(); }
  grey::Status write_buffer(const grey::BufferRef*) noexcept override { return grey::ok_status(); }
  uint64_t unsent_bytes() noexcept override { return 0; }
  void pause_reading() noexcept override {}
  void resume_reading() noexcept override {}
  void close() noexcept override {}
  void abort() noexcept override {}
  const char* remote_address() noexcept override { return ""; }

 private:
  Certificate certificate_;
};

class MemberCertificateTest : public PeerLinksTest {
 protected:
  MemberCertificateTest() {
    harness_.loops.on(0, [&] { links_.assign(2, "10.0.0.2:9080", "node-2", nullptr); });
  }
  // What is said of a certificate for `name` at the other end of a link with member 2, which calls
  // itself `calls_itself`.
  Refusal refusal(const std::string& name, const char* calls_itself) {
    CertifiedStream stream(name);
    grey::PeerInfo hello = {};
    std::snprintf(hello.node_id, sizeof(hello.node_id), "%s", calls_itself);
    std::snprintf(hello.raft_address, sizeof(hello.raft_address), "%s:9080", calls_itself);
    return links_.certificate_refusal(&stream, 2, &hello);
  }

  PeerLinks& links_ = *add(1, 101).links;
};

TEST_F(MemberCertificateTest, IsHeldAgainstTheRecordedMember) {
  EXPECT_FALSE(refusal("node-2", "node-2"));
  EXPECT_FALSE(refusal("node-2", "client-7")) << "what it calls itself does not count";
  const Refusal impostor = refusal("client-7", "client-7");
  EXPECT_EQ(impostor.code, RefusalCode::certificate);
  EXPECT_NE(impostor.text.find("is not valid for node-2 at 10.0.0.2"), std::string::npos)
      << impostor.text;
}

TEST_F(MemberCertificateTest, BeforeAMemberIsRecordedItsOwnWordCounts) {
  harness_.loops.on(0, [&] { links_.assign(2, "10.0.0.2:9080", "", nullptr); });
  EXPECT_FALSE(refusal("node-5", "node-5"));
  EXPECT_TRUE(refusal("client-7", "node-5"));
}

}  // namespace
}  // namespace greyd
