// Compressed snapshot chunks (docs/formats/commands.md, "Snapshot chunks").
#ifndef GREY_SERVICE_KV_SHARD_SNAPSHOT_COMPRESSION_H_
#define GREY_SERVICE_KV_SHARD_SNAPSHOT_COMPRESSION_H_

#include <cstdint>

#include "grey/glue/bytes.h"
#include "grey/status.h"

namespace grey::kv {

inline constexpr uint32_t kCompressedSnapshotLevel = 6;  // the feature level
// A larger chunk is sent as it is, which bounds the memory that a compressed one can claim.
inline constexpr uint64_t kMaxCompressedChunkBytes = 32 << 20;

// Returns `plain` itself unless compression saves a sixteenth. Too slow for an event loop.
Buffer compress_snapshot_chunk(const Buffer& plain);

bool is_compressed_snapshot_chunk(ByteView chunk);
// The size that the chunk declares for its plain form; its own size if it is not compressed.
uint64_t plain_snapshot_chunk_bytes(ByteView chunk);
// `corruption` if compress_snapshot_chunk() has not compressed it. Too slow for an event loop.
Status decompress_snapshot_chunk(ByteView chunk, Buffer* plain);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_SNAPSHOT_COMPRESSION_H_
