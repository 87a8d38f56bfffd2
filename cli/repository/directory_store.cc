#include "repository/directory_store.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>

#include "clock.h"
#include "coordination/file_descriptor.h"
#include "encoding.h"
#include "read_file.h"
#include "repository/digest.h"
#include "repository/object_names.h"

namespace greyctl::backups {
namespace {

namespace fs = std::filesystem;

std::string action_on(const char* verb, const fs::path& path) {
  return std::string(verb) + " '" + escape_for_display(path.string()) + "'";
}

void sync_directory(const fs::path& path) {
  const std::string action = action_on("sync", path);
  const FileDescriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                                 action.c_str());
  // Some network file systems cannot sync a directory.
  if (::fsync(directory.get()) != 0 && errno != EINVAL) throw system_failure(action);
}

// After an unmount, the path leads to another file system, where a backup would be lost.
void require_descriptor(const fs::path& root) {
  if (::access((root / kDescriptorName).c_str(), F_OK) == 0) return;
  throw Failure(kFailed, "cannot " + action_on("write to", root) + ": it has no " +
                             kDescriptorName + "; is it still mounted?");
}

// `repository` is never created, because it can be unmounted at any time. Empty: there is none yet.
void make_directories(const fs::path& path, const fs::path& repository) {
  if (path == repository) return require_descriptor(repository);
  if (::access(path.c_str(), F_OK) == 0) return;
  if (path.has_relative_path()) make_directories(path.parent_path(), repository);
  const std::string action = action_on("create", path);
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) throw system_failure(action);
  sync_directory(path.parent_path());
}

void write_synced(const fs::path& path, std::string_view bytes, const std::string& action) {
  const FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600),
                            action.c_str());
  while (!bytes.empty()) {
    const ssize_t count = ::write(file.get(), bytes.data(), bytes.size());
    if (count < 0 && errno != EINTR) throw system_failure(action);
    if (count > 0) bytes.remove_prefix(static_cast<size_t>(count));
  }
  if (::fsync(file.get()) != 0) throw system_failure(action);
}

}  // namespace

DirectoryStore::DirectoryStore(const std::string& path) : root_(fs::absolute(path)) {
  if (!root_.has_filename()) root_ = root_.parent_path();
}

void DirectoryStore::put(const std::string& name, std::string_view bytes) {
  const fs::path path = root_ / name;
  const fs::path partial = root_ / partial_name({now_ms(), random_id()});
  const std::string action = action_on("write", path);
  const fs::path repository = name == kDescriptorName ? fs::path() : root_;
  if (!repository.empty()) require_descriptor(repository);
  make_directories(partial.parent_path(), repository);
  try {
    write_synced(partial, bytes, action);
    make_directories(path.parent_path(), repository);
    if (::rename(partial.c_str(), path.c_str()) != 0) throw system_failure(action);
  } catch (const Failure&) {
    ::unlink(partial.c_str());
    throw;
  }
  sync_directory(path.parent_path());
  require_descriptor(root_);
}

std::optional<std::string> DirectoryStore::get(const std::string& name) {
  // read_file() allocates its limit, and most objects are tiny.
  std::error_code unknown;
  const uintmax_t size = fs::file_size(root_ / name, unknown);
  FileText file = read_file(root_ / name, std::min<uintmax_t>(size, kMaxObjectBytes));
  if (file.is_missing) return std::nullopt;
  if (file.error.empty()) return std::move(file.text);
  throw UnreadableObject("cannot " + action_on("read", root_ / name) + ": " + file.error);
}

void DirectoryStore::remove(const std::string& name) {
  const fs::path path = root_ / name;
  const std::string action = action_on("delete", path);
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) throw system_failure(action);
  // A crash must not bring back a manifest whose pieces are deleted next.
  if (parse_full_name(name)) sync_directory(path.parent_path());
  // Only these directories belong to one upload or chain. This fails until they are empty.
  if (parse_piece_name(name) || parse_record_name(name)) ::rmdir(path.parent_path().c_str());
}

void DirectoryStore::list(const std::string& directory, const std::string& after,
                          const Visitor& visit) {
  std::error_code error;
  for (fs::directory_iterator entry(root_ / directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = directory + entry->path().filename().string();
    std::error_code vanished;
    if (entry->is_directory(vanished) && !entry->is_symlink(vanished)) {
      list(name + "/", after, visit);
    } else if (name > after) {
      visit(name);
    }
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    throw Failure(kFailed,
                  "cannot " + action_on("list", root_ / directory) + ": " + error.message());
  }
}

}  // namespace greyctl::backups
