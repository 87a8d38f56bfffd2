// The slot of a key, as in Redis Cluster. Each shard has a range of slots, which the files of a
// chain record.
#ifndef GREY_BACKUP_SLOTS_H_
#define GREY_BACKUP_SLOTS_H_

#include <array>
#include <cstdint>
#include <cstring>

#include "grey/bytes.h"

namespace grey::backup {

inline constexpr uint32_t kSlotCount = 16384;

inline constexpr std::array<uint16_t, 256> kCrc16Table = [] {
  std::array<uint16_t, 256> table{};
  for (uint32_t i = 0; i < 256; ++i) {
    uint32_t value = i << 8;
    for (int bit = 0; bit < 8; ++bit) value = (value << 1) ^ ((value & 0x8000) ? 0x1021U : 0U);
    table[i] = static_cast<uint16_t>(value);
  }
  return table;
}();

// CRC-16/XMODEM.
inline uint16_t crc16(ByteView bytes) {
  uint32_t crc = 0;
  for (uint64_t i = 0; i < bytes.size; ++i) {
    crc = ((crc << 8) ^ kCrc16Table[((crc >> 8) ^ bytes.data[i]) & 0xFF]) & 0xFFFF;
  }
  return static_cast<uint16_t>(crc);
}

// The bytes between the first '{' and the next '}' if there are any, otherwise the whole key.
inline ByteView hashed_part(ByteView key) {
  if (key.size == 0) return key;
  const auto* open = static_cast<const uint8_t*>(std::memchr(key.data, '{', key.size));
  if (!open) return key;
  const uint8_t* begin = open + 1;
  const auto left = static_cast<size_t>(key.data + key.size - begin);
  if (left == 0) return key;
  const auto* close = static_cast<const uint8_t*>(std::memchr(begin, '}', left));
  if (!close || close == begin) return key;
  return {begin, static_cast<uint64_t>(close - begin)};
}

inline uint32_t key_slot(ByteView key) {
  return crc16(hashed_part(key)) % kSlotCount;
}

}  // namespace grey::backup

#endif  // GREY_BACKUP_SLOTS_H_
