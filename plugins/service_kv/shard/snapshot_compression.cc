#include "shard/snapshot_compression.h"

#include <zstd.h>

#include <algorithm>
#include <utility>

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint8_t kCompressedChunkVersion = 2;
constexpr uint64_t kCompressedHeadBytes = 1 + 4;
constexpr uint64_t kCompressedOverheadBytes = kCompressedHeadBytes + 4;
constexpr uint64_t kLeastSavedPart = 16;
constexpr int kSnapshotZstdLevel = 1;  // as in backups

}  // namespace

Buffer compress_snapshot_chunk(const Buffer& plain) {
  const uint64_t limit = plain.size() - plain.size() / kLeastSavedPart;
  if (plain.size() > kMaxCompressedChunkBytes || limit <= kCompressedOverheadBytes) return plain;
  Buffer scratch = Buffer::allocate(limit);
  const size_t frame_bytes =
      ZSTD_compress(scratch.mutable_data() + kCompressedHeadBytes, limit - kCompressedOverheadBytes,
                    plain.data(), plain.size(), kSnapshotZstdLevel);
  if (ZSTD_isError(frame_bytes) != 0) return plain;
  WireMemory head(scratch.mutable_data());
  WireWriter writer(&head);
  writer.number(kCompressedChunkVersion);
  writer.number(static_cast<uint32_t>(plain.size()));
  const ByteView body{scratch.data(), kCompressedHeadBytes + frame_bytes};
  WireMemory tail(scratch.mutable_data() + body.size);
  WireWriter(&tail).number<uint32_t>(crc32c(body));
  // Not a slice: the sender's window counts only these bytes.
  return Buffer::copy_of(ByteView{body.data, body.size + 4});
}

bool is_compressed_snapshot_chunk(ByteView chunk) {
  return chunk.size >= kCompressedOverheadBytes && chunk.data[0] == kCompressedChunkVersion;
}

uint64_t plain_snapshot_chunk_bytes(ByteView chunk) {
  if (!is_compressed_snapshot_chunk(chunk)) return chunk.size;
  const uint64_t declared = WireReader({chunk.data + 1, 4}).number<uint32_t>();
  return std::min(declared, kMaxCompressedChunkBytes);
}

Status decompress_snapshot_chunk(ByteView chunk, Buffer* plain) {
  const Status malformed = make_status(StatusCode::corruption, "malformed snapshot chunk");
  if (!is_compressed_snapshot_chunk(chunk)) return malformed;
  const ByteView body{chunk.data, chunk.size - 4};
  if (WireReader({body.data + body.size, 4}).number<uint32_t>() != crc32c(body)) {
    return make_status(StatusCode::corruption, "a snapshot chunk has a bad checksum");
  }
  const uint64_t size = plain_snapshot_chunk_bytes(chunk);
  const ByteView frame{body.data + kCompressedHeadBytes, body.size - kCompressedHeadBytes};
  if (ZSTD_getFrameContentSize(frame.data, frame.size) != size) return malformed;
  Buffer result = Buffer::allocate(size);
  if (ZSTD_decompress(result.mutable_data(), size, frame.data, frame.size) != size)
    return malformed;
  *plain = std::move(result);
  return ok_status();
}

}  // namespace grey::kv
