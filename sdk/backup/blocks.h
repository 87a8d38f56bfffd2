// The frame of a backup (docs/formats/backup.md).
#ifndef GREY_BACKUP_BLOCKS_H_
#define GREY_BACKUP_BLOCKS_H_

#include <cstdint>

namespace grey::backup {

// It follows the version of greyd, because earlier releases of greyctl would refuse a new format,
// and keep that text when they merge a chain.
inline constexpr char kShortRevisionsSuffix[] = "+short-keyspace-revisions";

inline constexpr char kMagic[8] = {'G', 'R', 'E', 'Y', 'S', 'N', 'A', 'P'};
inline constexpr uint64_t kPreambleBytes = sizeof(kMagic) + 4;  // and the version
inline constexpr uint64_t kBlockHeadBytes = 1 + 4 + 4;          // type, size, checksum
inline constexpr uint64_t kPartHeadBytes = 4 + 4 + 8;           // shard, items, their bytes
// A part has one value at least, however long; nothing is longer than this.
inline constexpr uint64_t kMaxBodyBytes = 64 << 20;
inline constexpr uint32_t kMaxShards = 16384;

enum class BlockType : uint8_t { heading = 1, part = 2, end_of_shard = 3, end = 4 };

}  // namespace grey::backup

#endif  // GREY_BACKUP_BLOCKS_H_
