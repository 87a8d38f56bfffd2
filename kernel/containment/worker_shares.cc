#include "containment/worker_shares.h"

#include <utility>

namespace greyd {

grey::Workers* WorkerShares::add(const std::string& plugin, const WorkerOptions& options) {
  const std::string labels = "plugin=\"" + plugin + '"';
  auto tasks = grey::Ref<grey::Instrument>::adopt(meter_->instrument(
      grey::MetricKind::gauge, "grey_plugin_worker_tasks",
      "Blocking tasks of a plugin that are queued or running.", labels.c_str(), nullptr, 0));
  const std::lock_guard lock(mutex_);
  Share& share = shares_.emplace_back(plugin, options);
  share.tasks = std::move(tasks);
  return &share.pool;
}

size_t WorkerShares::queued() const {
  const std::lock_guard lock(mutex_);
  size_t tasks = 0;
  for (const Share& share : shares_) tasks += share.pool.queued();
  return tasks;
}

std::vector<std::string> WorkerShares::busy_plugins() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> plugins;
  for (const Share& share : shares_) {
    if (share.pool.unfinished() != 0) plugins.push_back(share.stall.plugin);
  }
  return plugins;
}

void WorkerShares::refresh_metrics() {
  const std::lock_guard lock(mutex_);
  for (const Share& share : shares_) share.tasks->set(static_cast<double>(share.pool.unfinished()));
}

std::vector<WorkerShares::Stall> WorkerShares::sample(uint64_t elapsed_ms) {
  const std::lock_guard lock(mutex_);
  std::vector<Stall> stalls;
  for (Share& share : shares_) {
    const uint64_t finished = share.pool.finished();
    const bool has_progressed = std::exchange(share.finished, finished) != finished;
    const bool is_stalled = !has_progressed && share.pool.unfinished() > share.stall.threads;
    share.stall.stalled_ms = is_stalled ? share.stall.stalled_ms + elapsed_ms : 0;
    stalls.push_back(share.stall);
  }
  return stalls;
}

}  // namespace greyd
