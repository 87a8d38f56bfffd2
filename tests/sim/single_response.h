// Carries the response to a request back to a simulated client.
#ifndef GREY_TESTS_SIM_SINGLE_RESPONSE_H_
#define GREY_TESTS_SIM_SINGLE_RESPONSE_H_

#include <functional>
#include <memory>
#include <utility>

#include "sim_cluster.h"

namespace grey::sim {

// Returns the function with which `daemon` responds. `done` is called once, outside of any loop:
// with the response, or with a default one if none has come after `timeout_ms`.
template <typename Response>
std::function<void(const Response&)> expect_response(SimCluster* cluster, SimDaemon* daemon,
                                                     uint64_t timeout_ms,
                                                     std::function<void(const Response&)> done) {
  const auto once =
      [pending = std::make_shared<decltype(done)>(std::move(done))](const Response& response) {
        if (*pending) std::exchange(*pending, nullptr)(response);
      };
  cluster->after_ms(timeout_ms, [once] { once({}); });
  return [cluster, daemon, once](const Response& response) {
    if (!daemon->process()->doomed()) cluster->after_ms(0, [once, response] { once(response); });
  };
}

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SINGLE_RESPONSE_H_
