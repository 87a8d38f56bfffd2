#include "memory_storage.h"

#include <gtest/gtest.h>

#include "grey/testkit/fake_host.h"

namespace grey::memory {
namespace {

TEST(MemoryKeyCounts, AreExactWithManyKeysOutsideTheRange) {
  testkit::FakeHost host;
  const auto plugin = Ref<MemoryStorage>::adopt(new MemoryStorage(&host));
  const Ref<Storage> storage = query_interface<Storage>(plugin.get());
  const Ref<StorageKeyCounts> counts = query_interface<StorageKeyCounts>(plugin.get());
  PartitionState state{};
  ASSERT_TRUE(storage->open_partition(1, &state).ok());
  uint64_t index = 0;
  for (const auto& [prefix, keys] : {std::pair{"a", 2048}, {"k", 700}, {"l", 5000}}) {
    for (int number = 0; number < keys; ++number) {
      const std::string key = prefix + std::to_string(number);
      const WriteOp op{WriteKind::put, 0, view_of(key), view_of("v")};
      const WriteBatch batch{sizeof(WriteBatch), 1, ++index, 1, &op, 1, 0};
      ASSERT_TRUE(storage->try_write(&batch).ok());
    }
  }
  uint64_t count = 0;
  ASSERT_TRUE(counts->estimate_keys(1, view_of("k"), view_of("l"), &count).ok());
  EXPECT_EQ(count, 700U);
  ASSERT_TRUE(counts->estimate_keys(1, view_of("x"), view_of("y"), &count).ok());
  EXPECT_EQ(count, 0U);
}

}  // namespace
}  // namespace grey::memory
