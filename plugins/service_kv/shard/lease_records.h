// The engine records of leases (docs/formats/leases.md).
#ifndef GREY_SERVICE_KV_LEASE_RECORDS_H_
#define GREY_SERVICE_KV_LEASE_RECORDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "shard/shard_clock.h"

namespace grey::kv {

// The bytes before the user's key in an attachment's engine key.
inline constexpr uint64_t kAttachmentPrefixBytes = 2 + sizeof(LeaseId);

enum class LeaseState : uint8_t {
  live = 0,
  closed = 1,   // revoked; the home keeps the list of shards until they have deleted their keys
  ended = 2,    // the sweep is deleting this shard's keys, and then the record
  pending = 3,  // a reference that the home may not have noted yet; it takes no keys
  // Closed, and the sweep repeats the revoke in case its coordinator has failed. It notifies the
  // other shards, and then deletes this shard's keys.
  notifying = 4,
  deleting = 5,
};

// The lease itself in its home shard, or a reference to it in another shard that has keys of it.
struct LeaseRecord {
  bool home = false;
  LeaseState state = LeaseState::live;
  // Of its one timer. A keep-alive does not move the timer; the sweep does when it meets it.
  ShardTime timer = 0;
  // In the home.
  ShardTime expires = 0;
  std::string owner;
  std::vector<uint32_t> groups;  // that have a reference
  // Of a pending reference: the revision that created it.
  uint64_t created = 0;

  // A reference has no expiry: it lasts until its home reports the lease's end.
  bool is_alive(ShardTime now) const {
    return state == LeaseState::live && (!home || expires > now);
  }
  bool loses_keys() const { return state == LeaseState::ended || state == LeaseState::deleting; }
  DueKind timer_kind() const {
    if (loses_keys()) return DueKind::ended_lease;
    return home ? DueKind::lease : DueKind::lease_reference;
  }
  bool operator==(const LeaseRecord&) const = default;
};

std::string lease_key(const LeaseId& id);
// An empty record that lists a key under a lease. Like a timer, it is only a hint.
std::string attachment_key(const LeaseId& id, ByteView key);
// The number of leases that have this shard as their home.
std::string lease_count_key();

std::string encode_lease(const LeaseRecord& lease);
std::string encode_lease_count(uint64_t count);
// `corruption`, or `incompatible` when a newer version wrote it.
Status decode_lease(ByteView bytes, LeaseRecord* out);
Status decode_lease_count(ByteView bytes, uint64_t* out);

void write_groups(const std::vector<uint32_t>& groups, WireWriter<>* writer);
std::vector<uint32_t> read_groups(WireReader* reader);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_RECORDS_H_
