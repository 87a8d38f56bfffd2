#include "daemon/config_reload.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "config/config_keys.h"
#include "daemon/credential_check.h"
#include "daemon/data_engines.h"
#include "daemon/shown_settings.h"
#include "grey/glue/plugin.h"
#include "host/system_clock.h"

namespace greyd {
namespace {

using KeyNames = std::set<std::string>;

// A default that merely follows another key or the machine is not an edit.
KeyNames changed_keys(const Config& before, const Config& after, TakesEffect when) {
  ShownSettings old_values = shown_settings(before);
  ShownSettings new_values = shown_settings(after);
  KeyNames names;
  for (const KeySpec& key : config_keys()) {
    const std::string name(key.name);
    const bool is_derived =
        key.default_text.empty() && !before.source.has(name) && !after.source.has(name);
    if (key.takes_effect == when && !is_derived && old_values[name] != new_values[name]) {
      names.insert(name);
    }
  }
  return names;
}

std::map<std::string, std::vector<std::string>> plugin_option_values(const Config& config) {
  std::map<std::string, std::vector<std::string>> values;
  for (const auto& [plugin, options] : config.plugins.options) {
    for (const PluginOption& option : options.values) {
      values["plugins.options." + plugin + "." + option.key] =
          option.items.value_or(std::vector<std::string>{option.text});
    }
  }
  return values;
}

KeyNames changed_plugin_options(const Config& before, const Config& after) {
  const auto old_values = plugin_option_values(before);
  const auto new_values = plugin_option_values(after);
  KeyNames names;
  for (const auto& [name, value] : old_values) {
    if (!new_values.contains(name) || new_values.at(name) != value) names.insert(name);
  }
  for (const auto& [name, value] : new_values) {
    if (!old_values.contains(name)) names.insert(name);
  }
  return names;
}

// Why a start would refuse the `pending` settings. The transport reports on the TLS files in use.
std::vector<ConfigError> restart_errors(const Config& config, const KeyNames& pending) {
  if (pending.empty()) return {};
  if (pending.contains("node.id") && !pending.contains("node.data_dir")) {
    return {config.source.error_at(
        "node.id", "the data directory belongs to the running node's id: revert this setting")};
  }
  std::vector<ConfigError> errors = data_conflicts(config);
  const auto is_security = [](const std::string& key) { return key.starts_with("security."); };
  if (!errors.empty() || std::ranges::none_of(pending, is_security)) return errors;
  return check_credentials(config, SystemClock().wall_ms()).errors;
}

std::string key_list(const KeyNames& names) {
  std::string list;
  for (const std::string& name : names) list += (list.empty() ? "" : ", ") + name;
  return list;
}

}  // namespace

ConfigReload::ConfigReload(const ConfigFile* file, LogSink* log, ProcessInspection* inspection,
                           ConfigStatus* status)
    : file_(file),
      log_(log),
      inspection_(inspection),
      status_(status),
      running_(file ? file->started_with : Config()) {}

void ConfigReload::request(grey::Workers* workers, ReloadReply done) {
  {
    const std::lock_guard lock(mutex_);
    requests_.push_back(std::move(done));
    if (std::exchange(serving_, true)) return;
  }
  if (grey::submit(workers, [this] { serve_requests([this] { return reload(); }); })) return;
  serve_requests([this] {
    return ReloadResult{
        false, report_problem("configuration not reloaded: the node is too busy; try again")};
  });
}

void ConfigReload::serve_requests(const std::function<ReloadResult()>& serve) {
  std::unique_lock lock(mutex_);
  while (!requests_.empty()) {
    const std::vector<ReloadReply> batch = std::exchange(requests_, {});
    lock.unlock();
    const ReloadResult result = serve();
    for (const ReloadReply& done : batch) {
      if (done) done(result);
    }
    lock.lock();
  }
  serving_ = false;
}

ReloadResult ConfigReload::reload() {
  if (!file_) {
    report(grey::LogLevel::info, "nothing to reload: --dev has no configuration file");
    return {true, ""};
  }
  std::vector<std::string> load_warnings;
  const ConfigResult loaded = file_->load(&load_warnings);
  if (!loaded.config) return reject(loaded.errors);
  const Config& config = *loaded.config;
  // Only names are reported, because a plugin's option may be a secret.
  KeyNames pending = changed_keys(running_, config, TakesEffect::restart);
  pending.merge(changed_plugin_options(running_, config));
  if (const auto errors = restart_errors(config, pending); !errors.empty()) return reject(errors);
  const KeyNames applied = changed_keys(running_, config, TakesEffect::reload);
  apply(config);
  std::string restart =
      pending.empty() ? "" : "these changed settings need a restart: " + key_list(pending);
  if (pending.contains("node.data_dir")) {
    restart += "; stop the node and move its data to the new directory first, or it starts empty";
  }
  status_->set_loaded(restart);
  std::string warnings = restart.empty() ? "" : report_warning(restart);
  for (const std::string& warning : load_warnings) warnings += report_warning(warning);
  const KeyNames ignored = changed_keys(running_, config, TakesEffect::bootstrap);
  if (!ignored.empty()) {
    warnings +=
        report_warning("these changed settings are read only at bootstrap: " + key_list(ignored) +
                       "; see greyctl cluster set --help");
  }
  report(grey::LogLevel::info, "configuration reloaded from " + config.source.file + ": applied " +
                                   (applied.empty() ? "no changes" : key_list(applied)));
  return {true, warnings};
}

ReloadResult ConfigReload::reject(const std::vector<ConfigError>& errors) {
  status_->set_failed(errors);
  std::string problems;
  for (const ConfigError& error : errors) problems += report_problem(error.text());
  problems += report_problem(
      "configuration not reloaded: no setting was changed; correct the file, "
      "because the node cannot restart with it");
  return {false, problems};
}

std::string ConfigReload::report_warning(const std::string& text) {
  report(grey::LogLevel::warning, text);
  return text + "\n";
}

std::string ConfigReload::report_problem(const std::string& text) {
  report(grey::LogLevel::error, text);
  return text + "\n";
}

// Must cover the keys with TakesEffect::reload.
void ConfigReload::apply(const Config& config) {
  running_.log = config.log;
  grey::LogLevel level = grey::LogLevel::info;
  parse_log_level(config.log.level, &level);
  log_->set_level(level);
  log_->set_format(log_format_of(config.log.format));
  inspection_->add_settings({{"log.level", config.log.level}, {"log.format", config.log.format}});
}

void ConfigReload::report(grey::LogLevel level, const std::string& text) {
  log_->write_always(level, "greyd", text);
}

}  // namespace greyd
