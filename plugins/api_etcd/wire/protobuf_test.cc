#include "wire/protobuf.h"

#include <gtest/gtest.h>

namespace grey::etcd {
namespace {

using namespace std::string_view_literals;

TEST(Protobuf, AcceptsOnlyWellFormedMessages) {
  const struct {
    const char* name;
    std::string_view bytes;
    bool is_valid;
  } cases[] = {
      {"empty", "", true},
      {"an unknown varint", "\x78\x01", true},
      {"unknown bytes", "\x7a\x01x", true},
      {"an unknown fixed32", "\x7dwxyz", true},
      {"truncated bytes", "\x0a\x02x", false},
      {"a truncated varint", "\x18\x80", false},
      {"a varint of 11 bytes", "\x18\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01", false},
      {"bytes as a varint", "\x08\x01", false},
      {"a varint as bytes", "\x1a\x01\x01", false},
      {"a varint as fixed32", "\x1dwxyz", false},
      {"field 0", "\x00\x01"sv, false},
      {"a reserved field number", "\xc0\xa3\x09\x01", true},
      {"nested unknown groups", "\x7b\x08\x01\x0b\x0c\x7c", true},
      {"a group without its end", "\x7b", false},
      {"the end of no group", "\x7c", false},
      {"bytes as a group", "\x0b\x0c", false},
      {"wire type 6", "\x7e", false},
      {"a length of 4 GiB", "\x0a\xff\xff\xff\xff\x0f", false},
  };
  for (const auto& each : cases) {
    EXPECT_EQ(MessageView<Message::put_request>(each.bytes).is_valid(), each.is_valid) << each.name;
  }
}

TEST(Protobuf, TheLastValueOfAFieldCounts) {
  const MessageView<Message::put_request> view("\x0a\x01x\x18\x05\x0a\x01y");
  EXPECT_EQ(view.bytes("key"), "y");
  EXPECT_EQ(view.integer("lease"), 5);
  EXPECT_FALSE(view.has("value"));
}

TEST(Protobuf, TheLastMemberOfAOneofCounts) {
  const MessageView<Message::compare> view("\x1a\x01k\x20\x05\x3a\x01v");
  EXPECT_FALSE(view.has("version"));
  EXPECT_EQ(view.bytes("value"), "v");
  EXPECT_EQ(view.bytes("key"), "k");
}

TEST(Protobuf, TheFieldsOfAnUnknownGroupAreNotThoseOfTheMessage) {
  EXPECT_EQ(MessageView<Message::put_request>("\x0a\x01x\x7b\x0a\x01y\x7c").bytes("key"), "x");
}

TEST(Protobuf, RepeatedNumbersMayBePacked) {
  std::string seen;
  EXPECT_TRUE(visit_fields(Message::watch_create, "\x2a\x02\x01\x00\x28\x01"sv,
                           [&seen](size_t, const FieldValue& value) {
                             seen += std::to_string(value.number);
                             return true;
                           }));
  EXPECT_EQ(seen, "101");
}

TEST(Protobuf, TheWriterLeavesOutDefaults) {
  std::string bytes;
  MessageWriter<Message::watch_response> out(&bytes);
  {
    MessageWriter<Message::header> header(&out, "header");
    header.integer("revision", 0);
  }
  out.integer("created", false);
  out.bytes("cancel_reason", "");
  out.integer("watch_id", int64_t{-1});
  EXPECT_EQ(bytes, "\x10\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01");
}

}  // namespace
}  // namespace grey::etcd
