// The events of one reply to a poll, as the watches of a loop share them.
#ifndef GREY_SERVICE_KV_VERSIONED_EVENT_PAGE_H_
#define GREY_SERVICE_KV_VERSIONED_EVENT_PAGE_H_

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "shard/versioned/keyspace_reply.h"
#include "versioned/key_interval.h"

namespace grey::kv {

// It borrows from the reply, which must be `ok`.
class EventPage {
 public:
  EventPage(const KeyspaceReply& reply, bool with_previous);

  // Of the events, sorted. A key can repeat.
  std::span<const std::string_view> keys() const { return keys_; }
  // Those in the interval and after the revision, in order.
  std::vector<KvVersionedEvent> select(const KeyInterval& keys, int64_t after) const;

  const KvKeyspaceStatus status;
  const int64_t through;  // no event is missing up to here
  const bool more;
  const bool has_previous;

 private:
  std::vector<KvVersionedEvent> events_;
  std::vector<std::string_view> keys_;
  std::vector<uint32_t> by_key_;  // for each of keys_, its index in events_
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_EVENT_PAGE_H_
