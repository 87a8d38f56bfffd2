#include "daemon/data_dir.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <vector>

#include "daemon/checksum_line.h"
#include "daemon/small_file.h"
#include "daemon/space_reserve.h"
#include "grey/plugin.h"
#include "levels.h"

namespace greyd {
namespace {

constexpr char kLockName[] = "LOCK";
constexpr std::string_view kFormatWord = "grey-data ";
// Added to the level in FORMAT. Earlier versions ignore an unknown line and repair a malformed one,
// but they all refuse a level that is too high.
constexpr uint32_t kEncryptedOffset = 1000;

// The number in the first line of FORMAT, or 0.
uint32_t format_number(std::string_view content) {
  if (!content.starts_with(kFormatWord)) return 0;
  uint32_t number = 0;
  const char* end = content.data() + content.size();
  const auto [stop, code] = std::from_chars(content.data() + kFormatWord.size(), end, number);
  return code == std::errc() && stop != end && *stop == '\n' ? number : 0;
}

// Keeps the lines between the first one and the checksum.
std::string with_format_number(std::string_view content, uint32_t number) {
  const size_t last = content.rfind("\ncrc32c ");
  if (last != std::string_view::npos) content = content.substr(0, last + 1);
  std::string lines = std::string(kFormatWord) + std::to_string(number);
  lines += content.substr(content.find('\n'));
  return lines + checksum_line(lines);
}

std::string failure(const std::string& path, const char* what) {
  return "node.data_dir " + path + ": cannot " + what + ": " + std::strerror(errno);
}

// Makes `path` and what is missing above it.
bool make_directories(const std::string& path) {
  for (size_t end = path.find('/', 1);; end = path.find('/', end + 1)) {
    const std::string part = path.substr(0, end);
    if (::mkdir(part.c_str(), 0750) != 0 && errno != EEXIST) {
      struct stat info;
      if (::stat(part.c_str(), &info) != 0 || !S_ISDIR(info.st_mode)) return false;
    }
    if (end == std::string::npos) return true;
  }
}

bool resolve(const std::string& path, std::string* absolute) {
  char* resolved = ::realpath(path.c_str(), nullptr);
  if (!resolved) return false;
  *absolute = resolved;
  std::free(resolved);
  return true;
}

// The first entry that the kernel did not make itself, or empty. False if the folder cannot be read
// (errno says why). The key ring counts as data, since files that were moved away may need it.
bool find_foreign_entry(const std::string& path, std::string* found) {
  constexpr std::string_view own[] = {
      ".",        "..",           "LOCK",       "FORMAT",            "FORMAT.tmp",
      "identity", "identity.tmp", "lost+found", SpaceReserve::kName, "FORMAT.restoring.tmp"};
  found->clear();
  DIR* directory = ::opendir(path.c_str());
  if (!directory) return false;
  errno = 0;
  while (const dirent* entry = ::readdir(directory)) {
    const std::string name = entry->d_name;
    if (std::find(std::begin(own), std::end(own), name) != std::end(own)) continue;
    if (found->empty() || name < *found) *found = name;
  }
  const int error = errno;
  ::closedir(directory);
  errno = error;
  return error == 0;
}

// Takes the lock; -1 with a sentence. The file stays when the lock is gone: removing it would let
// two processes lock two files of one name. `to_read`: does without writing where that is refused.
int take_lock(const std::string& path, bool to_read, std::string* error) {
  const std::string name = path + "/" + kLockName;
  int fd = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640);
  const bool writes = fd >= 0;
  if (!writes && to_read) fd = ::open(name.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) {
    *error = failure(name, "be opened");
    return -1;
  }
  if (::flock(fd, LOCK_EX | LOCK_NB) == 0) {
    if (!writes) return fd;
    // In place first: on a full disk the room of the earlier holder's is all there is.
    const std::string pid = std::to_string(::getpid()) + "\n";
    if (::pwrite(fd, pid.data(), pid.size(), 0) == static_cast<ssize_t>(pid.size()) &&
        ::ftruncate(fd, static_cast<off_t>(pid.size())) == 0) {
      return fd;
    }
    *error = failure(name, "be written");
  } else if (errno == EWOULDBLOCK) {
    char holder[32] = {};
    const ssize_t got = ::pread(fd, holder, sizeof(holder) - 1, 0);
    std::string pid(holder, got > 0 ? static_cast<size_t>(got) : 0);
    pid.erase(std::min(pid.find('\n'), pid.size()));
    *error = "node.data_dir " + path + " is in use by the process with pid " +
             (pid.empty() ? "(not written yet)" : pid) +
             ": stop it first, or use a different data directory";
  } else {
    *error = failure(name, "be locked");
  }
  ::close(fd);
  return -1;
}

bool exists(const std::string& folder, const char* name) {
  struct stat found {};
  return ::lstat((folder + "/" + name).c_str(), &found) == 0;
}

std::string foreign_problem(const std::string& path, const SmallFile& format) {
  if (!format.error.empty()) return format.error;
  if (format.exists) return {};
  std::string foreign;
  if (!find_foreign_entry(path, &foreign)) return failure(path, "be read");
  if (foreign.empty()) return {};
  if (exists(path, kHalfRestoredName)) {
    return "node.data_dir " + path +
           " contains an incomplete restore: run greyctl snapshot restore again";
  }
  return "node.data_dir " + path + " contains files (such as " + foreign +
         ") but no FORMAT, so it is not a greyd data directory: use an empty directory, or run "
         "greyctl repair if FORMAT was lost";
}

}  // namespace

