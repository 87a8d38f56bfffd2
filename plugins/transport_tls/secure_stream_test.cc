#include "secure_stream.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include <array>
#include <atomic>
#include <memory>
#include <string>

#include "grey/testkit/fake_host.h"
#include "grey/testkit/fake_net.h"
#include "testing/test_authority.h"
#include "testing_clock.h"

namespace grey::tls {
namespace {

using credentials::TestAuthority;

// Always 0 under a sanitizer.
size_t heap_bytes() {
  const struct mallinfo2 info = mallinfo2();
  return info.uordblks + info.hblkhd;
}

// The server's side of an established connection.
class SecureStreamTest : public testing::Test, private StreamHandler {
 protected:
  void SetUp() override {
    stream_ = Ref<SecureStream>::adopt(
        new SecureStream(Ref<Stream>::share(&raw_), {.context = context({})}, &handshakes_));
    bool is_ready = false;
    stream_->begin(60'000'000'000, [&](Status status) { is_ready = status.ok(); });
    while (!is_ready) {
      const std::string from_server = std::exchange(raw_.sent, {});
      ByteView received = view_of(from_server);
      std::string to_server;
      ASSERT_NE(client_.handshake(&received, &to_server), TlsSession::Progress::failed);
      raw_.receive(to_server);
      ASSERT_TRUE(host_.fake_loop().run_until([&] { return is_ready || !raw_.sent.empty(); }));
    }
    stream_->set_handler(this);
  }

  void TearDown() override {
    stream_ = {};
    struct Stopped final : Completion {
      void complete(Status /*status*/) noexcept override { is_done = true; }
      std::atomic<bool> is_done{false};
    } stopped;
    handshakes_.stop(&stopped);
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return stopped.is_done.load(); }));
  }

  // Ends the loop's turn, and decrypts what the server has sent since the last call.
  std::string receive() {
    bool is_flushed = false;
    FunctionTask flushed([&] { is_flushed = true; });
    host_.fake_loop().defer(TurnPhase::flush, &flushed);
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return is_flushed; }));

    const std::string sealed = std::exchange(raw_.sent, {});
    ByteView rest = view_of(sealed);
    std::array<uint8_t, TlsSession::kRecordBytes> record{};
    std::string opened;
    std::string answers;
    for (size_t size = 1; size != 0;) {
      EXPECT_EQ(client_.open(&rest, record.data(), &size, &answers), TlsSession::Reading::more);
      opened += text_of(ByteView{record.data(), size});
    }
    return opened;
  }

  void write(const std::string& bytes) { (void)stream_->write(view_of(bytes)); }
  testkit::FakeStream& raw() { return raw_; }

 private:
  std::shared_ptr<const TlsContext> context(const TlsPolicy& policy) {
    const credentials::TestPair pair = authority_.issue({.common_name = "node-1"});
    credentials::CredentialError error;
    auto made = Credentials::make({pair.certificate, pair.key, authority_.certificate(), {}}, {},
                                  {TestAuthority::kNowMs}, &error);
    return std::make_shared<TlsContext>(policy, std::move(made), &clock_);
  }

  void on_data(Stream* /*stream*/, ByteView /*bytes*/) noexcept override {}
  void on_writable(Stream* /*stream*/) noexcept override {}
  void on_closed(Stream* /*stream*/, Status /*status*/) noexcept override {}

  TestAuthority authority_{"Grey CA"};
  TestingClock clock_;
  testkit::FakeHost host_;
  testkit::FakeStream raw_{&host_.fake_loop()};
  HandshakeQueue handshakes_{&host_.fake_loop(), host_.workers(), 1};
  TlsSession client_{context({.is_server = false, .verify = Verify::everybody})};
  Ref<SecureStream> stream_;
};

TEST_F(SecureStreamTest, KeepsTheOrderOfSmallAndLargeWrites) {
  std::string expected;
  for (const size_t size : {10, 100'000, 11, 16'383, 16'384, 12, 40'000, 13}) {
    const std::string piece(size, static_cast<char>('a' + size % 26));
    write(piece);
    expected += piece;
  }
  EXPECT_TRUE(receive() == expected);
}

TEST_F(SecureStreamTest, KeepsNoMemoryOfALargeWrite) {
  constexpr size_t kLargeBytes = 4 << 20;
  const size_t before = heap_bytes();

  write(std::string(kLargeBytes, 'x'));
  EXPECT_EQ(receive().size(), kLargeBytes);

  EXPECT_LT(heap_bytes(), before + kLargeBytes / 4);
}

TEST_F(SecureStreamTest, CopiesIntoABacklog) {
  const std::string piece(100'000, 'x');
  raw().takes_all = false;

  for (int i = 0; i < 3; ++i) write(piece);

  EXPECT_EQ(raw().buffers, 1U);
  EXPECT_EQ(receive().size(), 3 * piece.size());
}

}  // namespace
}  // namespace grey::tls
