// A partition while it is open: where its data stands, and what has not come there yet.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_PARTITION_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_PARTITION_H_

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "lmdb_file.h"
#include "lmdb_format.h"
#include "mem_table.h"

namespace grey::lmdb {

using Tables = std::vector<std::shared_ptr<const MemTable>>;  // oldest first

// What a view shows: a space as it stands in the file, and tables above it. When these have been
// written, and nothing newer with them, the file alone says the same.
class FrozenContent {
 public:
  struct Content {
    Tables tables;
    std::shared_ptr<Frozen> file;
  };

  FrozenContent(uint32_t space, Content content) : space_(space), content_(std::move(content)) {}
  uint32_t space() const { return space_; }
  Content content() {
    const std::lock_guard lock(mutex_);
    return content_;
  }
  void settle(std::shared_ptr<Frozen> file) {
    const std::lock_guard lock(mutex_);
    content_ = {{}, std::move(file)};
  }

 private:
  const uint32_t space_;
  std::mutex mutex_;
  Content content_;
};

// A table that nothing is written to any more, and the views that show what there was when it was
// closed.
struct ClosedTable {
  std::shared_ptr<const MemTable> table;
  std::vector<std::weak_ptr<FrozenContent>> views;
};

struct Partition {
  explicit Partition(uint32_t number_) : number(number_) {}
  void close_table() {
    if (open) closed.push_back({std::exchange(open, nullptr), {}});
  }

  const uint32_t number;

  std::mutex mutex;  // of all that follows; never held while a disk is waited for
  bool exists = false;
  PositionRecord position;
  std::optional<PositionRecord> stored_position;  // as of the last commit
  bool suspended = false;           // a corrupt page keeps its tables from being flushed
  size_t due_tables = 0;            // how many of `closed` the current flush has yet to write
  std::vector<ClosedTable> closed;  // oldest first
  std::shared_ptr<MemTable> open;   // what is written to; null when there is nothing

  std::optional<ImportRecord> unfinished;  // as it stands in the file
  bool overtaken = false;                  // its record goes with the next flush
  uint64_t import_ticket = 0;              // of the one import that may go on; 0: none
  uint64_t import_index = 0;               // where that one leads

  std::atomic<uint64_t> durable_index{0};
  std::atomic<uint64_t> imported_bytes{0};  // by the current import, since the engine started
};

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_PARTITION_H_
