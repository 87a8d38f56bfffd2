// The variable-length integers of RocksDB's table format.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_VARINT_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_VARINT_H_

#include <cstdint>
#include <string_view>

namespace grey::rocks {

// Removes it from the front of `bytes`. UINT64_MAX if it is malformed.
inline uint64_t take_varint(std::string_view* bytes) {
  uint64_t value = 0;
  for (unsigned shift = 0; shift < 63 && !bytes->empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(bytes->front());
    bytes->remove_prefix(1);
    value |= uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return value;
  }
  return UINT64_MAX;
}

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_VARINT_H_
