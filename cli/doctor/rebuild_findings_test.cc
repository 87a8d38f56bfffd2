#include "doctor/doctor_fixture.h"

namespace greyctl::doctor {
namespace {

TEST_F(Doctor, SuggestsRebuildsOnlyWithASpareNode) {
  set("/settings", json::object{{"replication_factor", 3}, {"rebuild_after", 0}});
  set("/feature_level", 6);
  set_load(std::vector(32, 10));
  json::array& members = documents_.members.body.at("members").as_array();
  for (json::value& member : members) member.as_object()["state"] = "active";
  EXPECT_THAT(findings(), testing::IsEmpty());
  members.push_back(json::object{{"id", "d"}, {"state", "active"}});
  EXPECT_THAT(findings(), testing::ElementsAre("advice nodes.no_rebuilds"));
  set("/settings/rebuild_after", 1800);
  EXPECT_THAT(findings(), testing::IsEmpty());
  set("/settings/rebuild_after", 0);
  set("/feature_level", 5);
  EXPECT_THAT(findings(), testing::IsEmpty());
}

TEST_F(Doctor, ShowsTheCountdownOfANodeThatIsDown) {
  stop_c();
  documents_.status.body.as_object()["rebuilds"] =
      json::parse(R"([{"node":"c", "phase":"waiting", "message":"a rebuild starts in 29m"}])");
  EXPECT_THAT(text(), testing::HasSubstr("A rebuild starts in 29m."));
}

}  // namespace
}  // namespace greyctl::doctor
