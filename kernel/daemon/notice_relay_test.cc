#include "daemon/notice_relay.h"

#include <gtest/gtest.h>

namespace greyd {
namespace {

std::string relayed_texts(grey::Notices* notices) {
  struct Collector final : grey::NoticeVisitor {
    void notice(grey::NoticeKind, const char*, const char* text) noexcept override { all += text; }
    std::string all;
  } collector;
  notices->visit(&collector);
  return collector.all;
}

TEST(NoticeRelay, ForwardsEarlierAndLaterNoticesUntilItIsDetached) {
  NoticeRelay board;
  NoticeRelay relay;
  relay.set("a", grey::NoticeKind::problem, "early");
  relay.forward_to(&board);
  EXPECT_EQ(relayed_texts(&board), "early");
  relay.set("a", grey::NoticeKind::problem, nullptr);
  relay.set("b", grey::NoticeKind::notice, "late");
  relay.forward_to(nullptr);
  relay.set("b", grey::NoticeKind::notice, "detached");
  EXPECT_EQ(relayed_texts(&board), "late");
  EXPECT_EQ(relayed_texts(&relay), "detached");
}

}  // namespace
}  // namespace greyd
