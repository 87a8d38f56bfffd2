#include "coordination/watch_line.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordination/event_command.h"

namespace greyctl {
namespace {

using testing::Contains;
using testing::ElementsAre;

Failure failure_for(std::string_view text) {
  try {
    parse_watch_line(text);
  } catch (const Failure& failure) {
    return failure;
  }
  return Failure(kDone, "accepted");
}

constexpr char kTwoEvents[] =
    R"({"events":[{"type":"put","key_base64":"YQBi","value":"v","revision":"7","ttl":"5ms"},)"
    R"({"type":"expired","key":"c","revision":"8"}],"token":"T"})";

TEST(WatchLine, ReadsEventsAndKeepsUnknownFields) {
  const WatchLine line = parse_watch_line(kTwoEvents);
  ASSERT_EQ(line.events.size(), 2U);
  EXPECT_EQ(line.events[0].key, std::string("a\0b", 3));
  EXPECT_EQ(line.events[0].value, "v");
  EXPECT_EQ(line.events[1].type, "expired");
  EXPECT_EQ(line.events[1].revision, "8");
  EXPECT_EQ(watch_line_json(line), kTwoEvents);
}

TEST(WatchLine, ReadsMarks) {
  const WatchLine synced = parse_watch_line(R"({"token":"T","behind_ms":12,"synced":true})");
  EXPECT_TRUE(synced.is_synced);
  EXPECT_EQ(synced.behind, std::chrono::milliseconds(12));
  const WatchLine unknown = parse_watch_line(R"({"behind_ms":null})");
  EXPECT_EQ(unknown.token, "");
  EXPECT_FALSE(unknown.behind);
}

TEST(WatchLine, ClassifiesErrors) {
  EXPECT_THROW(parse_watch_line(R"({"error":{"code":"compacted"}})"), Compacted);
  EXPECT_TRUE(failure_for(R"({"error":{"code":"starting","retryable":true}})").passes());
  const Failure denied = failure_for(R"({"error":{"code":"forbidden","message":"\u001b[2J"}})");
  EXPECT_FALSE(denied.passes());
  EXPECT_STREQ(denied.what(), "the watch was ended: \\x1B[2J (forbidden)");
}

TEST(WatchLine, RejectsMalformedLines) {
  for (const char* text :
       {"<html>", "[]", R"({"events":1})", R"({"events":[1]})", R"({"events":[{"key":"k"}]})",
        R"({"events":[{"type":"put","key":"k"}]})"}) {
    EXPECT_EQ(failure_for(text).exit_code(), kFailed) << text;
  }
}

TEST(LineSplitter, GivesTheSameLinesWhereverTheStreamIsCut) {
  const std::string_view stream = "one\n\ntwo\nincomplete";
  for (size_t cut = 0; cut <= stream.size(); ++cut) {
    LineSplitter splitter;
    std::vector<std::string> lines;
    for (const auto piece : {stream.substr(0, cut), stream.substr(cut)}) {
      splitter.add(piece, [&](std::string_view line) { lines.emplace_back(line); });
    }
    EXPECT_THAT(lines, ElementsAre("one", "two"));
  }
}

TEST(EventVariables, GiveTheTokenOnlyToTheLastEventOfALine) {
  const WatchLine line = parse_watch_line(kTwoEvents);
  EXPECT_THAT(event_variables(line, 0),
              ElementsAre("GREY_EVENT_TYPE=put", "GREY_EVENT_KEY=", "GREY_EVENT_KEY_BASE64=YQBi",
                          "GREY_EVENT_REVISION=7", "GREY_EVENT_INITIAL=", "GREY_EVENT_TOKEN="));
  EXPECT_THAT(event_variables(line, 1), Contains("GREY_EVENT_TOKEN=T"));
}

}  // namespace
}  // namespace greyctl
