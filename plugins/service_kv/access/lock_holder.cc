#include "access/lock_holder.h"

#include <utility>

#include "access/record_walk.h"
#include "layout/slots.h"
#include "shard/lease_records.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

RecordWalk walk_of_slot(uint32_t slot, std::string prefix, uint64_t deadline_ns) {
  RecordWalk walk;
  walk.slots.push_back({slot, slot + 1});
  walk.prefix = std::move(prefix);
  walk.deadline_ns = walk.pause_ns = deadline_ns;
  return walk;
}

}  // namespace

Async<std::optional<std::string>> find_lock_holder(Router* router, std::string prefix,
                                                   uint64_t deadline_ns) {
  const uint32_t slot = slot_of(view_of(prefix));
  prefix.insert(prefix.begin(), static_cast<char>(kDataPrefix));
  uint64_t oldest = UINT64_MAX;
  LeaseId id = kNoLease;
  RecordWalk keys = walk_of_slot(slot, std::move(prefix), deadline_ns);
  keys.visit = [&](std::string_view, ByteView value, ShardTime) {
    ValueRecord key;
    if (decode_value_record(value, &key).ok() && key.lease != kNoLease && key.revision < oldest) {
      oldest = key.revision;
      id = key.lease;
    }
    return true;
  };
  const WalkEnd listed = co_await walk_records(router, keys);
  if (listed.code != KvCode::ok || listed.next) co_return std::nullopt;

  std::string holder;
  if (id == kNoLease) co_return holder;
  RecordWalk home = walk_of_slot(lease_slot(id) % kSlots, lease_key(id), deadline_ns);
  home.visit = [&holder](std::string_view, ByteView value, ShardTime now) {
    LeaseRecord lease;
    if (decode_lease(value, &lease).ok() && lease.is_alive(now)) holder = lease.owner;
    return true;
  };
  const WalkEnd read = co_await walk_records(router, home);
  if (read.code != KvCode::ok) co_return std::nullopt;
  co_return holder;
}

}  // namespace grey::kv
