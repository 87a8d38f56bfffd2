#include "diagnostics/traffic_source.h"

#include <cmath>
#include <utility>

#include "diagnostics/metric_sample.h"
#include "request/router.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

// The loop's own window has another length by the time that it runs this, so counts are scaled.
LoadByGroup load_over(uint64_t window_ns, Router* router) {
  const uint64_t now_ns = router->own_loop()->now_ns();
  const double scale =
      static_cast<double>(window_ns) / static_cast<double>(ShardLoad::window_ns(now_ns));
  LoadByGroup load;
  router->shard_load()->add_to(now_ns, &load);
  for (auto& [group, counts] : load) {
    for (uint64_t* count : {&counts.reads, &counts.writes}) {
      *count = static_cast<uint64_t>(std::round(static_cast<double>(*count) * scale));
    }
  }
  return load;
}

}  // namespace

Async<NodeFacts> collect_traffic(RouterShared* shared,
                                 const std::vector<RequestSampler>* samplers) {
  Host* host = shared->host;
  const uint64_t window_ns = ShardLoad::window_ns(host->loop(0)->now_ns());
  const MetricSample sample = sample_metrics(host->metrics_hub());
  NodeFacts facts;
  facts.traffic.latency = sample.requests.counts;
  facts.traffic.errors = sample.errors;
  facts.traffic.load_window_ms = window_ns / 1'000'000;
  const auto measure = [&](uint32_t loop) {
    return std::pair(load_over(window_ns, shared->routers[loop].get()),
                     samplers->at(loop).busiest(host->loop(loop)->now_ns()));
  };
  const auto by_loop = co_await ask_every_loop(host->loop(0), host, measure);
  Busiest overall;
  for (const auto& [load, busiest] : by_loop) {
    for (const auto& [group, counts] : load) {
      LoadCounts& sum = facts.traffic.load[group];
      sum.reads += counts.reads;
      sum.writes += counts.writes;
    }
    overall.add(busiest);
  }
  overall.trim(kMaxBusiest);
  facts.traffic.busiest = std::move(overall);
  co_return facts;
}

}  // namespace grey::kv
