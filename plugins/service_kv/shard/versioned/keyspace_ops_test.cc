#include "shard/versioned/keyspace_ops.h"

#include <gtest/gtest.h>

#include <string>

namespace grey::kv::keyspace_op {
namespace {

// The fields that are not zero, by their names in docs/formats/keyspaces.md.
std::string fields_in(const KvVersionedOperation& operation) {
  std::string text = std::to_string(static_cast<uint32_t>(operation.verb));
  const auto add = [&text](const char* name, auto number) {
    if (number != 0) text += std::string(" ") + name + "=" + std::to_string(number);
  };
  add("flags", operation.flags);
  add("number", operation.number);
  add("lease", operation.lease);
  add("limit", operation.limit);
  add("min_mod", operation.min_mod_revision);
  add("min_create", operation.min_create_revision);
  add("then", operation.then_count);
  if (operation.key.size != 0) text += " key=" + string_of(operation.key);
  if (operation.end.size != 0) text += " end=" + string_of(operation.end);
  if (operation.value.size != 0) text += " value=" + string_of(operation.value);
  return text;
}

template <typename Command>
void expect_carried(const Command& command, const std::string& expected) {
  const KvVersionedOperation operation = to_operation(command);
  EXPECT_EQ(fields_in(operation), expected);
  EXPECT_EQ(fields_in(to_operation(as<Command>(operation))), expected);
}

TEST(KeyspaceOpsTest, EachArgumentTravelsInItsReleasedField) {
  const ByteView key = view_of("a");
  const ByteView other = view_of("b");
  expect_carried(ReadStatus{}, "11");
  expect_carried(Create{}, "64");
  expect_carried(Delete{}, "65");
  expect_carried(Trim{.retention_ms = 1, .wall_ms = 2}, "66 number=1 limit=2");
  expect_carried(BeginImport{}, "67");
  expect_carried(ImportItems{.fence = 1, .count = 2}, "68 lease=1 then=2");
  expect_carried(Grant{.lease = 1, .ttl_ms = 2, .max_leases = 3, .starts_ttl = true},
                 "5 flags=64 number=2 lease=1 limit=3");
  expect_carried(ImportedKey{{key, other, 1, 2, 3, 4}},
                 "1 number=3 lease=4 min_mod=2 min_create=1 key=a value=b");
  expect_carried(EndImport{.fence = 1, .source_revision = 2}, "69 number=2 lease=1");
  expect_carried(ReadChanges{1, 2, 3, true, false, key, other},
                 "70 flags=1 number=2 lease=1 limit=3 key=a end=b");
  expect_carried(ReadChanges{.reads_compacted = true}, "70 flags=32");
  expect_carried(ListKeyspaces{}, "71");
  expect_carried(ListLeaseKeys{.lease = 1}, "72 lease=1");
  expect_carried(EraseStep{1, 2, 3, key, other}, "73 number=2 lease=1 min_mod=3 key=a end=b");
  expect_carried(ExtendKeyIndex{}, "74");
  expect_carried(Clear{.fence = 1, .cursor = key}, "75 lease=1 key=a");
  expect_carried(SkipUnchanged{1, 2, true, key, other}, "76 flags=1 number=2 lease=1 key=a end=b");
}

TEST(KeyspaceOpsTest, FieldsThatACommandDoesNotUseAreKept) {
  KvVersionedOperation operation{};
  operation.flags = kKvWithItems | kKvKeepLease;
  operation.min_mod_revision = 7;
  EXPECT_EQ(fields_in(to_operation(Grant{.lease = 1}, operation)), "5 flags=1 lease=1 min_mod=7");
}

}  // namespace
}  // namespace grey::kv::keyspace_op
