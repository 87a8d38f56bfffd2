#include "shard/versioned/keyspace_command.h"

#include <gtest/gtest.h>

#include "testing/keyspace_operations.h"
#include "testing/mutate.h"

namespace grey::kv {
namespace {

using namespace std::string_literals;

constexpr char kRoot[] = "__keyspace__/{k}";

bool decodes(const std::string& bytes) {
  KeyspaceCommand command;
  return decode_keyspace_command(view_of(bytes), &command);
}

Buffer sample_txn() {
  return encode_keyspace_command(kRoot, ops::txn({ops::version_is("a", 3)}, {ops::put("a", "v", 7)},
                                                 {ops::erase("b", ops::kNoEnd)}));
}

TEST(KeyspaceCommandTest, BothVersionsAreFixed) {
  // Flags, verb, stamp, root and result limit.
  const std::string head = "\5\1\0\0\0\0\0\0\0\0\x10\0\0\0__keyspace__/{k}\0\0\0\3"s;
  const std::string limits = "\2\1\0\0\5\4\3\0\0\0\0\0\1\0\0\0\2\0\0\0p/"s;
  const std::string put =
      "\1\0\0\0\2\0\7\0\0\0\0\0\0\0\x12\0\0\0__keyspace__/{k}/a\0\0\0\0\1\0\0\0v"s;
  const Buffer plain = encode_keyspace_command(kRoot, ops::List{ops::put("a", "v", 7)});
  EXPECT_EQ(plain.text(), "\x10\1" + head + put);
  EXPECT_EQ(with_limits(plain.view(), {0x0102, 0x030405, {"p/"}}).text(),
            "\x10\2" + head + limits + put);
  EXPECT_TRUE(decodes("\x10\1" + head + put));
  EXPECT_TRUE(decodes("\x10\2" + head + limits + put));
  EXPECT_FALSE(decodes("\x10\3" + head + limits + put));
  EXPECT_FALSE(decodes("\x10\3" + head + put));
}

TEST(KeyspaceCommandTest, NewLimitsReplaceOldOnesAndKeepTheOperations) {
  const Buffer plain = sample_txn();
  const Buffer first = with_limits(plain.view(), {1, 2, {"old"}});
  const Buffer second = with_limits(first.view(), {300, uint64_t{1} << 40, {"a", "bc"}});
  KeyspaceCommand command;
  ASSERT_TRUE(decode_keyspace_command(second.view(), &command));
  ASSERT_TRUE(command.limits);
  EXPECT_EQ(command.limits->allowance_bytes, 300U);
  EXPECT_EQ(command.limits->history_bytes, uint64_t{1} << 40);
  EXPECT_EQ(command.limits->lease_scope, (std::vector<std::string>{"a", "bc"}));
  ASSERT_EQ(command.operations.size(), 4U);
  EXPECT_EQ(command.operations[1].number, 3);
  EXPECT_EQ(text_of(command.operations[2].key), "__keyspace__/{k}/a");
  EXPECT_EQ(text_of(command.operations[3].end), "__keyspace__/{k}0");
  EXPECT_EQ(keyspace_command_head(second.view()).allowance_bytes, 300U);

  ASSERT_TRUE(decode_keyspace_command(plain.view(), &command));
  EXPECT_FALSE(command.limits);
  EXPECT_EQ(keyspace_command_head(plain.view()).allowance_bytes, 0U);
}

TEST(KeyspaceCommandTest, OnlyAWriteHasLimits) {
  const Buffer read = encode_keyspace_command(kRoot, ops::List{ops::range("a")});
  EXPECT_TRUE(decodes(string_of(read.view())));
  EXPECT_FALSE(decodes(string_of(with_limits(read.view(), {}).view())));
}

TEST(KeyspaceCommandTest, OnlyAWholeCommandIsDecoded) {
  for (const Buffer& whole : {sample_txn(), with_limits(sample_txn().view(), {1, 2, {"a", "b"}})}) {
    EXPECT_FALSE(decodes(string_of(whole.view()) + "x"s));
    for_each_mutation({whole.data(), whole.data() + whole.size()}, [&whole](ByteView bytes) {
      KeyspaceCommand command;
      keyspace_command_head(bytes);
      EXPECT_TRUE(!decode_keyspace_command(bytes, &command) || bytes.size == whole.size());
    });
  }
}

}  // namespace
}  // namespace grey::kv
