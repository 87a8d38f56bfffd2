#include "encryption/quarantine_usage.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

namespace greyd {

uint64_t quarantine_bytes(const std::string& data_dir) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(data_dir + "/quarantine", error);
  if (error == std::errc::no_such_file_or_directory) return 0;
  uint64_t bytes = 0;
  for (; !error && entry != std::filesystem::end(entry); entry.increment(error)) {
    struct stat info {};
    if (::lstat(entry->path().c_str(), &info) != 0) return std::max<uint64_t>(bytes, 1);
    if (!S_ISDIR(info.st_mode)) bytes += static_cast<uint64_t>(info.st_size);
  }
  return error ? std::max<uint64_t>(bytes, 1) : bytes;
}

}  // namespace greyd
