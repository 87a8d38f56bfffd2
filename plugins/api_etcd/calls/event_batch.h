// The events that one watch sends at a time, and their encoding.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_EVENT_BATCH_H_
#define GREY_PLUGINS_API_ETCD_CALLS_EVENT_BATCH_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "grey/kv_versioned.h"
#include "wire/protobuf.h"

namespace grey::etcd {

struct WatchOptions {
  bool skips_puts = false;
  bool skips_deletes = false;
  bool fragments = false;
};

// It borrows the events, which are all that a watch's range has in some consecutive revisions.
class EventBatch {
 public:
  EventBatch(std::span<const KvVersionedEvent> events, const WatchOptions& options);

  bool empty() const { return wanted_.empty(); }
  // An estimate of the encoding.
  uint64_t bytes() const { return bytes_; }
  // Batches of one keyspace have the same id only if they have the same fragments.
  std::string id() const;

  // Adds all events to one response.
  void write(MessageWriter<Message::watch_response>* response) const;
  // The fields `events` and `fragment` of each response.
  std::vector<std::string> fragments() const;

 private:
  const WatchOptions options_;
  std::vector<const KvVersionedEvent*> wanted_;
  uint64_t bytes_ = 0;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_EVENT_BATCH_H_
