// What a repair can put together from what is left of a lane.
#include "upkeep/lane_survey.h"

#include <gtest/gtest.h>

#include "log/log_format.h"
#include "testing/lane_fixture.h"
#include "upkeep/salt_search.h"

namespace grey::raft::testing {
namespace {

class LaneSurveyTest : public LaneTest {
 protected:
  LaneSurveyTest() { options_.folder = lane_folder(0); }

  // A lane with some segments, whose process has ended.
  void make(int batches) {
    open();
    LaneGroup* group = add(0, &client_);
    for (int i = 0; i < batches; ++i) {
      write(group, &client_, entries(1, last_ + 1, 5, 1000));
      last_ += 5;
      client_.durable = LogIndex(last_);
    }
    settle();
    kill();
  }
  LaneSurvey survey() {
    Result<LaneSurvey> result = survey_lane(retired_hosts_.back()->files(), nullptr, 0, 1);
    EXPECT_TRUE(result.ok()) << describe(result.status());
    return std::move(result).value();
  }
  std::string path(const std::string& name) const { return options_.folder + "/" + name; }
  uint64_t last_in(const LaneSurvey& found) const {
    const auto group = found.found.groups.find(0);
    return group == found.found.groups.end() ? 0 : group->second.last().index.value();
  }

  Client client_;
  uint64_t last_ = 0;
};

TEST(SaltSearch, ASaltOfTheSameSeedsIsFoundForAnySalt) {
  uint64_t salt = 0x0123456789ABCDEF;
  for (uint64_t generation = 1; generation < 2000; generation += 97) {
    salt = salt * 6364136223846793005 + generation;
    const uint64_t found = salt_of(seed_crc({salt, generation}), generation);
    for (const uint64_t other : {uint64_t{1}, generation, uint64_t{1} << 40}) {
      EXPECT_EQ(seed_crc({found, other}), seed_crc({salt, other}));
    }
  }
}

TEST_F(LaneSurveyTest, AWholeLaneIsGood) {
  make(60);
  const LaneSurvey found = survey();
  EXPECT_TRUE(found.good()) << found.list_problem << found.found.damage;
  EXPECT_EQ(last_in(found), last_);
}

TEST_F(LaneSurveyTest, ALostListIsPutTogetherFromTheSegments) {
  make(60);
  disk_.files.erase(path("manifest"));
  const LaneSurvey found = survey();
  EXPECT_TRUE(found.list_lost);
  EXPECT_EQ(found.found.damage, "") << "the first segment of the lane is there";
  EXPECT_EQ(last_in(found), last_);
}

TEST_F(LaneSurveyTest, WhereTheFirstSegmentsAreGoneAListIsNotBelieved) {
  options_.budget_bytes = 200 << 10;
  make(200);
  disk_.files.erase(path("manifest"));
  const LaneSurvey found = survey();
  EXPECT_TRUE(found.list_lost);
  EXPECT_NE(found.doubt, "");
  ASSERT_EQ(found.found.groups.count(0), 1u);
  EXPECT_TRUE(found.found.groups.at(0).restored().damaged_until);
}

TEST_F(LaneSurveyTest, SegmentsThatHaveChangedPlacesAreFound) {
  make(60);
  std::swap(disk_.files[path("segment-000001")], disk_.files[path("segment-000002")]);
  const LaneSurvey found = survey();
  EXPECT_TRUE(found.list_lost);
  EXPECT_EQ(found.found.damage, "");
  EXPECT_EQ(last_in(found), last_);
}

TEST_F(LaneSurveyTest, AListOfAnEarlierDayHidesNothing) {
  options_.budget_bytes = 200 << 10;
  make(40);
  const auto manifest = copy_of_files()[path("manifest")];
  open();
  LaneGroup* group = lane_->find(0);
  group->client = &client_;
  for (int i = 0; i < 200; ++i) {
    write(group, &client_, entries(1, last_ + 1, 5, 1000));
    last_ += 5;
    client_.durable = LogIndex(last_);
  }
  settle();
  kill();
  disk_.files[path("manifest")] = manifest;
  const LaneSurvey found = survey();
  EXPECT_FALSE(found.good());
  if (found.found.damage.empty()) {
    EXPECT_EQ(last_in(found), last_);
  } else if (found.found.groups.count(0) != 0) {
    EXPECT_TRUE(found.found.groups.at(0).restored().damaged_until);
  }
}

TEST_F(LaneSurveyTest, ASegmentThatIsMissingIsNoReasonToBelieveTheOthers) {
  make(60);
  disk_.files.erase(path("segment-000002"));
  const LaneSurvey found = survey();
  EXPECT_FALSE(found.list_lost);
  EXPECT_NE(found.found.damage, "");
}

TEST_F(LaneSurveyTest, OfALaneWithoutFilesNothingIsLeft) {
  make(10);
  for (const auto& [name, content] : copy_of_files()) disk_.files.erase(name);
  EXPECT_TRUE(survey().gone);
}

// Above every term in which the lost replicas can have voted.
TEST_F(LaneSurveyTest, ALaneBegunAnewMarksWhateverIsOpenedInIt) {
  options_.lost = LogPosition{Term(1000), LogIndex(1 << 20)};
  open();
  kill();
  options_.lost.reset();
  open();
  EXPECT_EQ(lane_->damage(), "");
  LaneGroup* group = add(0, &client_);
  EXPECT_EQ(group->restored->hard_state.term, Term(1001));
  EXPECT_EQ(group->restored->hard_state.vote, ReplicaId(1));
  EXPECT_TRUE(group->restored->damaged_until);
}

}  // namespace
}  // namespace grey::raft::testing
