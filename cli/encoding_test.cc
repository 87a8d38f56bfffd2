#include "encoding.h"

#include <gtest/gtest.h>

#include <string>

namespace greyctl {
namespace {

std::string all_bytes() {
  std::string bytes;
  for (int i = 0; i < 256; ++i) bytes += static_cast<char>(i);
  return bytes;
}

TEST(PercentEncode, LeavesOnlyUnreservedCharacters) {
  EXPECT_EQ(percent_encode("aZ09-._~"), "aZ09-._~");
  EXPECT_EQ(percent_encode("a/b c+d%?#&="), "a%2Fb%20c%2Bd%25%3F%23%26%3D");
  EXPECT_EQ(percent_encode(std::string("\0\xFF\n", 3)), "%00%FF%0A");
}

TEST(PercentEncode, NeverMakesADotSegment) {
  EXPECT_EQ(percent_encode("."), "%2E");
  EXPECT_EQ(percent_encode(".."), "%2E%2E");
  EXPECT_EQ(percent_encode("..."), "...");
  EXPECT_EQ(percent_encode("a/../b"), "a%2F..%2Fb");
}

TEST(Display, HoldsNoControlCharacter) {
  const std::string shown = escape_for_display(all_bytes() + "\xC2\x9B[31m");
  for (const char c : shown) EXPECT_TRUE(c >= 0x20 && c < 0x7F) << static_cast<int>(c);
  EXPECT_TRUE(shown.ends_with("\\xC2\\x9B[31m"));
}

TEST(Display, KeepsTextAndDoublesTheBackslash) {
  EXPECT_EQ(escape_for_display("gr\xC3\xBCn"), "gr\xC3\xBCn");
  EXPECT_EQ(escape_for_display("a\tb\nc\rd\\n\x1b"), "a\\tb\\nc\\rd\\\\n\\x1B");
  EXPECT_EQ(display_width("gr\xC3\xBCn"), 4u);
}

}  // namespace
}  // namespace greyctl
