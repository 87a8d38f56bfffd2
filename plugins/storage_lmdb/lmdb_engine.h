// The partitions over one LMDB file; what the SDK's calls are made of.
//
// Writes go to tables in memory. Now and then, and when it is asked for, one thread brings what has
// gathered into the file, in one transaction if the disk has the space, each partition with its
// position. So a crash loses only a partition's youngest batches, and no writer waits for a sync.
//
// Threads: write() and freeze() of one partition from one thread at a time (its loop, or a worker
// on its behalf); everything else from any thread.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_ENGINE_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_ENGINE_H_

#include <condition_variable>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <unordered_map>
#include <utility>

#include "fault_watch.h"
#include "grey/common/striped_mutex.h"
#include "grey/glue/engine.h"
#include "lmdb_partition.h"
#include "lmdb_start.h"

namespace grey::lmdb {

// Each 498 bytes of a key cost one more search; a value needs its pages in a row.
inline constexpr StorageLimits kLimits{sizeof(StorageLimits), 0, 128 << 10, 1 << 30};

struct EngineOptions {
  uint64_t write_buffer = 64 << 20;
  uint64_t view_timeout_ns = 15 * 60 * 1'000'000'000ull;
  uint64_t first_map_bytes = 0;  // 0: as large as the disk
  bool read_only = false;        // opens what is there, and changes nothing on the disk
};

class LmdbEngine {
 public:
  ~LmdbEngine() { close(); }
  // Blocking. `error` gets a sentence. `not_found` when there is nothing to be read only.
  Status open(const std::string& folder, Host* host, const EngineOptions& options,
              ErrorText* error);
  // Writes what is in memory and closes. Flushes that are asked for end before. Blocking.
  void close();

  Status open_partition(uint32_t number, PartitionState* state);
  // Atomic with its position. With `may_wait` false, `busy` while the file is behind.
  Status write(const WriteBatch& batch, bool may_wait);
  // With `from_memory` true, `would_block` instead of what would probably be a read from disk.
  Status get(uint32_t number, ByteView key, bool from_memory, ValueSink* sink);
  // A page of the newest state. Blocking.
  ScanPage scan(const ScanRequest& request);

  Status freeze(uint32_t number, std::shared_ptr<FrozenContent>* out, PositionRecord* position);
  // A page of a frozen one, `expired` when it was given up. Blocking.
  ScanPage scan_frozen(const ScanRequest& request, FrozenContent* content);

  // Tells `done` once what was written before is durable, or why it is not. On some thread.
  void flush(std::function<void(Status)> done);
  // See StorageSpace.
  uint64_t reserved_bytes() const;
  void reclaim();
  Status drop(uint32_t number);
  uint64_t durable_index(uint32_t number);
  ByteView import_label(uint32_t number);
  void statistics(StorageStatistics* out) const;
  uint64_t partition_bytes(uint32_t number);  // an estimate; 0 for one that is not open
  // See StorageKeyCounts.
  Status estimate_keys(uint32_t number, ByteView start, ByteView end, uint64_t* count);
  Status verify(ErrorText* error);
  // See StorageIntegrity.
  Status verify_partition(uint32_t number);
  bool is_corrupt(uint32_t number);
  // Makes current and later checks of partitions and imports return `cancelled`.
  void cancel_verification() { cancelled_ = true; }

  // Begins the import that `record` speaks of, or goes on with it: then `record` has the progress
  // that is there. Another one of the partition ends. The ticket is for the calls below, which fail
  // when another import has begun, or the partition has come past it.
  Status begin_import(uint32_t number, ImportRecord* record, uint64_t* ticket);
  // Adds changes, in ascending order, with the record's progress, durably.
  Status add_to_import(uint32_t number, uint64_t ticket, const ImportRecord& record,
                       const std::vector<Change>& items);
  // The partition becomes what was added, atomically and durably.
  Status commit_import(uint32_t number, uint64_t ticket, const ImportRecord& record);

 private:
  using PartitionRef = std::shared_ptr<Partition>;
  struct Taken;

  Status load(ErrorText* error);
  int find_spaces(const FileState& state);
  PartitionRef find(uint32_t number);
  std::vector<PartitionRef> open_partitions();
  Status make_room(bool may_wait);
  uint64_t waiting_bytes() const;
  void fit_buffer_to_disk();
  uint64_t flush_cost(uint64_t bytes, uint64_t entries) const;
  void count_buffered(const Partition& partition, uint64_t bytes, uint64_t entries);
  void count_tables(const Partition& partition, int sign);
  void forget_tables(Partition& partition);
  bool holds_ticket(Partition& partition, uint64_t ticket);

  // Like LmdbFile::write, but rewrites the file if corruption is in the way. Needs changing_.
  // Sets `blocked` and returns `no_space` if the disk is too full for that.
  Status commit(const LmdbFile::Work& work, bool* blocked = nullptr);
  SalvagePlan plan_salvage();
  void set_suspended(Partition& partition, bool suspended);
  void resume_blocked_work();
  Status verify_space(uint32_t space);
  Status verify_import(uint32_t number, uint32_t space);
  bool has_gaps(uint32_t space);
  void mark_corrupt(uint32_t space);
  bool is_marked_corrupt(uint32_t space);

  void run();
  Status flush_all();
  Status flush_tables(std::vector<Taken>& all);
  std::vector<Taken> take_tables(uint64_t budget, uint64_t* cost);
  uint64_t cheapest_table_cost();
  void settle(Taken& taken, const std::shared_ptr<Frozen>& file);
  Status clear_garbage();
  void add_garbage(uint32_t space);

  Host* host_ = nullptr;
  std::optional<FaultMark> fault_mark_;
  EngineOptions options_;
  LmdbFile file_;
  FaultWatch faults_;
  std::atomic<bool> cancelled_{false};

  StripedMutex partitions_mutex_;  // of the map; partitions have their own
  std::unordered_map<uint32_t, PartitionRef> partitions_;
  std::unordered_map<uint32_t, PartitionRef> stored_;  // found in the file, not opened yet
  std::atomic<uint32_t> next_space_{1};
  std::atomic<uint64_t> next_ticket_{1};

  // Of all partitions' tables.
  std::atomic<uint64_t> table_bytes_{0};
  std::atomic<uint64_t> table_entries_{0};
  std::atomic<uint64_t> buffer_bytes_{0};  // write_buffer, or less on a nearly full disk
  std::atomic<uint64_t> max_table_cost_{0};
  std::atomic<uint64_t> suspended_bytes_{0};  // not part of table_bytes_

  std::mutex changing_;  // whoever changes what a partition's space is, or writes its tables

  std::mutex flush_mutex_;  // of what follows
  std::condition_variable wake_;
  std::condition_variable room_;
  std::vector<std::function<void(Status)>> waiting_;
  std::vector<uint32_t> garbage_;  // spaces that no record names
  std::set<uint32_t> corrupt_spaces_;
  std::set<uint32_t> blocked_garbage_;  // only a rewrite can delete it
  FormatRecord format_;                 // changing_ is enough to read it, and needed to change it
  Status last_flush_ = ok_status();
  bool reclaim_wanted_ = false;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_ENGINE_H_