std::string foreign_directory_problem(const std::string& path) {
  if (::access(path.c_str(), R_OK | X_OK) != 0 || exists(path, kFormatName)) return {};
  return foreign_problem(path, {});
}

std::string space_warning(const std::string& path) {
  constexpr uint64_t kLeastMiB = 2048;
  struct statvfs facts {};
  std::string there = path.starts_with('/') ? path : "./" + path;  // or what is above it
  while (there.size() > 1 && ::statvfs(there.c_str(), &facts) != 0) {
    there.resize(std::max<size_t>(there.rfind('/'), 1));
  }
  const uint64_t mib = facts.f_blocks * facts.f_frsize >> 20;
  if (mib == 0 || mib >= kLeastMiB) return {};
  return "the disk of node.data_dir has only " + std::to_string(mib) +
         " MiB: deletes may not free space once it is full; use at least " +
         std::to_string(kLeastMiB) + " MiB";
}

std::string format_text(uint32_t level, const std::string& version, const DataEngines& engines) {
  const std::string lines = std::string(kFormatWord) + std::to_string(level) + "\nsdk " +
                            std::to_string(grey::kSdkMajor) + "." +
                            std::to_string(grey::kSdkMinor) + "\ncreated_by greyd " + version +
                            "\n" + encode_engines(engines);
  return lines + checksum_line(lines);
}

bool read_level(std::string_view content, uint32_t* level, std::string* problem) {
  // Those of earlier builds end without a checksum.
  *level = 0;
  const size_t last = content.rfind("\ncrc32c ");
  if (last != std::string_view::npos &&
      content.substr(last + 1) != checksum_line(content.substr(0, last + 1))) {
    *problem = "is corrupt: checksum mismatch; run greyctl repair";
    return false;
  }
  if (content.empty() || content.back() != '\n') {
    *problem = "is corrupt: the file is truncated; run greyctl repair";
    return false;
  }
  *level = format_number(content) - (is_encrypted_format(content) ? kEncryptedOffset : 0);
  if (*level == 0) {
    *problem = "is corrupt: it must begin with a line such as \"grey-data 1\"";
    return false;
  }
  if (kLevels.has(*level)) return true;
  const bool newer = *level > kLevels.highest;
  *problem = "has feature level " + std::to_string(*level) + ", but this greyd reads levels " +
             std::to_string(kLevels.lowest) + " to " + std::to_string(kLevels.highest) +
             ": install the version of greyd that wrote it, or " +
             (newer ? "a newer one" : "the one after it");
  return false;
}

