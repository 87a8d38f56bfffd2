// Checks that requests pipelined on one connection took effect in the order they were sent.
#ifndef GREY_TESTS_SIM_PIPELINE_ORDER_H_
#define GREY_TESTS_SIM_PIPELINE_ORDER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "history.h"

namespace grey::sim {

// A get or a put. The put at position N of its pipeline, counted from 1, writes the value N.
struct PipelinedRequest {
  enum class Outcome { acknowledged, rejected, unknown };

  OpKind kind = OpKind::get;
  Outcome outcome = Outcome::unknown;
  uint64_t value = 0;     // returned by a get; 0 if the key was missing
  uint64_t revision = 0;  // returned by a put
};

// `pipeline` holds every request for one key. Returns the first violation, or "". A put with an
// unknown outcome may take effect at any later time.
std::string check_pipeline_order(const std::vector<PipelinedRequest>& pipeline);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_PIPELINE_ORDER_H_
