#include <gtest/gtest.h>

#include <string>

#include "testing_session.h"

namespace grey::resp {
namespace {

class RespLongReadTest : public RespSessionTest {
 protected:
  std::string reply_after(uint64_t seconds, bool half_closes) {
    kv_.hold = true;
    say("GET a\n");
    EXPECT_TRUE(!half_closes || stream_.end());
    session_->check_time(host_.loop(0)->now_ns() + seconds * 1'000'000'000);
    kv_.held.back()();
    turn();
    return stream_.sent;
  }
};

TEST_F(RespLongReadTest, AFewHalfClosedClientsGetTheirReplies) {
  context_.half_closed_readers = 3;
  EXPECT_EQ(reply_after(20, true), "$5\r\nbytes\r\n");
  session_->give_up();
  session_.reset();
  turn();
  EXPECT_EQ(context_.half_closed_readers, 3U);
}

TEST_F(RespLongReadTest, FurtherHalfClosedClientsAreInterrupted) {
  context_.half_closed_readers = 4;
  EXPECT_EQ(reply_after(20, false), "$5\r\nbytes\r\n");
  EXPECT_TRUE(reply_after(20, true).starts_with("-TRYAGAIN the read took too long"));
  EXPECT_EQ(context_.half_closed_readers, 4U);
}

TEST_F(RespLongReadTest, OnlyAnOpenConnectionMayReadForAMinute) {
  EXPECT_EQ(reply_after(60, false), "$5\r\nbytes\r\n");
  EXPECT_TRUE(reply_after(60, true).starts_with("-TRYAGAIN the read took too long"));
}

}  // namespace
}  // namespace grey::resp
