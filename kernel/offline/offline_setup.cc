#include "offline/offline_setup.h"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include "config/load_config.h"
#include "daemon/data_dir.h"
#include "daemon/small_file.h"
#include "plugin/composition.h"

namespace greyd {
namespace {

bool is_folder(const std::string& path) {
  struct stat found {};
  return ::stat(path.c_str(), &found) == 0 && S_ISDIR(found.st_mode);
}

// An engine keeps its data in a folder of its own name.
std::string engine_by_folder(const Registry& installed, const char* kind,
                             const std::string& data_dir) {
  std::string found;
  for (const PluginFile& plugin : installed.plugins()) {
    const std::string name = plugin.descriptor.name;
    if (std::strcmp(plugin.descriptor.kind, kind) != 0 || !is_folder(data_dir + "/" + name)) {
      continue;
    }
    if (!found.empty()) return "";  // two: nobody knows which counts
    found = name;
  }
  return found;
}

DataEngines engines_in(const std::string& data_dir, const std::vector<std::string>& plugin_dirs) {
  const SmallFile format = read_small_file(data_dir + "/" + kFormatName, kMaxFormatBytes);
  DataEngines engines = decode_engines(format.content);
  const Registry installed = Registry::scan(plugin_dirs, ::geteuid());
  const auto known = [&](const char* kind, const std::string& name) {
    return !installed.find(kind, name).empty();
  };
  if (!known("consensus", engines.consensus)) {
    const std::string found = engine_by_folder(installed, "consensus", data_dir);
    if (!found.empty()) engines.consensus = found;
  }
  if (!known("storage", engines.storage)) {
    const std::string found = engine_by_folder(installed, "storage", data_dir);
    if (!found.empty()) engines.storage = found;
  }
  return engines;
}

// What the directory itself says of the node counts, whatever the configuration says.
void fill_in(Config* config) {
  const std::string& data_dir = config->node.data_dir;
  const DataEngines engines = engines_in(data_dir, config->plugins.path);
  if (!engines.consensus.empty()) config->consensus.engine = engines.consensus;
  if (!engines.storage.empty()) config->storage.engine = engines.storage;
}

std::string sentences(const std::vector<ConfigError>& errors) {
  std::string text = errors_text(errors);
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text;
}

// Whether root has chosen HOME for the user that it has become, instead of passing on a login's.
bool is_home_chosen() {
  const char* const home = std::getenv("HOME");
  struct stat found {};
  if (!home || ::stat(home, &found) != 0 || ::access(home, X_OK) != 0) return false;
  if (found.st_uid == ::geteuid()) return true;
  const passwd* const root = ::getpwuid(0);
  return found.st_uid == 0 && root && std::string_view(home) != root->pw_dir;
}

// A key provider must find the files that it finds in the service, and cannot read root's.
void adopt_user_variables() {
  const bool keeps_home = is_home_chosen();
  if (!keeps_home) {
    for (const char* name : {"HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME",
                             "XDG_RUNTIME_DIR", "XDG_STATE_HOME"}) {
      ::unsetenv(name);
    }
  }
  const passwd* const user = ::getpwuid(::geteuid());
  if (!user) return;
  if (!keeps_home) ::setenv("HOME", user->pw_dir, 1);
  ::setenv("USER", user->pw_name, 1);
  ::setenv("LOGNAME", user->pw_name, 1);
}

}  // namespace

std::optional<Config> offline_config(const OfflineRequest& request, const std::string& plugin_dir,
                                     std::string* error) {
  const ConfigOptions options = process_config_options(plugin_dir);
  ConfigResult loaded;
  if (!request.config_file.empty()) {
    loaded = load_config(request.config_file, options);
  } else {
    if (!is_folder(request.data_dir)) {
      *error = "no such directory: " + request.data_dir;
      return std::nullopt;
    }
    loaded = parse_config("node: {id: unknown}", request.data_dir, options);
    if (loaded.ok()) loaded.config->node.data_dir = request.data_dir;
  }
  if (loaded.ok()) fill_in(&*loaded.config);
  if (!loaded.ok()) *error = sentences(loaded.errors);
  return std::move(loaded.config);
}

bool has_engine_folder(const std::string& data_dir, const DataEngines& engines) {
  return is_folder(data_dir + "/" + engines.consensus) ||
         is_folder(data_dir + "/" + engines.storage);
}

std::vector<PluginFile> offline_plugins(const Config& config, std::string* error) {
  const Registry registry = Registry::scan(config.plugins.path, ::geteuid());
  Composition composition = compose(config, registry);
  if (!composition.ok()) {
    *error = sentences(composition.errors);
    return {};
  }
  std::vector<PluginFile> chosen;
  for (const PluginFile& plugin : composition.plugins) {
    const std::string kind = plugin.descriptor.kind;
    if (kind == "consensus" || kind == "storage" || kind == "service") chosen.push_back(plugin);
  }
  if (const PluginFile* keys = find_key_provider(composition.plugins)) chosen.push_back(*keys);
  return chosen;
}

bool become_owner(const std::string& data_dir, std::string* error) {
  struct stat found {};
  if (::geteuid() != 0 || ::stat(data_dir.c_str(), &found) != 0 || found.st_uid == 0) return true;
  const passwd* user = ::getpwuid(found.st_uid);
  const bool groups =
      (user ? ::initgroups(user->pw_name, found.st_gid) : ::setgroups(0, nullptr)) == 0;
  if (groups && ::setgid(found.st_gid) == 0 && ::setuid(found.st_uid) == 0) {
    adopt_user_variables();
    return true;
  }
  *error = "cannot switch to user " + std::to_string(found.st_uid) + ", the owner of " + data_dir +
           ": " + std::strerror(errno);
  return false;
}

}  // namespace greyd
