// What is counted about requests.
#ifndef GREY_PLUGINS_API_HTTP_REQUEST_METRICS_H_
#define GREY_PLUGINS_API_HTTP_REQUEST_METRICS_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/host.h"

namespace grey::http {

class RequestMetrics {
 public:
  explicit RequestMetrics(Host* host);

  // One answered request. Any loop.
  void answered(uint32_t loop_index, const char* operation, int status, uint64_t latency_ns);
  void connections(int change) { connections_->add(change); }

 private:
  struct PerLoop {
    // Found by operation; touched by the loop alone.
    std::map<const char*, Ref<Instrument>> histograms;
    std::map<const char*, Ref<Instrument>> errors;
    std::map<int, Ref<Instrument>> statuses;
  };

  Host* host_;
  std::vector<std::unique_ptr<PerLoop>> loops_;
  Ref<Instrument> connections_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_REQUEST_METRICS_H_
