#include "daemon/host_metrics.h"

#include <filesystem>
#include <string>

namespace greyd {
namespace {

grey::Ref<grey::Instrument> gauge(MetricRegistry& metrics, const char* name, const char* help,
                                  const std::string& labels = {}) {
  return grey::Ref<grey::Instrument>::adopt(
      metrics.meter()->instrument(grey::MetricKind::gauge, name, help, labels.c_str(), nullptr, 0));
}

grey::Ref<grey::Instrument> counter(MetricRegistry& metrics, const char* name, const char* help) {
  return grey::Ref<grey::Instrument>::adopt(
      metrics.meter()->instrument(grey::MetricKind::counter, name, help, "", nullptr, 0));
}

}  // namespace

bool program_replaced(const char* link) {
  std::error_code failed;
  return std::filesystem::read_symlink(link, failed).native().ends_with(" (deleted)");
}

HostMetrics::HostMetrics(MetricRegistry& metrics, const HostParts& parts)
    : metrics_(metrics), parts_(parts) {
  worker_queue_ =
      gauge(metrics, "grey_worker_queue_tasks", "Blocking tasks waiting for a worker thread.");
  file_operations_ = gauge(metrics, "grey_file_pending_operations",
                           "File reads, writes and syncs submitted but not yet completed.");
  restart_pending_ =
      gauge(metrics, "grey_restart_pending",
            "1 if a different greyd build has been installed and needs a restart to take effect.");
  dropped_lines_.counter =
      counter(metrics, "grey_log_dropped_lines_total",
              "Log lines dropped because the log output was blocked or its disk was full.");
  refused_connections_.counter =
      counter(metrics, "grey_connections_refused_total",
              "Connections refused because the file descriptor limit for clients was reached.");
  metrics_.hub()->add_refresher(this);
}

HostMetrics::~HostMetrics() {
  metrics_.hub()->remove_refresher(this);
}

void HostMetrics::show_plugins(const std::vector<PluginFile>& plugins) {
  for (const PluginFile& plugin : plugins) {
    const grey::PluginDescriptor& descriptor = plugin.descriptor;
    gauge(metrics_, "grey_plugin_info", "The plugins this node runs; always 1.",
          std::string("kind=\"") + descriptor.kind + "\",name=\"" + descriptor.name +
              "\",version=\"" + descriptor.version + "\"")
        ->set(1);
  }
}

void HostMetrics::Followed::show(uint64_t count) {
  counter->add(static_cast<double>(count - shown));
  shown = count;
}

// One visit at a time: the registry sees to it.
void HostMetrics::refresh() noexcept {
  worker_queue_->set(static_cast<double>(parts_.workers.queued() + parts_.plugin_workers.queued()));
  parts_.plugin_workers.refresh_metrics();
  file_operations_->set(static_cast<double>(parts_.files.pending_operations()));
  restart_pending_->set(program_replaced() ? 1 : 0);
  dropped_lines_.show(parts_.log_sink.dropped());
  refused_connections_.show(parts_.connections.refused());
}

}  // namespace greyd
