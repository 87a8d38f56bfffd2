#include "offline/offline_run.h"

#include "host/descriptor_budget.h"
#include "offline/check.h"
#include "offline/offline_setup.h"
#include "offline/repair.h"
#include "offline/restore.h"

namespace greyd {
namespace {

struct Verb {
  const char* name;
  int (*run)(const OfflineJob& job);
};

constexpr Verb kVerbs[] = {
    {"fsck", check_data_dir},
    {"repair", repair_data_dir},
    {"restore", restore_backup},
};

}  // namespace

int run_offline(const OfflineRequest& request, const std::string& plugin_dir,
                const std::string& version) {
  LineReport report;
  const Verb* verb = nullptr;
  for (const Verb& known : kVerbs) {
    if (request.verb == known.name) verb = &known;
  }
  if (!verb) return report.end(kOfflineUsage, "unknown offline operation: " + request.verb);
  if (request.config_file.empty() == request.data_dir.empty()) {
    return report.end(kOfflineUsage, "specify either --config FILE or --data-dir DIR");
  }
  std::string error;
  const std::optional<Config> config = offline_config(request, plugin_dir, &error);
  if (!config || !become_owner(config->node.data_dir, &error)) {
    return report.end(kOfflineNotDone, error);
  }
  const std::vector<PluginFile> plugins = offline_plugins(*config, &error);
  if (plugins.empty() && request.config_file.empty()) {
    error += "\nIf the node has plugins in another directory, use --config instead of --data-dir.";
  }
  if (plugins.empty()) return report.end(kOfflineNotDone, error);
  (void)raise_file_limit();  // an engine opens many
  LogOptions quiet;
  quiet.level = grey::LogLevel::error;
  LogSink log(quiet);
  NodeEncryption encryption(*config, plugins, log);
  return verb->run({request, *config, plugins, version, report, encryption});
}

}  // namespace greyd
