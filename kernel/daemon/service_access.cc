#include "daemon/service_access.h"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

namespace greyd {
namespace {

namespace fs = std::filesystem;

constexpr char kServiceUser[] = "grey";

// Sets the real user and the groups, which access() tests. The effective user remains root, so
// all other calls can still look behind a directory that is closed to the service.
class ServiceIdentity {
 public:
  ServiceIdentity() : groups_(static_cast<size_t>(::getgroups(0, nullptr))) {
    if (::getgroups(static_cast<int>(groups_.size()), groups_.data()) < 0) groups_.clear();
  }
  ~ServiceIdentity() {
    if (!changed_) return;
    if (::setreuid(uid_, 0) != 0 || ::setregid(gid_, ::getegid()) != 0 ||
        ::setgroups(groups_.size(), groups_.data()) != 0) {
      std::abort();
    }
  }
  ServiceIdentity(const ServiceIdentity&) = delete;
  ServiceIdentity& operator=(const ServiceIdentity&) = delete;

  bool assume(uid_t uid, gid_t gid) {
    changed_ = ::initgroups(kServiceUser, gid) == 0;
    return changed_ && ::setregid(gid, ::getegid()) == 0 && ::setreuid(uid, 0) == 0;
  }

 private:
  const uid_t uid_ = ::getuid();
  const gid_t gid_ = ::getgid();
  std::vector<gid_t> groups_;
  bool changed_ = false;
};

bool is_denied(const fs::path& path, int mode) {
  return ::access(path.c_str(), mode) != 0 && errno == EACCES;
}

// Looks above both the path and its target, which differ if it has symbolic links.
std::string closed_parent_problem(const fs::path& path) {
  std::error_code error;
  for (const fs::path& route : {fs::weakly_canonical(path, error), path}) {
    fs::path parent;
    for (const fs::path& part : route.parent_path()) {
      parent /= part;
      if (!fs::is_directory(parent, error) || !is_denied(parent, X_OK)) continue;
      return "enter " + parent.string() + ": grant it execute permission, or move the files below";
    }
  }
  return {};
}

std::string read_access_problem(const fs::path& path, const char* remedy) {
  if (!is_denied(path, R_OK)) return {};
  const std::string closed = closed_parent_problem(path);
  return closed.empty() ? "read " + path.string() + ": " + remedy : closed;
}

// Finds what a run or a copy as root has left behind.
fs::path first_unwritable_entry(const fs::path& directory) {
  std::error_code error;
  for (fs::recursive_directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().filename() == "lost+found") {
      entry.disable_recursion_pending();
    } else if (is_denied(entry->path(), R_OK | W_OK | (entry->is_directory(error) ? X_OK : 0))) {
      return entry->path();
    }
  }
  return {};
}

std::string data_access_problem(fs::path directory) {
  if (!directory.has_filename()) directory = directory.parent_path();
  if (std::string closed = closed_parent_problem(directory); !closed.empty()) return closed;
  std::error_code error;
  fs::path existing = directory;
  while (!fs::exists(existing, error) && existing.has_relative_path()) {
    existing = existing.parent_path();
  }
  const std::string name = directory.string();
  if (!fs::is_directory(existing, error)) {
    return "use " + name + ": " + existing.string() + " is not a directory";
  }
  if (::access(existing.c_str(), W_OK) != 0 && errno != EACCES) {
    return "write to " + name + ": " + std::strerror(errno);
  }
  if (existing != directory) {
    if (!is_denied(existing, W_OK | X_OK)) return {};
    return "create " + name + ": run install -d -o grey -g grey -m 750 " + name;
  }
  const fs::path denied =
      is_denied(directory, R_OK | W_OK | X_OK) ? directory : first_unwritable_entry(directory);
  if (denied.empty()) return {};
  struct stat info = {};
  const bool is_owner = ::stat(denied.c_str(), &info) == 0 && info.st_uid == ::getuid();
  return "write to " + denied.string() + ": run " +
         (is_owner ? "chmod -R u+rwX " : "chown -R grey:grey ") +
         fs::weakly_canonical(directory, error).string();
}

}  // namespace

std::vector<std::string> service_access_warnings(const Config& config,
                                                 const std::vector<PluginFile>& plugins) {
  const passwd* const user = ::geteuid() == 0 ? ::getpwnam(kServiceUser) : nullptr;
  if (!user) return {};
  ServiceIdentity identity;
  if (!identity.assume(user->pw_uid, user->pw_gid)) {
    return {std::string("cannot test the file access of user grey: ") + std::strerror(errno)};
  }
  std::vector<std::string> warnings;
  const auto report = [&](const std::string& problem) {
    const std::string text = "the service runs as user grey, which cannot " + problem;
    if (problem.empty() || std::count(warnings.begin(), warnings.end(), text) != 0) return;
    warnings.push_back(text);
  };
  std::error_code error;
  report(data_access_problem(fs::absolute(config.node.data_dir, error)));
  std::vector<std::string> files = {config.source.file};
  if (const Config::Tls& tls = config.security.tls; tls.enabled) {
    files.insert(files.end(), {tls.cert_file, tls.key_file, tls.ca_file, tls.crl_file});
  }
  for (const std::string& file : files) {
    if (!fs::is_regular_file(file, error)) continue;  // unset, or a pipe
    report(read_access_problem(fs::absolute(file, error), "chown root:grey and chmod 640"));
  }
  for (const std::string& directory : config.plugins.path) {
    report(read_access_problem(fs::absolute(directory, error), "chmod 755"));
  }
  for (const PluginFile& plugin : plugins) report(read_access_problem(plugin.path, "chmod a+r"));
  return warnings;
}

}  // namespace greyd
