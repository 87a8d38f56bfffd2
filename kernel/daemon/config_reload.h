// Applies a changed configuration file to a running node, as far as that is safe.
#ifndef GREY_KERNEL_DAEMON_CONFIG_RELOAD_H_
#define GREY_KERNEL_DAEMON_CONFIG_RELOAD_H_

#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "config/load_config.h"
#include "daemon/config_status.h"
#include "daemon/process_inspection.h"
#include "daemon/reload_done.h"
#include "grey/loop.h"
#include "host/log_sink.h"

namespace greyd {

struct ConfigFile {
  Config started_with;  // before size_runtime()
  // Reads and checks the file again. Any thread.
  std::function<ConfigResult(std::vector<std::string>* warnings)> load;
};

// Must outlive the workers that it is given. Its arguments must outlive it.
class ConfigReload {
 public:
  // `file` is null for a node without a configuration file.
  ConfigReload(const ConfigFile* file, LogSink* log, ProcessInspection* inspection,
               ConfigStatus* status);

  // Reloads on a worker, because the disk may be slow, and logs the result at any log level.
  // Requests that arrive during a reload cause one more. Any thread.
  void request(grey::Workers* workers, ReloadReply done = nullptr);

 private:
  void serve_requests(const std::function<ReloadResult()>& serve);
  ReloadResult reload();
  ReloadResult reject(const std::vector<ConfigError>& errors);
  // Both log `text` and return it as a line of the result.
  std::string report_problem(const std::string& text);
  std::string report_warning(const std::string& text);
  void apply(const Config& config);
  void report(grey::LogLevel level, const std::string& text);

  const ConfigFile* const file_;
  LogSink* const log_;
  ProcessInspection* const inspection_;
  ConfigStatus* const status_;
  std::mutex mutex_;
  std::vector<ReloadReply> requests_;  // not yet served; guarded by mutex_
  bool serving_ = false;               // guarded by mutex_
  Config running_;                     // used only by the one reload in progress
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_CONFIG_RELOAD_H_
