#include <gtest/gtest.h>

#include <string>

#include "testing_session.h"

namespace grey::resp {
namespace {

using RespRandomKeyTest = RespSessionTest;

TEST_F(RespRandomKeyTest, ASearchThatIsRefusedMidwayReturnsAKeyThatItHasSeen) {
  kv_.served_ranges = 1;
  const std::string reply = say("RANDOMKEY\n");
  EXPECT_TRUE(reply == "$1|a|" || reply == "$2|a\xff|") << reply;
  EXPECT_EQ(kv_.ranges.size(), 2U);
}

TEST_F(RespRandomKeyTest, ARefusedFirstPageIsNotAnEmptyDatabase) {
  kv_.served_ranges = 0;
  EXPECT_TRUE(say("RANDOMKEY\n").starts_with("-TRYAGAIN"));
}

TEST_F(RespRandomKeyTest, OtherErrorsAreReported) {
  kv_.served_ranges = 1;
  kv_.range_refusal = KvCode::no_quorum;
  EXPECT_TRUE(say("RANDOMKEY\n").starts_with("-CLUSTERDOWN"));
}

}  // namespace
}  // namespace grey::resp
