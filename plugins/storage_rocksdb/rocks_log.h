// RocksDB's own messages, in the node's log.
#ifndef GREY_STORAGE_ROCKSDB_ROCKS_LOG_H_
#define GREY_STORAGE_ROCKSDB_ROCKS_LOG_H_

#include <rocksdb/env.h>

#include <string>

#include "grey/host.h"

namespace grey::rocks {

// Stands in for the LOG file that RocksDB would write. That file is part of no promise, but where
// its disk is full the process ends: RocksDB writes to it again after a write that failed, which a
// build with assertions, as Debian's, takes for a bug.
class HostLogger final : public rocksdb::Logger {
 public:
  // `log` must outlive the database.
  explicit HostLogger(Log* log, bool hides_keys = false)
      : rocksdb::Logger(rocksdb::WARN_LEVEL), log_(log), hides_keys_(hides_keys) {}

  // Any thread. Messages of lower levels and headers (all options, line by line) are left out.
  void Logv(const rocksdb::InfoLogLevel level, const char* format, va_list arguments) override;
  void LogHeader(const char*, va_list) override {}

 private:
  using rocksdb::Logger::Logv;
  Log* log_;
  bool hides_keys_;
};

// RocksDB quotes keys in some errors, such as a failed write to the MANIFEST. This cuts hexadecimal
// keys after their partition and generation, and ends the message at a raw key.
std::string without_user_keys(std::string message);

}  // namespace grey::rocks

#endif  // GREY_STORAGE_ROCKSDB_ROCKS_LOG_H_
