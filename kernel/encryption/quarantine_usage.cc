#include "encryption/quarantine_usage.h"

#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <filesystem>

namespace greyd {
namespace {

// The directory of a repair is named after its time. Unlike modification times, names survive a
// copy of the data directory.
bool is_named_before(const std::string& name, uint64_t unix_ms) {
  std::tm utc{};
  return ::strptime(name.c_str(), "%Y%m%d-%H%M%S", &utc) != nullptr &&
         ::timegm(&utc) < static_cast<std::time_t>(unix_ms / 1000);
}

}  // namespace

uint64_t quarantine_bytes_before(const std::string& data_dir, uint64_t unix_ms) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(data_dir + "/quarantine", error);
  if (error == std::errc::no_such_file_or_directory) return 0;
  uint64_t bytes = 0;
  bool earlier_repair = false;
  for (; !error && entry != std::filesystem::end(entry); entry.increment(error)) {
    if (entry.depth() == 0) earlier_repair = is_named_before(entry->path().filename(), unix_ms);
    struct stat info {};
    if (::lstat(entry->path().c_str(), &info) != 0) return std::max<uint64_t>(bytes, 1);
    const int64_t written_ms = info.st_mtim.tv_sec * 1000 + info.st_mtim.tv_nsec / 1'000'000;
    if (S_ISREG(info.st_mode) && (earlier_repair || written_ms < static_cast<int64_t>(unix_ms))) {
      bytes += static_cast<uint64_t>(info.st_size);
    }
  }
  return error ? std::max<uint64_t>(bytes, 1) : bytes;
}

}  // namespace greyd
