#include "coordination/key_mirror.h"

#include <gtest/gtest.h>

namespace greyctl {
namespace {

class KeyMirrorTest : public testing::Test {
 protected:
  void SetUp() override {
    mirror_.begin_listing();
    ASSERT_TRUE(listed("a", "1"));
    ASSERT_TRUE(listed("b", "2"));
    ASSERT_TRUE(mirror_.end_listing().events.empty());
    mirror_.begin_listing();
  }

  bool passes(const WatchEvent& event, bool is_initial) {
    WatchLine line;
    line.events = {event};
    line.is_initial = is_initial;
    mirror_.filter(line);
    return !line.events.empty();
  }
  bool listed(const char* key, const char* revision, const char* value = "v") {
    return passes({"put", key, value, revision, {}}, true);
  }
  bool changed(const char* type, const char* key) {
    return passes({type, key, "v", "9", {}}, false);
  }

  KeyMirror mirror_;
};

TEST_F(KeyMirrorTest, ARepeatedListingReportsOnlyDifferences) {
  EXPECT_FALSE(listed("a", "1"));
  EXPECT_TRUE(listed("c", "3"));
  EXPECT_EQ(watch_line_json(mirror_.end_listing()),
            R"({"events":[{"type":"delete","key":"b"}],"initial":true})");
  EXPECT_TRUE(mirror_.end_listing().events.empty());
}

TEST_F(KeyMirrorTest, ANewRevisionOrValueIsADifference) {
  EXPECT_TRUE(listed("a", "5"));
  EXPECT_TRUE(listed("b", "2", "from another cluster"));
}

TEST_F(KeyMirrorTest, ChangesDuringAListingAreNotReportedAgainAtItsEnd) {
  EXPECT_TRUE(changed("put", "a"));
  EXPECT_TRUE(changed("expired", "b"));
  EXPECT_FALSE(changed("expired", "never listed"));
  EXPECT_TRUE(mirror_.end_listing().events.empty());
}

TEST_F(KeyMirrorTest, AnInterruptedListingDoesNotProveThatAKeyExists) {
  EXPECT_FALSE(listed("a", "1"));
  mirror_.begin_listing();
  EXPECT_EQ(mirror_.end_listing().events.size(), 2U);
}

}  // namespace
}  // namespace greyctl
