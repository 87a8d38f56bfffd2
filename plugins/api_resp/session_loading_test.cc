// A session on a node that has not loaded its access rules yet.
#include <gmock/gmock.h>

#include "testing_session.h"

namespace grey::resp {
namespace {

using ::testing::IsEmpty;

class RespLoadingTest : public RespSessionTest {
 protected:
  RespLoadingTest() : RespSessionTest(true) {}
  void expect_closed_without_effect(const std::string& lines) {
    EXPECT_EQ(say(lines), "-LOADING no rules|");
    EXPECT_TRUE(stream_.closed);
    EXPECT_THAT(kv_.keys, IsEmpty());
    EXPECT_THAT(txns_.asked, IsEmpty());
  }
};

TEST_F(RespLoadingTest, NothingRunsAfterARefusedMulti) {
  expect_closed_without_effect("MULTI\nSET a 1\nINCR b\nEXEC\n");
}

TEST_F(RespLoadingTest, NothingRunsAfterARefusedSelect) {
  expect_closed_without_effect("SELECT 1\nSET a 1\n");
}

TEST_F(RespLoadingTest, OtherRefusalsKeepTheConnection) {
  EXPECT_EQ(say("PING\nSET a 1\n"), "-LOADING no rules|+OK|");
  EXPECT_FALSE(stream_.closed);
}

}  // namespace
}  // namespace grey::resp
