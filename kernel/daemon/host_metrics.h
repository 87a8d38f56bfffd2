// What the daemon shows of its own: which plugins run, and what waits in the host's queues.
#ifndef GREY_KERNEL_DAEMON_HOST_METRICS_H_
#define GREY_KERNEL_DAEMON_HOST_METRICS_H_

#include <vector>

#include "containment/worker_shares.h"
#include "grey/glue/ref.h"
#include "host/connection_quota.h"
#include "host/local_files.h"
#include "host/log_sink.h"
#include "host/metric_registry.h"
#include "host/worker_pool.h"
#include "plugin/registry.h"

namespace greyd {

// Whose figures are shown.
struct HostParts {
  WorkerPool& workers;
  WorkerShares& plugin_workers;
  LocalFiles& files;
  LogSink& log_sink;
  ConnectionQuota& connections;
};

// Whether the program of a process is no longer the one on disk, as after an upgrade: its link in
// /proc says so.
bool program_replaced(const char* link = "/proc/self/exe");

// Borrows all it is given. Brought up to date at each visit.
class HostMetrics final : private grey::MetricRefresher {
 public:
  HostMetrics(MetricRegistry& metrics, const HostParts& parts);
  ~HostMetrics();
  HostMetrics(const HostMetrics&) = delete;
  HostMetrics& operator=(const HostMetrics&) = delete;

  // One series a plugin, with the value 1. Any thread.
  void show_plugins(const std::vector<PluginFile>& plugins);

 private:
  // A counter of somebody else's counting.
  struct Followed {
    grey::Ref<grey::Instrument> counter;
    uint64_t shown = 0;
    void show(uint64_t count);
  };

  void refresh() noexcept override;

  MetricRegistry& metrics_;
  const HostParts parts_;
  grey::Ref<grey::Instrument> worker_queue_;
  grey::Ref<grey::Instrument> file_operations_;
  grey::Ref<grey::Instrument> restart_pending_;
  Followed dropped_lines_;
  Followed refused_connections_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_HOST_METRICS_H_
