#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "encryption/rewrite_progress.h"
#include "encryption/rotation_verdict.h"
#include "failure.h"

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

TEST(RewriteProgressTest, NamesWhatKeepsAnOldDataKey) {
  const auto note = [](const char* node) { return old_keys_note(boost::json::parse(node)); };
  EXPECT_EQ(note(R"({"id":"a"})"), "");
  EXPECT_EQ(note(R"({"id":"a", "data_keys":null})"), "");
  EXPECT_EQ(note(R"({"id":"a", "data_keys":1})"), "");
  EXPECT_EQ(note(R"({"id":"a", "data_keys":3, "old_keys_reason":"why"})"),
            "a: 2 old data keys remain: why\n");
}

// The removable keys when one member changes from "old" to "new", and another reports `other`.
std::string verdict_with(const std::string& other, bool is_preview = false) {
  const auto result = with_nodes(R"({"previous_master_key":"old", "master_key":"new"},)" + other);
  const RotationVerdict verdict(with_nodes(""), result, is_preview);
  boost::json::object fields;
  verdict.add_to(&fields);
  const std::string removable = boost::json::serialize(fields["removable_master_keys"]);
  EXPECT_EQ(verdict.text().find("may now be removed") == std::string::npos, removable == "[]");
  return removable + (verdict.diverges() ? " diverges" : "");
}

std::string rotated(const std::string& before, const std::string& after) {
  return R"({"previous_master_key":")" + before + R"(", "master_key":")" + after + R"("})";
}

TEST(RotationVerdictTest, ReleasesAKeyOnlyIfNoMemberCanNeedIt) {
  EXPECT_EQ(verdict_with(rotated("old", "new")), R"(["old"])");
  EXPECT_EQ(verdict_with(rotated("new", "new")), R"(["old"])");
  EXPECT_EQ(verdict_with(rotated("own", "own")), R"(["old"])");
  EXPECT_EQ(verdict_with(rotated("old", "own")), R"(["old"] diverges)");
  EXPECT_EQ(verdict_with(rotated("old", "old")), "[] diverges");
  EXPECT_EQ(verdict_with(rotated("new", "old")), "[]");
  EXPECT_EQ(verdict_with(R"({"error":"down"})"), "[]");
  EXPECT_EQ(verdict_with(rotated("old", "new"), /*is_preview=*/true), "[]");
}

}  // namespace
}  // namespace greyctl::encryption
