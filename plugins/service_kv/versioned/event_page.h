// The events of one reply to a poll, as the watches of a loop share them.
#ifndef GREY_SERVICE_KV_VERSIONED_EVENT_PAGE_H_
#define GREY_SERVICE_KV_VERSIONED_EVENT_PAGE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "shard/versioned/keyspace_reply.h"

namespace grey::kv {

// Client keys from `start` to before `end`.
struct KeyInterval {
  // As in KvVersionedOperation.
  KeyInterval(ByteView key, ByteView range_end);

  std::string start;
  std::string end;  // empty: no limit
};

// It borrows from the reply, which must be `ok`.
class EventPage {
 public:
  EventPage(const KeyspaceReply& reply, bool with_previous);

  // Those in the interval and after the revision, in order.
  std::vector<KvVersionedEvent> select(const KeyInterval& keys, int64_t after) const;

  const KvKeyspaceStatus status;
  const int64_t through;  // no event is missing up to here
  const bool more;
  const bool has_previous;

 private:
  std::vector<KvVersionedEvent> events_;
  std::vector<uint32_t> by_key_;  // indexes into events_
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_EVENT_PAGE_H_
