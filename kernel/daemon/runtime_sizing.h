// Fills in runtime.loops and runtime.memory from what the process may use.
#ifndef GREY_KERNEL_DAEMON_RUNTIME_SIZING_H_
#define GREY_KERNEL_DAEMON_RUNTIME_SIZING_H_

#include <string>
#include <string_view>

#include "config/config.h"
#include "host/machine_limits.h"

namespace greyd {

struct RuntimeSizing {
  std::string summary;  // what was chosen, and from what
  std::string warning;  // empty if there is none
};

// Replaces the values that are 0.
RuntimeSizing size_runtime(const MachineLimits& machine, Config::Runtime* runtime);

// Workers read from the disk for the event loops, so their number grows with the loops.
uint32_t worker_threads(uint32_t loops);
// The most threads of one plugin of this kind. They are started on demand.
uint32_t worker_share(std::string_view kind, uint32_t loops);
// Twice the reads that the KV service lets clients have in the storage engine.
uint32_t worker_queue_limit(uint32_t loops);

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_RUNTIME_SIZING_H_
