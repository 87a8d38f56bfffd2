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

// A TTL that exceeds 32 bits, as only a keyspace's can, is rounded up to seconds. The two bits
// above the slot are then 1 plus the high bits of that number.
inline constexpr uint32_t kLeaseSlotBits = 14;
inline constexpr uint64_t kLongLeaseUnitMs = 1000;

inline LeaseId make_lease_id(uint16_t slot, uint64_t ttl_ms, uint64_t random, uint16_t random_too) {
  const bool is_long = ttl_ms > UINT32_MAX;
  const uint64_t ttl = is_long ? (ttl_ms - 1) / kLongLeaseUnitMs + 1 : ttl_ms;
  const uint64_t high_bits = is_long ? 1 + (ttl >> 32U) : 0;
  LeaseId id{};
  WireMemory memory(id.data());
  WireWriter writer(&memory);
  writer.number(static_cast<uint16_t>(slot | high_bits << kLeaseSlotBits));
  writer.number(static_cast<uint32_t>(ttl));
  writer.number(random);
  writer.number(random_too);
  return id;
}

// Modulo kSlots, it is the home slot.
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
  WireReader reader(view_of_lease(id));
  const uint64_t high_bits = uint64_t{reader.number<uint16_t>()} >> kLeaseSlotBits;
  const uint64_t ttl = reader.number<uint32_t>();
  return high_bits == 0 ? ttl : ((high_bits - 1) << 32U | ttl) * kLongLeaseUnitMs;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_ID_H_
