// Backups as their client sees them: in chunks, no faster than it takes them, and never complete
// when they are not.
#include <gtest/gtest.h>

#include <array>

#include "grey/common/memory_hold.h"
#include "grey/testkit/fake_kv.h"
#include "testing_requests.h"
#include "testing_sessions.h"

namespace grey::http {
namespace {

using testkit::FakeKv;
using testkit::FakeStream;

// Makes a backup of what the test gives it.
class FakeBackups final : public testkit::Service<KvBackups> {
 public:
  KvBackup* open(Loop* loop, KvBackupSink* sink) noexcept override {
    ++opened;
    return new Backup(this, loop, sink);
  }

  int opened = 0;
  int asked = 0;
  int pieces = 3;
  size_t piece_bytes = 5;
  KvCode end = KvCode::ok;
  bool released = false;

 private:
  class Backup final : public Implements<KvBackup> {
   public:
    Backup(FakeBackups* owner, Loop* loop, KvBackupSink* sink)
        : owner_(owner), loop_(loop), sink_(std::make_shared<KvBackupSink*>(sink)) {}
    void next() noexcept override {
      post(loop_, [owner = owner_, sink = sink_] {
        if (!*sink) return;
        if (owner->asked++ == owner->pieces) return (*sink)->ended(owner->end, "because");
        const Buffer bytes = Buffer::copy_of(std::string(owner->piece_bytes, 'p'));
        const BufferRef ref = bytes.ref();
        (*sink)->piece(&ref);
      });
    }

   private:
    ~Backup() override {
      *sink_ = nullptr;
      owner_->released = true;
    }
    FakeBackups* owner_;
    Loop* loop_;
    std::shared_ptr<KvBackupSink*> sink_;
  };
};

constexpr char kRequest[] = "GET /v1/snapshot HTTP/1.1\r\nHost: x\r\n\r\n";

struct BackupExchangeTest : testing::Test {
  BackupExchangeTest() {
    context.host = &host;
    context.kv = &kv;
    context.backups = &backups;
    session = sessions.open(&stream);
  }
  ~BackupExchangeTest() override {
    session->give_up();
    session.reset();
    turns();
    EXPECT_EQ(budget.used(), 0u);
  }
  void turns() {
    for (int i = 0; i < 30; ++i) (void)host.fake_loop().run_until([] { return true; });
  }

