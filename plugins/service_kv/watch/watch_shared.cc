#include "watch/watch_shared.h"

#include "shard/shard_clock.h"

namespace grey::kv {
namespace {

constexpr uint64_t kDefaultHistoryBytes = 256 << 20;
constexpr uint64_t kDefaultRetentionNs = 3'600'000'000'000;
constexpr int64_t kDefaultWatches = 20'000;

Ref<Instrument> watch_instrument(Host* host, MetricKind kind, const char* name, const char* help) {
  return Ref<Instrument>::adopt(host->meter()->instrument(kind, name, help, "", nullptr, 0));
}

}  // namespace

WatchShared::WatchShared(Host* host, Consensus* groups)
    : consensus(groups),
      exchanges(host->loop_count()),
      history_bytes(host->config()->size_bytes("watch_history", kDefaultHistoryBytes)),
      retention_ms(host->config()->duration_ns("watch_retention", kDefaultRetentionNs) / kNsPerMs),
      max_watches(static_cast<uint64_t>(host->config()->integer("max_watches", kDefaultWatches))),
      limit(host->meter(), "watches", max_watches),
      watches(watch_instrument(host, MetricKind::gauge, "grey_kv_watches",
                               "Open watches of this node's clients.")),
      events(watch_instrument(host, MetricKind::counter, "grey_kv_watch_events_total",
                              "Events delivered to watches, counted once per watch.")),
      compacted(
          watch_instrument(host, MetricKind::counter, "grey_kv_watches_compacted_total",
                           "Watches that ended because their events were no longer stored.")) {}

uint64_t WatchShared::count(int64_t change) {
  limit.add(change);
  return counted += static_cast<uint64_t>(change);
}

}  // namespace grey::kv
