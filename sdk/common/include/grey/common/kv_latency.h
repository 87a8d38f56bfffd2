// Lets a client API add its own waits and work to grey_request_latency_p99. Without it, the metric
// covers only the time that the API's requests spend in the service.
#ifndef GREY_COMMON_KV_LATENCY_H_
#define GREY_COMMON_KV_LATENCY_H_

#include <cstdint>

#include "grey/loop.h"
#include "grey/object.h"

namespace grey {

// An optional interface of the key-value service.
class KvLatency : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_latency/1";

  // The time from reading a request to having its response. On `loop`, after the service's start.
  virtual void record(Loop* loop, uint64_t latency_ns) noexcept = 0;

 protected:
  ~KvLatency() = default;
};

}  // namespace grey

#endif  // GREY_COMMON_KV_LATENCY_H_
