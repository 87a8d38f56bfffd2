#include "exposure.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

namespace grey::key_file {
namespace {

namespace fs = std::filesystem;

bool is_inside(const fs::path& file, const fs::path& directory) {
  std::error_code error;
  const fs::path inner = fs::canonical(file, error);
  const fs::path outer = fs::canonical(directory, error);
  return !error &&
         std::mismatch(outer.begin(), outer.end(), inner.begin(), inner.end()).first == outer.end();
}

// A directory that does not exist yet will be on the file system of its nearest parent.
bool is_on_device(const std::string& directory, dev_t device) {
  std::error_code error;
  fs::path path = fs::absolute(directory, error);
  struct stat info = {};
  while (::stat(path.c_str(), &info) != 0) {
    if (!path.has_relative_path()) return false;
    path = path.parent_path();
  }
  return info.st_dev == device;
}

// Root may be checking for the service, whose groups are not its own.
bool is_foreign_group(gid_t group) {
  return ::geteuid() != 0 && group != 0 && group != ::getegid() && ::group_member(group) == 0;
}

std::string permission_problem(const struct stat& file) {
  if ((file.st_mode & S_IROTH) != 0) return "is world-readable; restrict it with chmod o-rwx";
  if ((file.st_mode & S_IRGRP) == 0 || !is_foreign_group(file.st_gid)) return {};
  return "is readable by group " + std::to_string(file.st_gid) +
         ", to which greyd does not belong; restrict it with chmod g-rwx";
}

}  // namespace

Exposure find_exposure(const std::string& path, const std::string& data_dir) {
  struct stat file = {};
  if (::stat(path.c_str(), &file) != 0 || !S_ISREG(file.st_mode)) return {};
  const std::string subject = "the master key file " + path + " ";
  Exposure exposure;
  if (const std::string problem = permission_problem(file); !problem.empty()) {
    exposure.problem = subject + problem;
  }
  if (is_inside(path, data_dir)) {
    exposure.problem += exposure.problem.empty() ? subject : ". It ";
    exposure.problem +=
        "is inside the data directory, so anyone with that disk can decrypt the data; move the "
        "file to another disk";
  } else if (!data_dir.empty() && is_on_device(data_dir, file.st_dev)) {
    exposure.notice = subject + "is on the same file system as the data";
  }
  return exposure;
}

}  // namespace grey::key_file
