// Records that end with the CRC-32C of their other bytes.
#ifndef GREY_SERVICE_KV_LAYOUT_CHECKSUMMED_H_
#define GREY_SERVICE_KV_LAYOUT_CHECKSUMMED_H_

#include <cstdint>
#include <optional>

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace grey::kv {

template <typename Bytes>
Bytes with_checksum(Bytes body) {
  WireWriter(&body).number(crc32c({reinterpret_cast<const uint8_t*>(body.data()), body.size()}));
  return body;
}

// Nothing if the checksum is missing or wrong.
inline std::optional<ByteView> without_checksum(ByteView bytes) {
  if (bytes.size < sizeof(uint32_t)) return std::nullopt;
  WireReader reader(bytes);
  const ByteView body = reader.raw(bytes.size - sizeof(uint32_t));
  if (reader.number<uint32_t>() != crc32c(body)) return std::nullopt;
  return body;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_CHECKSUMMED_H_
