#include "diagnostics/traffic_source.h"

#include <cmath>
#include <utility>

#include "diagnostics/metric_sample.h"
#include "request/router.h"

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

void TrafficSource::collect(Collected done) {
  Host* host = shared_->host;
  const uint64_t window_ns = ShardLoad::window_ns(host->loop(0)->now_ns());
  const MetricSample sample = sample_metrics(host->metrics_hub());
  done_ = std::move(done);
  facts_ = {};
  facts_.traffic.latency = sample.requests.counts;
  facts_.traffic.errors = sample.errors;
  facts_.traffic.load_window_ms = window_ns / 1'000'000;
  missing_loops_ = host->loop_count();
  for (const auto& router : shared_->routers) {
    post(router->own_loop(), [this, host, window_ns, one = router.get()] {
      Loop* loop = one->own_loop();
      post(host->loop(0), [this, load = load_over(window_ns, one),
                           busiest = samplers_->at(loop->index()).busiest(loop->now_ns())] {
        add_load(load, busiest);
      });
    });
  }
}

void TrafficSource::add_load(const LoadByGroup& load, const Busiest& busiest) {
  for (const auto& [group, counts] : load) {
    LoadCounts& sum = facts_.traffic.load[group];
    sum.reads += counts.reads;
    sum.writes += counts.writes;
  }
  busiest_.add(busiest);
  if (--missing_loops_ != 0 || !done_) return;
  busiest_.trim(kMaxBusiest);
  facts_.traffic.busiest = std::exchange(busiest_, {});
  std::exchange(done_, nullptr)(std::move(facts_));
}

// The service destroys its components only after a round trip to every loop.
void TrafficSource::stop(Stopped stopped) {
  done_ = nullptr;
  stopped();
}

}  // namespace grey::kv
