#include <gtest/gtest.h>

#include <string>

#include "testing_session.h"

namespace grey::resp {
namespace {

class RespLongReadTest : public RespSessionTest {
 protected:
  std::string reply_after_a_minute(bool half_closes) {
    kv_.hold = true;
    say("GET a\n");
    EXPECT_TRUE(!half_closes || stream_.end());
    session_->check_time(host_.loop(0)->now_ns() + 60'000'000'000);
    kv_.held.back()();
    turn();
    return stream_.sent;
  }
};

TEST_F(RespLongReadTest, AFewHalfClosedClientsGetTheirReplies) {
  context_.half_closed_readers = 3;
  EXPECT_EQ(reply_after_a_minute(true), "$5\r\nbytes\r\n");
  session_->give_up();
  session_.reset();
  turn();
  EXPECT_EQ(context_.half_closed_readers, 3U);
}

TEST_F(RespLongReadTest, FurtherHalfClosedClientsAreInterrupted) {
  context_.half_closed_readers = 4;
  EXPECT_EQ(reply_after_a_minute(false), "$5\r\nbytes\r\n");
  EXPECT_TRUE(reply_after_a_minute(true).starts_with("-TRYAGAIN too many long reads"));
  EXPECT_EQ(context_.half_closed_readers, 4U);
}

}  // namespace
}  // namespace grey::resp
