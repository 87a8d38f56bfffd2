#include "daemon/runtime_sizing.h"

#include <algorithm>

#include "grey/glue/memory_share.h"

namespace greyd {
namespace {

// Each client protocol needs room for four batches of the default size on every loop.
constexpr uint64_t kBytesPerLoop = 128 << 20;

}  // namespace

RuntimeSizing size_runtime(const MachineLimits& machine, Config::Runtime* runtime) {
  // The other half is for what no budget covers, and for the page cache.
  if (runtime->memory_bytes == 0) {
    runtime->memory_bytes = static_cast<int64_t>(machine.memory_bytes / 2);
  }
  const auto budget_bytes = static_cast<uint64_t>(runtime->memory_bytes);
  const auto affordable_loops = std::max<uint64_t>(1, budget_bytes / kBytesPerLoop);
  // One CPU is left to the log's writers and the engine's flushes, which every write waits for.
  if (runtime->loops == 0) {
    runtime->loops =
        static_cast<int64_t>(std::min<uint64_t>(std::max(2U, machine.cpus) - 1, affordable_loops));
  }
  const std::string available = grey::size_text(machine.memory_bytes) + " of memory" +
                                (machine.memory_by_cgroup ? " (cgroup limit)" : "");
  RuntimeSizing sizing;
  sizing.summary = "available: " + std::to_string(machine.cpus) +
                   (machine.cpus == 1 ? " CPU" : " CPUs") +
                   (machine.cpus_by_cgroup ? " (cgroup quota)" : "") + " and " + available +
                   "; runtime.loops is " + std::to_string(runtime->loops) +
                   " and runtime.memory is " + grey::size_text(budget_bytes);
  if (budget_bytes > machine.memory_bytes / 4 * 3) {
    sizing.warning = "runtime.memory is more than three quarters of the available " + available +
                     "; lower it, or the node may be killed under load";
  } else if (static_cast<uint64_t>(runtime->loops) * kBytesPerLoop > machine.memory_bytes &&
             runtime->loops > 1) {
    sizing.warning = "each of the " + std::to_string(runtime->loops) + " event loops may use " +
                     grey::size_text(kBytesPerLoop) + ", which exceeds the available " + available +
                     "; lower runtime.loops, or the node may be killed under load";
  }
  return sizing;
}

uint32_t worker_threads(uint32_t loops) {
  return std::clamp(loops, 4U, 64U);
}

uint32_t worker_share(std::string_view kind, uint32_t loops) {
  const bool serves_requests = kind != "metrics" && kind != "authenticator" && kind != "extension";
  return worker_threads(serves_requests ? loops : 1);
}

uint32_t worker_queue_limit(uint32_t loops) {
  return std::max(256 * loops, 1024U);
}

}  // namespace greyd
