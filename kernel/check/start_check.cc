#include "check/start_check.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>

#include "check/directory_check.h"
#include "check/probe_process.h"
#include "daemon/service_access.h"
#include "plugin/composition.h"

namespace greyd {
namespace {

// The setting that selects the plugin at `path`.
std::string selecting_key(const Config& config, const std::vector<PluginFile>& plugins,
                          const std::string& path) {
  const auto plugin = std::ranges::find(plugins, path, &PluginFile::path);
  for (const PluginRequest& request : requested_plugins(config)) {
    if (plugin != plugins.end() && request.name == plugin->descriptor.name) return request.key;
  }
  return "plugins";
}

void add_probe_result(const Config& config, const std::vector<PluginFile>& plugins,
                      const ProbeResult& result, StartCheck* check) {
  if (result.outcome == ProbeEvent::done) return;
  check->is_key_unverified = find_key_provider(plugins) != nullptr;
  if (result.outcome == ProbeEvent::error) {
    const std::string key = selecting_key(config, plugins, result.plugin_path);
    check->errors.push_back(config.source.error_at(key, result.message));
  } else if (result.outcome == ProbeEvent::key_unavailable) {
    check->warnings.push_back("the master key was not verified: " + result.message);
  } else {
    check->warnings.push_back("the check of the plugins is incomplete: " + result.message);
  }
}

std::optional<ProbeUser> service_user() {
  const passwd* const entry = ::geteuid() == 0 ? ::getpwnam("grey") : nullptr;
  if (!entry) return std::nullopt;
  return ProbeUser{entry->pw_name, entry->pw_uid, entry->pw_gid, entry->pw_dir};
}

// systemd reads the source of a credential as root, so the service needs no access to it.
bool concerns_credential(const ProbeResult& result) {
  const char* const directory = std::getenv("CREDENTIALS_DIRECTORY");
  return directory && *directory != '\0' && result.message.find(directory) != std::string::npos;
}

ProbeResult probe_as_service(const Config& config, const std::vector<PluginFile>& plugins,
                             ProbeUser user, bool has_file_access) {
  user.loads_plugins = has_file_access;
  ProbeResult result = fork_probe(config, plugins, &user);
  result.message = "as user " + user.name + ", " + result.message;
  const bool is_decided = result.outcome == ProbeEvent::done || result.outcome == ProbeEvent::error;
  // Without file access, root has loaded the plugins, so an error is not a lack of permission.
  if (result.outcome == ProbeEvent::error || (is_decided && has_file_access)) return result;
  // Root can still find a wrong key. The files that the user cannot access have their own warnings.
  ProbeResult as_root = fork_probe(config, plugins, nullptr);
  if (is_decided || as_root.outcome != ProbeEvent::done || concerns_credential(result)) {
    return as_root;
  }
  if (result.outcome == ProbeEvent::key_unavailable) {
    result.message += ". Root can get the key, but the service cannot start until its user can";
  }
  return result;
}

std::map<std::string, std::vector<std::string>> key_provider_settings(const Config& config) {
  const std::string& provider = config.security.encryption.key_provider;
  std::map<std::string, std::vector<std::string>> settings{{provider, {}}};
  const auto options = config.plugins.options.find(provider);
  if (options == config.plugins.options.end()) return settings;
  for (const PluginOption& option : options->second.values) {
    settings[provider + "." + option.key] = option.items.value_or(std::vector{option.text});
  }
  return settings;
}

}  // namespace

StartCheck check_start(const Config& config, const std::vector<PluginFile>& plugins) {
  StartCheck check{directory_errors(config), service_access_warnings(config, plugins)};
  const std::optional<ProbeUser> user = service_user();
  const ProbeResult result = user ? probe_as_service(config, plugins, *user, check.warnings.empty())
                                  : fork_probe(config, plugins, nullptr);
  add_probe_result(config, plugins, result, &check);
  return check;
}

StartCheck check_start_after_reload(const Config& running, const Config& config,
                                    const std::vector<PluginFile>& plugins) {
  StartCheck check{directory_errors(config)};
  ProbeResult result = spawn_probe(config.source.file);
  // An outage of the running provider is no fault of the file, and the key monitor reports it.
  // A node that is about to enable encryption, or whose provider has no options left, may get its
  // credential only at the restart.
  const bool has_options = key_provider_settings(config).size() > 1;
  if (result.outcome == ProbeEvent::key_unavailable && has_options &&
      !running.security.encryption.key_provider.empty() &&
      key_provider_settings(running) != key_provider_settings(config)) {
    result.outcome = ProbeEvent::error;
  }
  add_probe_result(config, plugins, result, &check);
  return check;
}

}  // namespace greyd