  testkit::FakeHost host;
  FakeKv kv;
  FakeBackups backups;
  ApiContext context;
  SessionLimits limits;
  MemoryBudget budget{host.loop(0), 256 << 20};
  RequestMetrics metrics{&host};
  FakeStream stream{host.loop(0)};
  TestingSessions sessions{&host, &context, &metrics, &limits, &budget};
  std::shared_ptr<Session> session;
};

TEST_F(BackupExchangeTest, ComesInChunksAndTheNextAnswerBehindIt) {
  stream.receive(std::string(kRequest) + pipelined_gets(1));
  turns();
  const size_t body = stream.sent.find("\r\n\r\n") + 4;
  EXPECT_NE(stream.sent.find("Transfer-Encoding: chunked\r\n"), std::string::npos) << stream.sent;
  EXPECT_EQ(stream.sent.find("Content-Length"), stream.sent.rfind("Content-Length"));
  const std::string chunk = "5\r\nppppp\r\n";
  EXPECT_EQ(stream.sent.substr(body, 3 * chunk.size() + 5), chunk + chunk + chunk + "0\r\n\r\n");
  EXPECT_EQ(stream.answers(), 2u);
  EXPECT_TRUE(backups.released);
  EXPECT_FALSE(stream.closed || stream.aborted);
}

TEST_F(BackupExchangeTest, IsMadeNoFasterThanItIsTaken) {
  backups.pieces = 100;
  backups.piece_bytes = 1 << 20;
  stream.takes_all = false;
  stream.receive(kRequest);
  turns();
  EXPECT_LE(backups.asked, 4);
  EXPECT_FALSE(session->can_be_spared(host.loop(0)->now_ns() + 3'600'000'000'000));
  for (int i = 0; i < 120; ++i) {
    stream.take();
    turns();
  }
  EXPECT_TRUE(stream.sent.ends_with("0\r\n\r\n"));
}

TEST_F(BackupExchangeTest, SurvivesALongPauseOfItsClientButNotAnEndlessOne) {
  backups.pieces = 100;
  backups.piece_bytes = 1 << 20;
  stream.takes_all = false;
  stream.receive(kRequest);
  turns();
  const uint64_t start_ns = host.loop(0)->now_ns();
  session->check_time(start_ns + 10 * limits.write_timeout_ns);
  turns();
  EXPECT_FALSE(backups.released);
  session->check_time(start_ns + 2 * limits.streamed_write_timeout_ns);
  turns();
  EXPECT_TRUE(backups.released);
}

TEST_F(BackupExchangeTest, IsNotEvictedWhileItsClientReadsTheEnd) {
  backups.pieces = 1;
  backups.piece_bytes = 4 << 20;
  stream.takes_all = false;
  stream.receive(kRequest);
  turns();
  stream.take_all_but(1000);
  turns();
  ASSERT_TRUE(stream.sent.ends_with("0\r\n\r\n"));

  const std::array accounts = {budget.open_account(), budget.open_account()};
  MemoryHold overdrawn;
  MemoryHold starved;
  overdrawn.open(accounts[0].get());
  starved.open(accounts[1].get());
  ASSERT_TRUE(overdrawn.try_resize_first(budget.limit()));
  ASSERT_FALSE(starved.try_resize_first(backups.piece_bytes));
  for (uint64_t seconds = 1; seconds <= 5; ++seconds) {
    session->check_time(host.loop(0)->now_ns() + seconds * 1'000'000'000);
  }
  EXPECT_FALSE(stream.aborted);
}

TEST_F(BackupExchangeTest, OneThatFailsOnTheWayDoesNotSeemComplete) {
  backups.end = KvCode::no_quorum;
  stream.receive(kRequest);
  turns();
  EXPECT_TRUE(stream.aborted);
  EXPECT_EQ(sessions.count(), 0u);
  EXPECT_EQ(stream.sent.find("0\r\n\r\n"), std::string::npos);
}

TEST_F(BackupExchangeTest, OneThatNeverBeginsIsAnOrdinaryAnswer) {
  backups.pieces = 0;
  backups.end = KvCode::busy;
  stream.receive(kRequest);
  turns();
  EXPECT_EQ(stream.answers("HTTP/1.1 429"), 1u) << stream.sent;
  EXPECT_NE(stream.sent.find("because"), std::string::npos);
  EXPECT_FALSE(stream.aborted);
}

TEST_F(BackupExchangeTest, AClientThatGoesEndsIt) {
  backups.pieces = 1'000'000;
  backups.piece_bytes = 1 << 20;
  stream.takes_all = false;
  stream.receive(kRequest);
  turns();
  session->give_up();
  turns();
  EXPECT_TRUE(backups.released);
}

TEST_F(BackupExchangeTest, WithoutChunksItEndsWithTheConnection) {
  stream.receive("GET /v1/snapshot HTTP/1.0\r\n\r\n");
  turns();
  EXPECT_EQ(stream.sent.find("Transfer-Encoding"), std::string::npos) << stream.sent;
  EXPECT_TRUE(stream.sent.ends_with("\r\n\r\nppppppppppppppp")) << stream.sent;
  EXPECT_TRUE(stream.closed);
}

TEST_F(BackupExchangeTest, AHeadMakesNone) {
  stream.receive("HEAD /v1/snapshot HTTP/1.1\r\nHost: x\r\n\r\n");
  turns();
  EXPECT_TRUE(stream.sent.starts_with("HTTP/1.1 200 ")) << stream.sent;
  EXPECT_EQ(stream.sent.find("Content-Length"), std::string::npos) << "nobody knows it";
  EXPECT_TRUE(stream.sent.ends_with("\r\n\r\n")) << stream.sent;
  EXPECT_EQ(backups.opened, 0);
  EXPECT_FALSE(stream.closed);
}

// The first piece waits behind another answer that the client does not take.
TEST_F(BackupExchangeTest, OneThatFailsBeforeItsTurn) {
  backups.pieces = 1;
  backups.end = KvCode::no_quorum;
  kv.value = std::string(3 << 20, 'v');
  stream.takes_all = false;
  stream.receive(pipelined_gets(1) + kRequest);
  turns();
  stream.take();
  turns();
  EXPECT_TRUE(stream.aborted);
}

TEST_F(BackupExchangeTest, OneThatFailsWhileItsClientReadsSlowlyOnItsLastRequest) {
  backups.pieces = 2;
  backups.piece_bytes = 3 << 20;
  backups.end = KvCode::no_quorum;
  stream.takes_all = false;
  stream.receive("GET /v1/snapshot HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  for (int i = 0; i < 4 && !stream.aborted; ++i) {
    turns();
    stream.take();
  }
  EXPECT_TRUE(stream.aborted);
}

// A piece is on its way when the connection breaks.
TEST_F(BackupExchangeTest, AClientThatGoesWhileAPieceComes) {
  backups.pieces = 1'000'000;
  for (int after = 1; after < 12; ++after) {
    FakeStream gone(host.loop(0));
    (void)sessions.open(&gone);
    gone.receive(kRequest);
    for (int i = 0; i < after; ++i) (void)host.fake_loop().run_until([] { return true; });
    gone.break_off();
    turns();
  }
}

}  // namespace
}  // namespace grey::http
