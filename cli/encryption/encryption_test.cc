#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "encryption/commands.h"
#include "encryption/rewrite_progress.h"

namespace greyctl::encryption {
namespace {

boost::json::value with_nodes(const std::string& nodes) {
  return boost::json::parse(R"({"nodes":[)" + nodes + "]}");
}

boost::json::value partial(int bytes, const std::string& fields) {
  return with_nodes(R"({"id":"a", "state":"partial", "old_key_bytes":0, "plaintext_bytes":)" +
                    std::to_string(bytes) + "," + fields + "}");
}

TEST(RewriteProgressTest, ResumesOnANodeThatHasRestarted) {
  RewriteProgress progress;
  EXPECT_FALSE(progress.update(partial(9, R"("rewriting":true)"), 9 * kLongestStall).needs_start);
  const auto down = with_nodes(R"({"id":"a", "state":"unknown", "error":"down"})");
  EXPECT_EQ(progress.update(down, kLongestStall / 2).left_bytes, 9U);
  EXPECT_TRUE(progress.update(partial(9, R"("rewriting":false)"), {}).needs_start);
  EXPECT_THROW(progress.update(down, kLongestStall), Failure);
}

TEST(RewriteProgressTest, FailsOnlyIfAnObstacleLastsWithoutProgress) {
  const std::string blocked = R"("rewriting":true, "obstacle":"disk full")";
  RewriteProgress progress;
  for (const int bytes : {9, 8, 7}) {
    EXPECT_EQ(progress.update(partial(bytes, blocked), kLongestStall / 2).waiting_for,
              "a: disk full");
  }
  EXPECT_THROW(progress.update(partial(7, blocked), kLongestStall / 2), Failure);
}

TEST(RewriteProgressTest, FailsAtOnceIfWaitingCannotHelp) {
  EXPECT_THROW(RewriteProgress().update(partial(0, R"("obstacle":"quarantine")"), {}), Failure);
  EXPECT_THROW(RewriteProgress().update(with_nodes(R"({"state":"off"})"), {}), Failure);
}

TEST(RewriteProgressTest, WaitsALimitedTimeForTheRewriteToEnd) {
  const auto encrypted = [](const std::string& rewriting) {
    auto status = with_nodes(R"({"id":"a", "state":"encrypted", "rewriting":)" + rewriting + "}");
    status.as_object()["state"] = "encrypted";
    return status;
  };
  EXPECT_TRUE(is_rewrite_finished(encrypted("false")));
  EXPECT_FALSE(is_rewrite_finished(encrypted("true")));
  RewriteProgress progress;
  progress.update(partial(9, R"("rewriting":false)"), kLongestStall / 2);
  EXPECT_EQ(progress.update(encrypted("true"), kLongestStall / 2).left_bytes, 0U);
  EXPECT_THROW(progress.update(encrypted("true"), kLongestStall / 2), Failure);
}

TEST(RotationTextTest, ReleasesTheOldKeyOnlyIfNoMemberUsesIt) {
  const auto with = [](const std::string& other) {
    return describe_rotation(
        with_nodes(R"({"master_key":"new", "master_key_changed":true},)" + other));
  };
  EXPECT_THAT(with(R"({"master_key":"new"})"), testing::HasSubstr("may now be removed"));
  EXPECT_THAT(with(R"({"master_key":"old"})"), testing::HasSubstr("Keep the old"));
  const std::string changed = R"({"master_key":"other", "master_key_changed":true,)";
  EXPECT_THAT(with(changed + R"("previous_master_key":"new"})"), testing::HasSubstr("Keep the"));
  EXPECT_THAT(with(changed + R"("previous_master_key":"old"})"), testing::HasSubstr("may now be"));
  EXPECT_THAT(with(R"({"error":"down"})"), testing::HasSubstr("Keep both"));
}

}  // namespace
}  // namespace greyctl::encryption
