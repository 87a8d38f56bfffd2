#include "shard/snapshot_compression.h"

#include <random>

#include "grey/glue/crc32c.h"
#include "testing/state_machine_fixture.h"

namespace grey::kv {
namespace {

std::string with_new_checksum(std::string chunk) {
  chunk.resize(chunk.size() - 4);
  const uint32_t crc = crc32c(view_of(chunk));
  WireWriter(&chunk).number(crc);
  return chunk;
}

TEST(SnapshotCompressionTest, WhatDoesNotShrinkOrIsTooLargeStaysPlain) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same bytes in every run
  std::string noise(100'000, '\0');
  for (char& byte : noise) byte = static_cast<char>(random());
  for (const std::string& text : {noise, std::string(kMaxCompressedChunkBytes + 1, 'x'), {}}) {
    const Buffer plain = Buffer::copy_of(text);
    EXPECT_EQ(compress_snapshot_chunk(plain).data(), plain.data());
  }
}

TEST(SnapshotCompressionTest, ACorruptChunkOrAWrongSizeIsRefused) {
  const std::string text(100'000, 'x');
  const std::string chunk(compress_snapshot_chunk(Buffer::copy_of(text)).text());
  Buffer plain;
  ASSERT_TRUE(decompress_snapshot_chunk(view_of(chunk), &plain).ok());
  EXPECT_EQ(plain.text(), text);
  for (size_t i = 0; i < chunk.size(); ++i) {
    std::string changed = chunk;
    changed[i] ^= 0x40;
    EXPECT_FALSE(decompress_snapshot_chunk(view_of(changed), &plain).ok()) << i;
    EXPECT_FALSE(decompress_snapshot_chunk(view_of(chunk.substr(0, i)), &plain).ok()) << i;
    if (i > 4) continue;
    EXPECT_FALSE(decompress_snapshot_chunk(view_of(with_new_checksum(changed)), &plain).ok()) << i;
  }
}

struct CompressedSnapshotTest : StateMachineTest {
  uint32_t feature_level() noexcept override { return level; }
  Workers* workers() noexcept override { return node.host->workers(); }
  bool first_chunk_is_compressed() {
    SnapshotReader* opened = nullptr;
    EXPECT_TRUE(machine->open_snapshot(&opened).ok());
    const auto reader = Ref<SnapshotReader>::adopt(opened);
    Chunk chunk;
    reader->read_next(4000, &chunk);
    EXPECT_TRUE(world.run_until([&] { return chunk.calls != 0; }));
    return is_compressed_snapshot_chunk(view_of(chunk.bytes));
  }
  uint32_t level = kCompressedSnapshotLevel - 1;
};

TEST_F(CompressedSnapshotTest, ItStartsAtItsLevelAndCanBeResumed) {
  for (int i = 0; i < 200; ++i) {
    add(CommandType::put, "k" + std::to_string(i), std::string(200, 'v'));
  }
  apply();
  EXPECT_FALSE(first_chunk_is_compressed());
  level = kCompressedSnapshotLevel;
  EXPECT_TRUE(first_chunk_is_compressed());
  int chunks = 0;
  move_by_snapshot(4000, &chunks);
  EXPECT_GT(chunks, 5);
  EXPECT_EQ(content(2), content(1));
}

}  // namespace
}  // namespace grey::kv
