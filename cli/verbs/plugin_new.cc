#include <algorithm>
#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>

#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace fs = std::filesystem;

constexpr const char* kKinds[] = {"storage",      "api",           "metrics",
                                  "transport",    "membership",    "consensus",
                                  "key_provider", "authenticator", "extension"};
constexpr size_t kLongestName = 31;  // what a descriptor has room for
constexpr const char* kTargetsOfCMake[] = {"all", "clean", "help", "install", "package", "test"};
// Only those that are valid plugin names; see docs/formats/data-directory.md.
constexpr const char* kDataDirEntries[] = {"identity", "keyring", "quarantine", "reserve",
                                           "service_kv"};
// Each is KIND_NAME, and is installed as KIND_NAME.so.
constexpr std::string_view kShippedPlugins[] = {
    "api_etcd",          "api_http",        "api_resp",
    "authenticator_jwt", "consensus_raft",  "key_provider_command",
    "key_provider_file", "membership_swim", "metrics_prometheus",
    "service_kv",        "storage_lmdb",    "storage_memory",
    "storage_rocksdb",   "transport_tcp",   "transport_tls"};

// Installed beside the programs; the package of plugin authors has it.
fs::path template_folder() {
  std::error_code error;
  const fs::path program = fs::read_symlink("/proc/self/exe", error);
  const fs::path folder = program.parent_path() / "../share/grey/plugin-template";
  if (error || !fs::is_directory(folder, error)) {
    throw Failure(kFailed, "plugin templates not found: install the package grey-distributed-dev");
  }
  return folder.lexically_normal();
}

void replace_all(std::string& text, const std::string& from, const std::string& to) {
  for (size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size()) {
    text.replace(at, from.size(), to);
  }
}

std::string renamed(std::string text, const std::string& name) {
  std::string capitals = name;
  std::transform(capitals.begin(), capitals.end(), capitals.begin(),
                 [](char c) { return static_cast<char>(std::toupper(c)); });
  replace_all(text, "my_plugin", name);
  replace_all(text, "MY_PLUGIN", capitals);
  return text;
}

void copy_all(const fs::path& from, const fs::path& to, const std::string& name) {
  for (const auto& entry : fs::recursive_directory_iterator(from)) {
    std::string path = fs::relative(entry.path(), from);
    // Packages have no hidden folders.
    if (path == "github" || path.starts_with("github/")) path.insert(0, ".");
    const fs::path target = to / path;
    if (entry.is_directory()) {
      fs::create_directories(target);
      continue;
    }
    std::ostringstream text;
    text << std::ifstream(entry.path(), std::ios::binary).rdbuf();
    std::ofstream file(target, std::ios::binary);
    file << renamed(text.str(), name);
    file.close();
    if (!file) throw Failure(kFailed, "cannot write " + target.string());
    fs::permissions(target, entry.status().permissions() | fs::perms::owner_write);
  }
}

// A plugin keeps its files in DATA_DIR/NAME. Engines always have files; other kinds may have none.
void check_data_dir_entry(Context& context, const std::string& kind, const std::string& name) {
  if (std::ranges::find(kDataDirEntries, name) == std::end(kDataDirEntries)) return;
  const std::string reason = "DATA_DIR/" + name + " is reserved by greyd";
  if (kind == "storage" || kind == "consensus") {
    throw Failure(kUsage, "'" + name + "' is not a valid " + kind + " plugin name: " + reason);
  }
  context.err() << "warning: " << reason << ", so the plugin must not store files there\n";
}

void warn_of_shipped_name(Context& context, const std::string& name) {
  for (const std::string_view file : kShippedPlugins) {
    if (name == file) {
      context.err() << "warning: installing this plugin would overwrite Grey's " << file << ".so\n";
    } else if (name == file.substr(file.rfind('_') + 1)) {
      context.err() << "warning: Grey's " << file << ".so is also named '" << name
                    << "'; greyd refuses two plugins of that name if they are of the same kind or "
                       "both selected\n";
    }
  }
}

int plugin_new(Context& context) {
  const std::string& kind = context.values()[0];
  const std::string& name = context.values()[1];
  if (std::find(std::begin(kKinds), std::end(kKinds), kind) == std::end(kKinds)) {
    std::string kinds;
    for (const char* each : kKinds) kinds += (kinds.empty() ? "" : ", ") + std::string(each);
    throw Failure(kUsage, "no template for plugin kind '" + escape_for_display(kind) +
                              "' (available: " + kinds + ")");
  }
  if (name.size() > kLongestName ||
      !std::regex_match(name, std::regex("[a-z][a-z0-9]*(_[a-z0-9]+)*"))) {
    throw Failure(kUsage, "'" + escape_for_display(name) +
                              "' is not a valid plugin name: start with a letter and use "
                              "lowercase letters, digits and single underscores; maximum length " +
                              std::to_string(kLongestName));
  }
  if (std::find(std::begin(kTargetsOfCMake), std::end(kTargetsOfCMake), name) !=
      std::end(kTargetsOfCMake)) {
    throw Failure(kUsage,
                  "'" + name + "' is not a valid plugin name: it is a reserved CMake target");
  }
  check_data_dir_entry(context, kind, name);
  warn_of_shipped_name(context, name);
  const fs::path source = template_folder();
  if (fs::exists(name)) throw Failure(kFailed, "file or directory " + name + " already exists");
  try {
    fs::create_directory(name);
    copy_all(source / "common", name, name);
    copy_all(source / kind, name, name);
  } catch (const std::exception& error) {
    std::error_code ignored;
    fs::remove_all(name, ignored);
    throw Failure(kFailed, error.what());
  }
  context.out() << name << "/ contains a working plugin, a test and a cluster script:\n"
                << "  cd " << name
                << " && cmake -B build && cmake --build build && ctest --test-dir build\n"
                << "  ./cluster.sh\n";
  return kDone;
}

}  // namespace

Command plugin_new_command() {
  return {.words = {"plugin", "new"},
          .arguments =
              "storage|api|metrics|transport|membership|consensus|key_provider|authenticator|"
              "extension NAME",
          .min_arguments = 2,
          .max_arguments = 2,
          .choices = {.words = {std::begin(kKinds), std::end(kKinds)}},
          .summary = "Create a plugin project from a template",
          .details =
              "Creates the directory NAME with a standalone CMake project: a small working\n"
              "plugin, a test and a script that starts a cluster. Requires the package\n"
              "grey-distributed-dev.",
          .flags = {},
          .examples = {{"greyctl plugin new storage my_engine", "a storage engine based on SQLite"},
                       {"greyctl plugin new api my_protocol", "a line-based protocol"},
                       {"greyctl plugin new membership my_detector",
                        "a failure detector with a static member list and heartbeats"},
                       {"greyctl plugin new consensus my_log", "a durable single-replica log"},
                       {"greyctl plugin new key_provider my_keys", "a source of master keys"},
                       {"greyctl plugin new authenticator my_sign_in", "API keys from a file"},
                       {"greyctl plugin new extension my_feed", "a change feed"}},
          .run = plugin_new};
}

}  // namespace greyctl
