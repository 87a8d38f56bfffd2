#include "environment.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <vector>

namespace grey::key_command {
namespace {

namespace fs = std::filesystem;

constexpr char kSystemPath[] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
constexpr size_t kAccountBytes = size_t{64} << 10;

// Empty for a path that cannot be examined. The path need not exist.
fs::path resolved_path(const std::string& path) {
  std::error_code error;
  const fs::path resolved = fs::weakly_canonical(fs::absolute(path, error), error);
  return resolved.has_filename() ? resolved : resolved.parent_path();
}

bool is_on_data_disk(const std::string& home, const EnvironmentSources& sources) {
  return is_within(home, sources.data_dir) || home == sources.former_home;
}

std::string separate_home(const EnvironmentSources& sources) {
  const std::string& home = sources.user_home;
  return home.empty() || is_on_data_disk(home, sources) ? sources.service_home : home;
}

// Such as .vault-token or .aws. Vault creates .cache at each run, and needs nothing in it.
bool is_operators_entry(const fs::directory_entry& entry, const EnvironmentSources& sources) {
  constexpr std::string_view kOfGreyd[] = {
      ".cache",          "FORMAT",       "LOCK",      "api_etcd",   "identity",   "keyring",
      "keyring.changes", "keyring.copy", "lmdb",      "lost+found", "quarantine", "raft",
      "reserve",         "rocksdb",      "service_kv"};
  fs::path name = entry.path().filename();
  if (name.extension() == ".tmp" || name.extension() == ".new") name = name.stem();
  return std::ranges::count(kOfGreyd, name.string()) == 0 &&
         !is_within(sources.data_dir, entry.path());
}

std::vector<fs::directory_entry> operators_entries(const std::string& directory,
                                                   const EnvironmentSources& sources) {
  std::vector<fs::directory_entry> entries;
  std::error_code error;
  for (fs::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    if (is_operators_entry(*entry, sources)) entries.push_back(*entry);
  }
  return entries;
}

// A visible directory may also be a plugin's, so it counts only while the separate home is unused.
bool is_home_in_use(const std::string& home, const EnvironmentSources& sources) {
  const std::vector<fs::directory_entry> entries = operators_entries(home, sources);
  const auto is_certain = [](const fs::directory_entry& entry) {
    std::error_code error;
    return entry.path().filename().string().starts_with('.') || entry.is_regular_file(error);
  };
  return std::ranges::any_of(entries, is_certain) ||
         (!entries.empty() && operators_entries(separate_home(sources), sources).empty());
}

}  // namespace

EnvironmentSources process_sources(const std::string& data_dir) {
  EnvironmentSources sources;
  sources.data_dir = data_dir;
  for (char** entry = environ; *entry; ++entry) {
    const std::string_view text = *entry;
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos) continue;
    sources.process.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  passwd account = {};
  passwd* found = nullptr;
  std::vector<char> buffer(kAccountBytes);
  if (::getpwuid_r(::geteuid(), &account, buffer.data(), buffer.size(), &found) == 0 && found) {
    sources.user = account.pw_name;
    sources.user_home = account.pw_dir;
  }
  return sources;
}

Variables inherited_environment(const EnvironmentSources& sources) {
  Variables variables = sources.process;
  variables.erase("NOTIFY_SOCKET");  // systemd would take the child's status reports for greyd's
  std::string& home = variables["HOME"];
  if (home.empty()) home = sources.user_home;
  if (home.empty() || (is_on_data_disk(home, sources) && !is_home_in_use(home, sources))) {
    home = separate_home(sources);
  }
  return variables;
}

Variables minimal_environment(const EnvironmentSources& sources) {
  Variables variables{{"HOME", separate_home(sources)}, {"PATH", kSystemPath}};
  if (!sources.user.empty()) variables["USER"] = variables["LOGNAME"] = sources.user;
  // Only systemd knows this path.
  const auto credentials = sources.process.find("CREDENTIALS_DIRECTORY");
  if (credentials != sources.process.end()) variables.insert(*credentials);
  return variables;
}

bool is_within(const std::string& path, const std::string& directory) {
  if (path.empty() || directory.empty()) return false;
  const fs::path inner = resolved_path(path);
  const fs::path outer = resolved_path(directory);
  return !outer.empty() &&
         std::mismatch(outer.begin(), outer.end(), inner.begin(), inner.end()).first == outer.end();
}

}  // namespace grey::key_command
