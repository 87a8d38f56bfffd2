// A clock that only the test advances.
#ifndef GREY_PLUGINS_API_RESP_TESTING_CLOCK_H_
#define GREY_PLUGINS_API_RESP_TESTING_CLOCK_H_

#include <cstdint>

#include "grey/loop.h"
#include "grey/testkit/service.h"

namespace grey::resp {

struct ManualClock final : testkit::Service<Clock> {
  uint64_t monotonic_ns() noexcept override { return now_ns; }
  uint64_t wall_ms() noexcept override { return now_ns / 1'000'000; }

  uint64_t now_ns = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_TESTING_CLOCK_H_
