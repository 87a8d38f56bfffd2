#include "plugin/file_trust.h"

#include <cstdio>
#include <filesystem>

namespace greyd {

std::string trust_problem(const struct stat& what, uid_t uid, std::optional<gid_t> group) {
  const bool folder = S_ISDIR(what.st_mode);
  if (what.st_uid != 0 && what.st_uid != uid) {
    return "belongs to user " + std::to_string(what.st_uid) +
           ", and only root and the user who runs greyd (" + std::to_string(uid) +
           ") are trusted: change its owner with chown";
  }
  const mode_t forbidden = group == what.st_gid ? S_IWOTH : S_IWGRP | S_IWOTH;
  if ((what.st_mode & forbidden) == 0) return {};
  if (folder && what.st_uid == 0 && (what.st_mode & S_ISVTX) != 0) return {};
  char mode[8];
  std::snprintf(mode, sizeof(mode), "%04o", static_cast<unsigned>(what.st_mode & 07777));
  return std::string("is writable by other users (mode ") + mode + "): run chmod go-w";
}

std::optional<gid_t> build_tree_group(const std::string& real_path, uid_t uid) {
  std::error_code error;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", error);
  const std::string tree = program.parent_path().parent_path().string() + "/";
  if (error || !real_path.starts_with(tree)) return {};
  struct stat info = {};
  if (::lstat((tree + "CMakeCache.txt").c_str(), &info) != 0) return {};
  if (info.st_uid != 0 && info.st_uid != uid) return {};
  for (auto path = program; path.has_relative_path(); path = path.parent_path()) {
    if (::stat(path.c_str(), &info) != 0) return {};
    if ((info.st_mode & (S_IWGRP | S_ISVTX)) == S_IWGRP) return info.st_gid;
  }
  return {};
}

}  // namespace greyd
