#include "tls_session.h"

#include <gtest/gtest.h>

#include "grey/glue/bytes.h"
#include "testing/test_authority.h"
#include "testing_clock.h"

namespace grey::tls {
namespace {

using credentials::TestAuthority;
using credentials::TestPair;
using Progress = TlsSession::Progress;
using Reading = TlsSession::Reading;

class TlsSessionTest : public testing::Test {
 protected:
  std::shared_ptr<const TlsContext> context(const TlsPolicy& policy,
                                            const std::string& name = "node-1") {
    const TestPair pair = authority_.issue({.common_name = name});
    credentials::CredentialError error;
    return std::make_shared<TlsContext>(
        policy,
        Credentials::make({pair.certificate, pair.key, authority_.certificate(), {}}, {},
                          {TestAuthority::kNowMs}, &error),
        &clock_);
  }

  // Carries bytes until neither has any more.
  void connect(TlsSession* client, TlsSession* server) {
    std::string to_server;
    for (int turn = 0; turn < 4; ++turn) {
      client_ = client->handshake(&to_client_, &to_server);
      to_client_bytes_.clear();
      ByteView received = view_of(to_server);
      server_ = server->handshake(&received, &to_client_bytes_);
      to_client_ = view_of(to_client_bytes_);
      to_server.clear();
    }
  }

  TestAuthority authority_{"Grey CA"};
  TestingClock clock_;
  std::string to_client_bytes_;
  ByteView to_client_ = {};
  Progress client_ = Progress::more;
  Progress server_ = Progress::more;
};

TEST_F(TlsSessionTest, CarriesWhatIsWritten) {
  TlsSession server(context({.verify = Verify::everybody, .is_peer = true}));
  TlsSession client(
      context({.is_server = false, .verify = Verify::everybody, .is_peer = true}, "node-2"));
  connect(&client, &server);
  ASSERT_EQ(client_, Progress::done) << client.failure();
  ASSERT_EQ(server_, Progress::done) << server.failure();
  EXPECT_EQ(server.peer_certificate()->names, std::vector<std::string>{"node-2"});
  const std::string text(50'000, 'x');
  std::string sealed, answers, opened;
  client.seal(view_of(text), &sealed);
  EXPECT_EQ(sealed.find("xxxx"), std::string::npos);
  ByteView rest = view_of(sealed);
  uint8_t piece[TlsSession::kRecordBytes];
  for (size_t size = 1; size != 0;) {
    ASSERT_EQ(server.open(&rest, piece, &size, &answers), Reading::more);
    opened += text_of(ByteView{piece, size});
  }
  EXPECT_EQ(opened, text);
}

// Nobody can pass a client's connection off as a node's.
TEST_F(TlsSessionTest, AClientIsNoNode) {
  TlsSession server(context({.verify = Verify::everybody, .is_peer = true}));
  TlsSession client(context({.is_server = false, .verify = Verify::everybody}, "node-2"));
  connect(&client, &server);
  EXPECT_EQ(server_, Progress::failed);
  EXPECT_EQ(server.failure(), "did not negotiate the node protocol");
}

// A new key costs more than the record that asks for it.
TEST_F(TlsSessionTest, WhoAsksForKeysOnlyIsCutOff) {
  TlsSession server(context({}));
  const std::unique_ptr<SSL_CTX, credentials::FreeWith<SSL_CTX_free>> settings(
      SSL_CTX_new(TLS_client_method()));
  const std::unique_ptr<SSL, credentials::FreeWith<SSL_free>> client(SSL_new(settings.get()));
  BIO* in = BIO_new(BIO_s_mem());
  BIO* out = BIO_new(BIO_s_mem());
  SSL_set_bio(client.get(), in, out);
  const auto written = [&] {
    char* data = nullptr;
    const long size = BIO_get_mem_data(out, &data);
    std::string bytes(data, static_cast<size_t>(size));
    (void)BIO_reset(out);
    return bytes;
  };
  std::string answers;
  for (int turn = 0; turn < 3; ++turn) {
    SSL_connect(client.get());
    const std::string bytes = written();
    ByteView received = view_of(bytes);
    answers.clear();
    (void)server.handshake(&received, &answers);
    BIO_write(in, answers.data(), static_cast<int>(answers.size()));
  }
  uint8_t piece[TlsSession::kRecordBytes];
  Reading reading = Reading::more;
  int updates = 0;
  for (; reading == Reading::more && updates < 100; ++updates) {
    SSL_key_update(client.get(), SSL_KEY_UPDATE_REQUESTED);
    SSL_do_handshake(client.get());
    const std::string bytes = written();
    ByteView received = view_of(bytes);
    size_t size = 0;
    answers.clear();
    reading = server.open(&received, piece, &size, &answers);
    BIO_write(in, answers.data(), static_cast<int>(answers.size()));
    SSL_read(client.get(), piece, sizeof(piece));
  }
  EXPECT_EQ(reading, Reading::failed);
  EXPECT_GT(updates, 10);
  EXPECT_LT(updates, 30);
}

TEST_F(TlsSessionTest, PlainHttpIsToldWhatIsWanted) {
  TlsSession server(context({}));
  ByteView received = view_of("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  std::string answer;
  EXPECT_EQ(server.handshake(&received, &answer), Progress::failed);
  EXPECT_NE(answer.find("400 Bad Request"), std::string::npos) << answer;
  const size_t body = answer.find("\r\n\r\n") + 4;
  EXPECT_NE(answer.find("Content-Length: " + std::to_string(answer.size() - body)),
            std::string::npos);
}

}  // namespace
}  // namespace grey::tls
