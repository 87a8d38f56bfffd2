// A storage engine over one SQLite file. grey/storage.h says what greyd relies on; here stands how
// that is kept.
//
// The items of a partition stand under a number of their own, its space. An import fills another
// space, and its commit switches to that one: what was deleted never returns.
#ifndef MY_PLUGIN_ENGINE_H_
#define MY_PLUGIN_ENGINE_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "database.h"
#include "grey/glue/plugin.h"
#include "grey/storage.h"

namespace mine {

inline constexpr grey::StorageLimits kLimits{sizeof(grey::StorageLimits), 0, 64 << 10, 256 << 20};

struct Partition {
  int64_t space = 0;
  uint64_t applied_index = 0;
  uint64_t applied_term = 0;
  uint64_t durable_index = 0;
  std::string label;  // of the import that filled it
};

// Any thread. What may block is marked, and runs on the workers.
class Engine {
 public:
  // Blocks. With `read_only` nothing in the folder changes; `not_found` where nothing is.
  grey::Status open(const std::string& folder, bool read_only, grey::ErrorText* error);
  void close();

  grey::Status open_partition(uint32_t number, grey::PartitionState* state);
  bool has(uint32_t number);
  Partition partition(uint32_t number);
  const std::string& label(uint32_t number);  // borrowed until the partition's next commit

  // All of these block.
  grey::Status write(const grey::WriteBatch& batch);
  grey::Status get(uint32_t number, grey::ByteView key, grey::ValueSink* sink);
  grey::Status flush();
  grey::Status drop(uint32_t number);
  grey::Status verify(grey::ErrorText* error);

  // A space that nobody sees, for an import. What an earlier one has left unfinished goes with the
  // first items of this one.
  int64_t new_space();
  grey::Status add(uint32_t number, int64_t space, const grey::ScanItem* items, uint32_t count);
  grey::Status commit(uint32_t number, const Partition& imported);

  // A connection for reading, back in the pool when the last one lets go of it. It sees what has
  // been committed; in a transaction, what had been when that began.
  std::shared_ptr<Connection> reader();
  uint64_t used_bytes();

 private:
  grey::Status open_copy(grey::ErrorText* error);
  int load();
  // In one transaction, synced at its end if `durable`: all of it or nothing.
  template <typename Work>
  int transaction(bool durable, const Work& work);
  int save(uint32_t number, const Partition& partition);
  int forget_unfinished(uint32_t number, int64_t space);

  std::string file_;
  std::string copy_;    // the folder of one that may only be read
  std::mutex writing_;  // held over a transaction
  Connection writer_;
  std::mutex mutex_;  // of the rest
  std::map<uint32_t, Partition> partitions_;
  int64_t last_space_ = 0;
  std::vector<std::unique_ptr<Connection>> idle_;
};

}  // namespace mine

#endif  // MY_PLUGIN_ENGINE_H_