bool is_valid_format(std::string_view content, std::string* problem) {
  uint32_t level = 0;
  return read_level(content, &level, problem);
}

bool is_encrypted_format(std::string_view content) {
  const uint32_t number = format_number(content);
  return number > kEncryptedOffset && number < 2 * kEncryptedOffset;
}

std::string encrypted_format(std::string_view content) {
  return with_format_number(content, format_number(content) % kEncryptedOffset + kEncryptedOffset);
}

std::unique_ptr<DataDir> DataDir::open(const std::string& path, const std::string& version,
                                       const DataEngines& engines, std::string* error,
                                       bool* in_vain) {
  std::string absolute;
  if (in_vain) *in_vain = false;
  if (!make_directories(path) || !resolve(path, &absolute)) {
    *error = failure(path, "be created");
    return nullptr;
  }
  const std::string format_path = absolute + "/" + kFormatName;
  *error = foreign_problem(absolute, read_small_file(format_path, kMaxFormatBytes));
  if (in_vain) *in_vain = !error->empty();
  if (!error->empty()) return nullptr;
  const int lock = take_lock(absolute, false, error);
  if (lock < 0) return nullptr;
  std::unique_ptr<DataDir> result(new DataDir(absolute, lock));
  result->level_ = kLevels.lowest;
  const SmallFile format = read_small_file(format_path, kMaxFormatBytes);
  if (!format.error.empty()) {
    *error = format.error;
  } else if (!format.exists) {
    // The lowest level, as nothing is there that would need a higher one.
    *error = write_small_file(absolute, kFormatName, format_text(kLevels.lowest, version, engines));
  } else if (std::string problem; !read_level(format.content, &result->level_, &problem)) {
    if (in_vain) *in_vain = true;
    *error = format_path + " " + problem;
  } else if (const std::string now = take_over(absolute, format.content, engines);
             now != format.content) {
    *error = write_small_file(absolute, kFormatName, now);
  }
  if (!error->empty()) return nullptr;
  return result;
}

std::unique_ptr<DataDir> DataDir::hold(const std::string& path, std::string* error) {
  std::string absolute;
  if (!resolve(path, &absolute)) {
    *error = failure(path, "be opened");
    return nullptr;
  }
  const int lock = take_lock(absolute, true, error);
  if (lock < 0) return nullptr;
  std::unique_ptr<DataDir> result(new DataDir(absolute, lock));
  const SmallFile format = read_small_file(absolute + "/" + kFormatName, kMaxFormatBytes);
  if (std::string problem; !read_level(format.content, &result->level_, &problem)) {
    result->level_ = kLevels.highest;  // as a restore or a repair writes it
  }
  return result;
}

std::string DataDir::raise_level(uint32_t level) const {
  const SmallFile format = read_small_file(path_ + "/" + kFormatName, kMaxFormatBytes);
  uint32_t before = 0;
  std::string problem = format.error;
  if (problem.empty() && !read_level(format.content, &before, &problem)) {
    problem = path_ + "/" + kFormatName + " " + problem;
  }
  if (!problem.empty() || before >= level) return problem;
  if (is_encrypted_format(format.content)) level += kEncryptedOffset;
  return write_small_file(path_, kFormatName, with_format_number(format.content, level));
}

DataDir::~DataDir() {
  ::close(lock_fd_);
}

bool DataDir::is_half_restored() const {
  return exists(path_, kHalfRestoredName) && !exists(path_, kFormatName);
}

bool DataDir::has_data() const {
  std::string found;
  return !find_foreign_entry(path_, &found) || !found.empty();
}

}  // namespace greyd
