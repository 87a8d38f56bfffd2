#include "rocks_log.h"

#include <algorithm>
#include <cstdio>
#include <string>

#include "grey/glue/bytes.h"
#include "rocks_keys.h"

namespace grey::rocks {

std::string without_user_keys(std::string message) {
  constexpr char kDigits[] = "0123456789ABCDEF";
  constexpr size_t kKeptDigits = 2 * kDataPrefixBytes;
  message.resize(std::min({message.size(), message.find(kDataTag), message.find("\\x01")}));
  for (size_t at = 0; at < message.size(); ++at) {
    const size_t digits = std::min(message.find_first_not_of(kDigits, at), message.size()) - at;
    if (digits > kKeptDigits) message.replace(at + kKeptDigits, digits - kKeptDigits, "...");
    at += std::min(digits, kKeptDigits);
  }
  return message;
}

void HostLogger::Logv(const rocksdb::InfoLogLevel level, const char* format, va_list arguments) {
  if (level < GetInfoLogLevel() || level > rocksdb::FATAL_LEVEL) return;
  char text[1024];
  const int size = std::vsnprintf(text, sizeof(text), format, arguments);
  if (size <= 0) return;
  std::string line(text, std::min<size_t>(static_cast<size_t>(size), sizeof(text) - 1));
  // Not an error: the compaction waits for disk space, and RocksDB repeats this every second.
  if (line.find("Compaction too large") != std::string::npos) return;
  // RocksDB 9 logs these as warnings when it opens a healthy table.
  if (line.find("Tail prefetch size") != std::string::npos) return;
  if (line.find("opened without unique ID") != std::string::npos) return;
  if (hides_keys_) line = without_user_keys(line);
  std::replace(line.begin(), line.end(), '\n', ' ');
  log_->write(level == rocksdb::WARN_LEVEL ? LogLevel::warning : LogLevel::error, view_of(line));
}

}  // namespace grey::rocks
