// A lease's id also holds its home slot and its TTL, so that a key's record needs nothing else
// (docs/formats/leases.md).
#ifndef GREY_SERVICE_KV_LEASE_ID_H_
#define GREY_SERVICE_KV_LEASE_ID_H_

#include <algorithm>
#include <array>
#include <cstdint>

#include "grey/glue/wire.h"

namespace grey::kv {

using LeaseId = std::array<uint8_t, 16>;
inline constexpr LeaseId kNoLease{};

inline ByteView view_of_lease(const LeaseId& id) {
  return {id.data(), id.size()};
}

inline LeaseId read_lease_id(WireReader* reader) {
  LeaseId id{};
  const ByteView bytes = reader->raw(id.size());
  std::copy_n(bytes.data, bytes.size, id.begin());
  return id;
}

// One byte for kNoLease.
inline void write_optional_lease(const LeaseId& id, WireWriter<>* writer) {
  writer->number(static_cast<uint8_t>(id != kNoLease));
  if (id != kNoLease) writer->raw(view_of_lease(id));
}

inline LeaseId read_optional_lease(WireReader* reader) {
  return reader->number<uint8_t>() != 0 ? read_lease_id(reader) : kNoLease;
}

// From a field of an SDK struct.
inline LeaseId lease_id_at(const uint8_t* bytes) {
  WireReader reader({bytes, sizeof(LeaseId)});
  return read_lease_id(&reader);
}

inline LeaseId make_lease_id(uint16_t slot, uint32_t ttl_ms, uint64_t random, uint16_t random_too) {
  LeaseId id{};
  WireMemory memory(id.data());
  WireWriter writer(&memory);
  writer.number(slot);
  writer.number(ttl_ms);
  writer.number(random);
  writer.number(random_too);
  return id;
}

inline uint16_t lease_slot(const LeaseId& id) {
  return WireReader(view_of_lease(id)).number<uint16_t>();
}

// The argument `random` of make_lease_id().
inline uint64_t lease_nonce(const LeaseId& id) {
  constexpr size_t kOffset = sizeof(uint16_t) + sizeof(uint32_t);
  return WireReader({id.data() + kOffset, sizeof(uint64_t)}).number<uint64_t>();
}

// 0 for kNoLease.
inline uint64_t lease_ttl_ms(const LeaseId& id) {
  return WireReader({id.data() + sizeof(uint16_t), sizeof(uint32_t)}).number<uint32_t>();
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_ID_H_
