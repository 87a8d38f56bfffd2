#include "encryption/directory_survey.h"

#include <algorithm>
#include <deque>
#include <string_view>
#include <utility>

#include "admin/json_fields.h"
#include "backup/encrypted_export.h"

namespace grey::kv {
namespace {

constexpr size_t kMaxSurveyedDirectories = 256;
constexpr size_t kMaxSurveyedEntries = 100'000;
constexpr size_t kMaxNamedPaths = 8;

// As in docs/formats/data-directory.md. Only the access rules are encrypted; none of the others
// has users' keys or values.
constexpr std::string_view kNodeFiles[] = {"FORMAT",
                                           "LOCK",
                                           "identity",
                                           "keyring",
                                           "keyring.changes",
                                           "keyring.copy",
                                           "reserve",
                                           "api_etcd/members",
                                           "service_kv/access",
                                           "service_kv/admin.token",
                                           "service_kv/audit-actions.log",
                                           "service_kv/audit-denials.log",
                                           "service_kv/genesis",
                                           "service_kv/genesis.copy",
                                           "service_kv/grown",
                                           "service_kv/last-backup",
                                           "service_kv/members",
                                           "service_kv/removed",
                                           "service_kv/require-encryption",
                                           "service_kv/restored",
                                           "service_kv/verify-progress"};
constexpr std::string_view kReplicaMarkPaths[] = {"service_kv/corrupt-", "service_kv/differs-",
                                                  "service_kv/outvoted-", "service_kv/replacing-"};

bool is_node_file(std::string_view path, uint64_t size) {
  if (path.ends_with(".tmp") || path.ends_with(".new") || path.ends_with(".log.1")) {
    path = path.substr(0, path.rfind('.'));
  }
  const auto is_mark = [path](std::string_view mark) { return path.starts_with(mark); };
  return std::ranges::count(kNodeFiles, path) != 0 ||
         (size == 0 && std::ranges::any_of(kReplicaMarkPaths, is_mark));
}

class DirectoryWalk final : public FileVisitor {
 public:
  explicit DirectoryWalk(const LoadedPlugins* plugins) : plugins_(plugins) {}

  DirectorySurvey run(Files* files) {
    for (; !pending_.empty(); pending_.pop_front()) {
      const std::string& directory = pending_.front();
      const Status status = entries_ < kMaxSurveyedEntries ? files->list(directory.c_str(), this)
                                                           : make_status(StatusCode::too_large);
      // Only root can read the lost+found of a mounted file system.
      const bool is_for_root = status.code == StatusCode::permission_denied &&
                               ("/" + directory).ends_with("/lost+found");
      if (status.ok()) {
        survey_.listed_directories.push_back(directory);
      } else if (!is_for_root && status.code != StatusCode::not_found) {
        add(directory, 1);
      }
    }
    return std::move(survey_);
  }

  void entry(const char* name, uint64_t size, bool is_directory) noexcept override {
    ++entries_;
    const std::string path = pending_.front() == "." ? name : pending_.front() + "/" + name;
    if (!is_directory) {
      if (!is_node_file(path, size)) add(path, size);
    } else if (plugins_->engine_directories.contains(path)) {
      return;
    } else if (++directories_ <= kMaxSurveyedDirectories) {
      pending_.push_back(path);
    } else {
      add(path, 1);
    }
  }

 private:
  void add(const std::string& path, uint64_t size) {
    const std::string top = path.substr(0, path.find('/'));
    const bool is_below_top = top != path;
    const bool is_shared = top == "service_kv" || top == "api_etcd";
    UnknownFiles* found = &survey_.unknown;
    if (top == kExportDirectory) {
      found = &survey_.quarantine;
    } else if (is_below_top && !is_shared && plugins_->other_directories.contains(top)) {
      found = &survey_.of_plugins;
    }
    found->bytes += size;
    const std::string& shown = is_shared || found == &survey_.quarantine ? path : top;
    if (found->paths.size() < kMaxNamedPaths && std::ranges::count(found->paths, shown) == 0) {
      found->paths.push_back(shown);
    }
  }

  const LoadedPlugins* const plugins_;
  std::deque<std::string> pending_{"."};  // the first is being listed
  size_t directories_ = 0;
  size_t entries_ = 0;
  DirectorySurvey survey_;
};

}  // namespace

LoadedPlugins loaded_plugins(const std::string& json) {
  LoadedPlugins plugins;
  const boost::json::object document = fields_of(json);
  const boost::json::value* list = document.if_contains("plugins");
  if (!list || !list->is_array()) return plugins;
  for (const boost::json::value& each : list->get_array()) {
    if (!each.is_object()) continue;
    const std::string name = text_at(each.get_object(), "name");
    const std::string kind = text_at(each.get_object(), "kind");
    if (kind == "key_provider") continue;  // its host has neither files nor data keys
    if (kind == "storage" || kind == "consensus") {
      plugins.engine_directories.insert(name);
      continue;
    }
    plugins.other_directories.insert(name);
    plugins.other_directories.insert(std::string(kind).append("_").append(name));
    if (text_at(each.get_object(), "sdk") == "1.2") plugins.sdk_1_2_plugin = name;
  }
  return plugins;
}

DirectorySurvey survey_directory(Files* files, const LoadedPlugins& plugins) {
  return DirectoryWalk(&plugins).run(files);
}

}  // namespace grey::kv
