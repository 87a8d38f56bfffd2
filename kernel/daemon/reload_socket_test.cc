#include "daemon/reload_socket.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace greyd {
namespace {

using testing::HasSubstr;

ReloadResult reload_self() {
  return request_reload(::getpid(), std::chrono::seconds(60));
}

TEST(ReloadSocket, ALongProblemIsTruncatedAndStillFails) {
  const ReloadSocket node([](const ReloadReply& done) {
    done({false, std::string(1 << 20, 'x')});
  });
  const ReloadResult result = reload_self();
  EXPECT_FALSE(result.ok);
  EXPECT_THAT(result.message, testing::StartsWith("xxx"));
}

TEST(ReloadSocket, ADroppedRequestFails) {
  const ReloadSocket node([](const ReloadReply&) {});
  const ReloadResult result = reload_self();
  EXPECT_FALSE(result.ok);
  EXPECT_THAT(result.message, HasSubstr("the node is stopping"));
}

TEST(ReloadSocket, TheClientTimesOutAndALateResponseIsHarmless) {
  ReloadReply first;
  const ReloadSocket node([&](const ReloadReply& done) {
    if (!first) {
      first = done;
      return;
    }
    first({true, ""});
    done({true, ""});
  });
  const ReloadResult result = request_reload(::getpid(), std::chrono::milliseconds(20));
  EXPECT_FALSE(result.ok);
  EXPECT_THAT(result.message, HasSubstr("did not respond in time"));
  EXPECT_TRUE(reload_self().ok);
}

TEST(ReloadSocket, ReportsANameInUse) {
  const ReloadSocket first(nullptr);
  EXPECT_EQ(first.error(), "");
  EXPECT_NE(ReloadSocket(nullptr).error(), "");
}

}  // namespace
}  // namespace greyd
