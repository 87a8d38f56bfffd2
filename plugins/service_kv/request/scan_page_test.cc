#include "request/scan_page.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "shard/value_record.h"
#include "testing/mutate.h"

namespace grey::kv {
namespace {

bool hidden = false;
const TimeLeft kAll = [](ByteView, uint64_t expires) { return expires; };

std::vector<uint8_t> bytes_of(const Buffer& buffer) {
  return {buffer.data(), buffer.data() + buffer.size()};
}

TEST(ScanPage, ItemsComeBackWithoutPrefixAndHeader) {
  std::vector<uint8_t> record(kValueHeaderBytes + 1);
  encode_value_record({7, 0, view_of("v")}, record.data());
  const ScanItem item{view_of("\x01key"), {record.data(), record.size()}};
  for (const bool keys_only : {false, true}) {
    ScanArguments arguments;
    arguments.limit = 10;
    arguments.max_bytes = 1000;
    arguments.keys_only = keys_only;
    Buffer page;
    ASSERT_TRUE(encode_scan_page(&item, 1, true, arguments, {kAll}, &hidden, &page).ok());
    ScanPage out;
    ASSERT_TRUE(decode_scan_page(page.view(), &out));
    EXPECT_TRUE(out.more);
    EXPECT_FALSE(out.withheld);
    ASSERT_EQ(out.items.size(), 1u);
    EXPECT_EQ(text_of(out.items[0].key), "key");
    EXPECT_EQ(text_of(out.items[0].value), keys_only ? "" : "v");
    EXPECT_EQ(out.items[0].revision, 7u);
    for_each_mutation(bytes_of(page), [](ByteView changed) {
      ScanPage ignored;
      (void)decode_scan_page(changed, &ignored);
    });
  }
}

TEST(ScanPage, ACountSkipsAnExpiredKeyButMayEndAtIt) {
  std::vector<uint8_t> record(kMaxValueHeaderBytes);
  encode_value_record({7, 500, view_of("")}, record.data());
  const ScanItem items[] = {{view_of("\x01live"), {record.data(), record.size()}},
                            {view_of("\x01old"), {record.data(), record.size()}}};
  const TimeLeft left = [](ByteView key, uint64_t) { return text_of(key) == "old" ? 0U : 1U; };
  for (const bool more : {false, true}) {
    Buffer bytes;
    ASSERT_TRUE(encode_scan_count(items, 2, more, {left}, &bytes).ok());
    ScanCount count;
    ASSERT_TRUE(decode_scan_count(bytes.view(), &count));
    EXPECT_EQ(count.keys, 1U);
    EXPECT_EQ(text_of(count.last), more ? "old" : "");
    EXPECT_FALSE(decode_scan_count({bytes.data(), bytes.size() - 1}, &count));
  }
}

TEST(ScanPage, AValueThatIsTooLargeIsWithheldUnlessItIsAskedForWhole) {
  std::vector<uint8_t> record(kValueHeaderBytes + 5000);
  encode_value_record({7, 0, view_of(std::string(5000, 'v'))}, record.data());
  ScanArguments arguments;
  arguments.limit = 2;
  arguments.max_bytes = 100;
  for (const bool whole : {false, true}) {
    arguments.whole = whole;
    // An engine that does not know of heads gives all of the value.
    const uint32_t head = scan_request(1, arguments).value_head;
    for (const uint64_t given : {uint64_t{head}, uint64_t{record.size()}}) {
      if (given == 0) continue;
      const ScanItem items[] = {{view_of("\x01"
                                         "a"),
                                 {record.data(), given}},
                                {view_of("\x01"
                                         "b"),
                                 {record.data(), kValueHeaderBytes}}};
      Buffer page;
      ASSERT_TRUE(encode_scan_page(items, 2, false, arguments, {kAll}, &hidden, &page).ok());
      ScanPage out;
      ASSERT_TRUE(decode_scan_page(page.view(), &out));
      EXPECT_EQ(out.withheld, !whole);
      EXPECT_EQ(out.more, !whole) << "the second item is still to come";
      EXPECT_EQ(out.items.size(), whole ? 2u : 1u);
      EXPECT_EQ(out.items[0].value.size, whole ? 5000u : 0u);
    }
  }
}

TEST(ScanPage, WhatHasExpiredIsLeftOut) {
  std::vector<uint8_t> over(kValueHeaderBytes + 1), young = over;
  encode_value_record({7, 100, view_of("v")}, over.data());
  encode_value_record({7, 130, view_of("w")}, young.data());
  const ScanItem items[] = {{view_of("\x01key"), {over.data(), over.size()}},
                            {view_of("\x01later"), {young.data(), young.size()}}};
  const auto left = [](ByteView, uint64_t expires) {
    return expires - std::min<uint64_t>(expires, 100);
  };
  ScanArguments arguments;
  arguments.limit = 10;
  arguments.max_bytes = 1000;
  for (const uint32_t count : {1u, 2u}) {
    Buffer page;
    ASSERT_TRUE(encode_scan_page(items, count, true, arguments, {left}, &hidden, &page).ok());
    EXPECT_EQ(hidden, count == 1);
    ScanPage out;
    ASSERT_TRUE(decode_scan_page(page.view(), &out));
    ASSERT_EQ(out.items.size(), count - 1);
    if (count == 2) {
      EXPECT_EQ(out.items[0].expires_ms, 30u);
    }
  }
}

TEST(ScanPage, ArgumentsStayAmongTheUsersKeys) {
  ScanArguments arguments;
  arguments.limit = 3;
  arguments.max_bytes = 9;
  arguments.reverse = true;
  arguments.start = view_of("\x01");
  arguments.end = view_of("\x02");
  const auto accepted = [](const ScanArguments& each) {
    const Buffer bytes = encode_scan_arguments(each);
    ScanArguments out;
    return decode_scan_arguments(bytes.view(), &out) && out.limit == each.limit &&
           out.reverse == each.reverse && text_of(out.end) == text_of(each.end);
  };
  EXPECT_TRUE(accepted(arguments));
  arguments.start = view_of(std::string_view("\0", 1));
  EXPECT_FALSE(accepted(arguments));
  arguments.start = view_of("\x01");
  arguments.end = view_of("\x02x");
  EXPECT_FALSE(accepted(arguments));
  arguments.end = view_of("");
  EXPECT_FALSE(accepted(arguments));
}

}  // namespace
}  // namespace grey::kv
