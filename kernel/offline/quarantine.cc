#include "offline/quarantine.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <utility>

#include "daemon/small_file.h"

namespace greyd {
namespace {

namespace fs = std::filesystem;

constexpr char kFolder[] = "quarantine/";

std::string name_by(uint64_t wall_ms) {
  const auto seconds = static_cast<std::time_t>(wall_ms / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[32];
  return std::string(text, std::strftime(text, sizeof(text), "%Y%m%d-%H%M%S", &utc));
}

bool exists(const std::string& path) {
  struct stat found {};
  return ::lstat(path.c_str(), &found) == 0;
}

}  // namespace

Quarantine::Quarantine(std::string data_dir, uint64_t wall_ms)
    : data_dir_(std::move(data_dir)), name_(kFolder + name_by(wall_ms)) {
  for (int again = 2; exists(data_dir_ + "/" + name_); ++again) {
    name_ = kFolder + name_by(wall_ms) + "-" + std::to_string(again);
  }
}

std::string Quarantine::place_for(const std::string& path, std::string* error) {
  const std::string first = data_dir_ + "/" + name_ + "/" + path;
  std::string place = first;
  for (int again = 2; exists(place); ++again) place = first + "." + std::to_string(again);
  std::error_code fault;
  fs::create_directories(fs::path(place).parent_path(), fault);
  if (fault) {
    *error = "cannot create the parent directory of " + place + ": " + fault.message();
    return "";
  }
  used_ = true;
  return place;
}

std::string Quarantine::move(const std::string& path) {
  const std::string from = data_dir_ + "/" + path;
  struct stat found {};
  if (::lstat(from.c_str(), &found) != 0) {
    return errno == ENOENT ? "" : "cannot stat " + from + ": " + std::strerror(errno);
  }
  if (S_ISLNK(found.st_mode)) {
    // The next start would make a folder here, on another disk than the operator wants.
    return from +
           " is a symbolic link: move its target away manually and leave an empty directory in its "
           "place. If the node is encrypted, copy keyring beside it";
  }
  std::string error;
  const std::string to = place_for(path, &error);
  if (!error.empty()) return error;
  if (::rename(from.c_str(), to.c_str()) != 0) {
    return "cannot move " + from + " to " + to + ": " + std::strerror(errno) +
           (errno == EXDEV || errno == EBUSY
                ? "; it is a separate file system: move its contents away manually and keep them, "
                  "with a copy of keyring if the node is encrypted"
                : "");
  }
  note("moved here: " + path);
  return "";
}

std::string Quarantine::copy(const std::string& path) {
  const std::string from = data_dir_ + "/" + path;
  if (!exists(from)) return "";
  std::string error;
  const std::string to = place_for(path, &error);
  if (!error.empty()) return error;
  std::error_code fault;
  fs::copy_file(from, to, fault);
  if (fault) return "cannot copy " + from + " to " + to + ": " + fault.message();
  note("copied here before it was changed: " + path);
  return "";
}

void Quarantine::note(std::string_view line) {
  report_.append(line).append("\n");
}

std::string Quarantine::finish() {
  if (!used_) return "";
  const std::string error = write_small_file(data_dir_ + "/" + name_, "report", report_);
  if (!error.empty()) return error;
  const int directory = ::open(data_dir_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool synced = directory >= 0 && ::syncfs(directory) == 0;
  const int why = errno;
  if (directory >= 0) ::close(directory);
  return synced ? "" : data_dir_ + " cannot be synced: " + std::strerror(why);
}

}  // namespace greyd
