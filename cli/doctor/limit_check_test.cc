#include "doctor/doctor_fixture.h"

namespace greyctl::doctor {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

json::array one_limit(const char* name, int used, int capacity) {
  return json::array{json::object{{"name", name}, {"used", used}, {"capacity", capacity}}};
}

TEST_F(Doctor, WarnsOnceForATableThatIsEightyPercentFull) {
  set("/nodes/0/limits", one_limit("watches", 79, 100));
  EXPECT_THAT(checks_with("passed"), Contains("limits"));
  set("/nodes/1/limits", one_limit("watches", 9, 10));
  set("/nodes/2/limits", one_limit("watches", 80, 100));
  EXPECT_THAT(findings(), ElementsAre("warning limits.nearly_full b c"));
  EXPECT_THAT(text(), HasSubstr("9 of at most 10 watches are in use"));
}

TEST_F(Doctor, WarnsForATableThatItDoesNotKnow) {
  set("/nodes/0/limits", one_limit("my_plugin_slots", 5, 5));
  set("/nodes/1/limits", one_limit("without_capacity", 5, 0));
  EXPECT_THAT(findings(), ElementsAre("warning limits.nearly_full a"));
  EXPECT_THAT(text(), HasSubstr("my_plugin_slots"));
}

}  // namespace
}  // namespace greyctl::doctor
