// The settings and instruments that the watches of all loops share.
#ifndef GREY_SERVICE_KV_WATCH_SHARED_H_
#define GREY_SERVICE_KV_WATCH_SHARED_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "grey/consensus.h"
#include "grey/glue/limit_gauge.h"
#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/kv_watch.h"

namespace grey::kv {

class FeedExchange;

inline constexpr auto kCompacted = static_cast<KvCode>(kKvCompacted);

struct WatchShared {
  WatchShared(Host* host, Consensus* groups);

  // Changes the count against max_watches, and returns it. Any thread.
  uint64_t count(int64_t change);

  Consensus* const consensus;
  std::vector<FeedExchange*> exchanges;  // by loop; constant once the service has started
  const uint64_t history_bytes;          // of all shards
  const uint64_t retention_ms;
  const uint64_t max_watches;
  std::atomic<uint64_t> counted{0};  // see count()
  const LimitGauge limit;
  const Ref<Instrument> watches;
  const Ref<Instrument> events;
  const Ref<Instrument> compacted;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_SHARED_H_
