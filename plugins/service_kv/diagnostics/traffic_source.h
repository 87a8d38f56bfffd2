// Collects this node's request counts from its metrics, and the load and samples of all loops.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_TRAFFIC_SOURCE_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_TRAFFIC_SOURCE_H_

#include "diagnostics/fact_source.h"
#include "request/router_shared.h"
#include "runtime/component.h"
#include "sampling/request_sampler.h"

namespace grey::kv {

class TrafficSource final : public Component, public FactSource {
 public:
  TrafficSource(RouterShared* shared, const std::vector<RequestSampler>* samplers)
      : shared_(shared), samplers_(samplers) {}

  // Waits for every loop, however long that takes.
  void collect(Collected done) override;
  void stop(Stopped stopped) override;

 private:
  void add_load(const LoadByGroup& load, const Busiest& busiest);

  RouterShared* const shared_;
  const std::vector<RequestSampler>* const samplers_;  // by loop
  Collected done_;
  NodeFacts facts_;
  Busiest busiest_;
  uint32_t missing_loops_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_TRAFFIC_SOURCE_H_
