// The figures that diagnostics take from the node's metrics. One that no plugin exports is zero.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_METRIC_SAMPLE_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_METRIC_SAMPLE_H_

#include "diagnostics/node_facts.h"
#include "grey/meter.h"

namespace grey::kv {

struct LatencyTotals {
  LatencyCounts counts{};
  double sum_seconds = 0;
};

struct MetricSample {
  LatencyTotals requests;  // for data, through HTTP, Redis and keyspaces
  uint64_t errors = 0;     // among those
  LatencyTotals syncs;     // of all log lanes
  HealthFacts health;      // its flags, certificates, limits and refused connections
};

MetricSample sample_metrics(MetricsHub* hub);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_METRIC_SAMPLE_H_
