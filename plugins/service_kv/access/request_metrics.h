// The metrics of all clients' requests, whichever API they use. Series are created on first use.
#ifndef GREY_SERVICE_KV_ACCESS_REQUEST_METRICS_H_
#define GREY_SERVICE_KV_ACCESS_REQUEST_METRICS_H_

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "access/declaration.h"
#include "access/keyspace_counters.h"
#include "access/latency_window.h"
#include "grey/glue/ref.h"
#include "grey/host.h"
#include "request/operation.h"

namespace grey::kv {

// The client gets `busy`, but alerts must not take it for a failure of the cluster.
inline constexpr KvCode kRateLimited{255};

class RequestMetrics {
 public:
  RequestMetrics(Host* host, const std::vector<std::unique_ptr<Router>>& routers);

  // On `loop`. A code without a label, such as one from a newer node, counts as `internal`.
  void record(Loop* loop, RequestKind kind, KvCode code, uint64_t started_ns,
              std::string_view keyspace = {});
  // On `loop`: a latency that a client API has measured, which includes its own waits.
  void record_reported(Loop* loop, uint64_t latency_ns);
  // Sets grey_request_latency_p99 to the higher of the service's and the APIs'. Any thread.
  void refresh();

 private:
  // The codes up to `forbidden`, and two more.
  static constexpr size_t kCodeColumns = 18;

  struct Series {
    std::array<Ref<Instrument>, kCodeColumns> counters;
    Ref<Instrument> duration;
  };
  struct LoopSeries {
    LoopSeries(Meter* meter, KeyspaceLabels* labels, Router* router)
        : keyspaces(meter, labels, router) {}

    KeyspaceCounters keyspaces;
    LatencyWindow window;
    LatencyWindow reported;
    std::array<Series, kRequestKinds.size()> kinds;
  };

  Host* const host_;
  Clock* const clock_;
  const Ref<Instrument> p99_;
  KeyspaceLabels keyspace_labels_;
  std::vector<std::unique_ptr<LoopSeries>> loops_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_REQUEST_METRICS_H_
