// Gives each plugin worker threads and a queue of its own, so that a plugin whose tasks block
// delays only itself.
#ifndef GREY_KERNEL_CONTAINMENT_WORKER_SHARES_H_
#define GREY_KERNEL_CONTAINMENT_WORKER_SHARES_H_

#include <cstdint>
#include <list>
#include <mutex>
#include <string>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/meter.h"
#include "host/worker_pool.h"

namespace greyd {

// Any thread. Destruction waits for all accepted tasks.
class WorkerShares {
 public:
  // A share whose threads are all busy and have finished nothing, while further tasks wait.
  struct Stall {
    std::string plugin;
    uint32_t threads = 0;
    uint64_t stalled_ms = 0;  // 0: it is not stalled
  };

  // `meter` is borrowed.
  explicit WorkerShares(grey::Meter* meter) : meter_(meter) {}

  // The result lives as long as this object.
  grey::Workers* add(const std::string& plugin, const WorkerOptions& options);

  // The tasks that wait, of all plugins.
  size_t queued() const;
  // The plugins that have queued or running tasks.
  std::vector<std::string> busy_plugins() const;
  void refresh_metrics();
  // Returns the state of every share. `elapsed_ms` have passed since the previous call.
  std::vector<Stall> sample(uint64_t elapsed_ms);

 private:
  struct Share {
    Share(const std::string& plugin, const WorkerOptions& options)
        : stall{plugin, options.threads}, pool(options) {}

    Stall stall;
    uint64_t finished = 0;  // at the previous sample
    grey::Ref<grey::Instrument> tasks;
    WorkerPool pool;
  };

  grey::Meter* const meter_;
  mutable std::mutex mutex_;
  std::list<Share> shares_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_CONTAINMENT_WORKER_SHARES_H_
