#include "request_parser.h"

#include <gtest/gtest.h>

#include "testing_commands.h"

namespace grey::resp {
namespace {

// The commands in these bytes, which come in pieces of this size; behind them the fault.
std::string commands_in(std::string_view bytes, size_t piece, uint64_t most_bytes = 1 << 20) {
  RequestParser parser(most_bytes);
  std::string seen;
  while (!bytes.empty()) {
    std::string_view next = bytes.substr(0, piece);
    bytes.remove_prefix(next.size());
    while (!next.empty()) {
      uint64_t taken = 0;
      const auto outcome = parser.feed(view_of(next), &taken);
      next.remove_prefix(taken);
      if (outcome == RequestParser::Outcome::fault) return seen + "fault: " + parser.fault();
      if (outcome == RequestParser::Outcome::need_more) continue;
      for (const Buffer& word : parser.take()) seen += "<" + std::string(word.text()) + ">";
      seen += "\n";
    }
  }
  return seen + (parser.in_command() ? "more" : "");
}

TEST(RequestParser, CommandsComeInAnyPieces) {
  const std::string bytes =
      "*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n\r\n*0\r\n*-1\r\nset \"a b\" c\nPING\r\n" +
      command({"SET", std::string(300, 'k'), ""}) + "*1\r\n$4\r\nPI";
  const std::string whole = commands_in(bytes, bytes.size());
  EXPECT_EQ(whole,
            "<GET><a\r\nb>\n<set><a b><c>\n<PING>\n<SET><" + std::string(300, 'k') + "><>\nmore");
  for (const size_t piece : {1u, 2u, 3u, 7u, 64u}) EXPECT_EQ(commands_in(bytes, piece), whole);
}

TEST(RequestParser, WhatIsNoCommandIsSaid) {
  const std::pair<std::string, const char*> cases[] = {
      {"*x\r\n", "invalid multibulk length"},
      {"*1048577\r\n", "invalid multibulk length"},
      {"*1\r\n:1\r\n", "expected '$', got ':'"},
      {"*1\r\n$-1\r\n", "invalid bulk length"},
      {"*1\r\n$1x\r\n", "invalid bulk length"},
      {"*1\r\n$1\r\nabc", "exceeds its declared length"},
      {"*1\r\n$1048577\r\n", "exceeds 1048576 bytes"},
      {"*1\r\n$9223372036854775807\r\n", "exceeds 1048576 bytes"},
      {"get \"a\r\n", "unbalanced quotes"},
      {std::string(70'000, 'a'), "exceeds 64 KiB"},
  };
  for (const auto& [bytes, reason] : cases) {
    for (const size_t piece : {size_t{1}, bytes.size()}) {
      const std::string seen = commands_in(bytes, piece);
      EXPECT_TRUE(seen.starts_with("fault: ERR Protocol error: ")) << seen;
      EXPECT_NE(seen.find(reason), std::string::npos) << seen;
    }
  }
  // Nothing is said to a browser.
  EXPECT_EQ(commands_in("POST / HTTP/1.1\r\n", 100), "fault: ");
  EXPECT_EQ(commands_in("GET / HTTP/1.1\r\nHost: a\r\n", 100), "<GET></><HTTP/1.1>\nfault: ");
}

TEST(RequestParser, OneCommandHasALimit) {
  std::string bytes = "*100\r\n";
  for (int i = 0; i < 100; ++i) bytes += "$0\r\n\r\n";
  EXPECT_EQ(commands_in(bytes, 10, 10'000).find("fault"), std::string::npos);
  EXPECT_NE(commands_in(bytes, 10, 5'000).find("fault"), std::string::npos)
      << "empty ones count, too";
}

}  // namespace
}  // namespace grey::resp
