// The open database and the positions of its partitions; what the SDK's calls are made of.
//
// Threads: write() and the views of one partition from one thread at a time (its loop, or a worker
// on its behalf); everything else from any thread.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_ENGINE_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_ENGINE_H_

#include <rocksdb/db.h>
#include <rocksdb/version.h>
#include <rocksdb/write_batch.h>

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

#include "grey/common/striped_mutex.h"
#include "grey/storage.h"
#include "point_reads/block_search.h"
#include "point_reads/lookup_trace.h"
#include "rocks_flush_marker.h"
#include "rocks_flushed_keys.h"
#include "rocks_keys.h"
#include "rocks_lookup.h"
#include "rocks_quarantine.h"
#include "rocks_slowdown.h"
#include "rocks_table.h"
#include "rocks_tombstones.h"

namespace grey::rocks {

// RocksDB is made for keys up to 8 MB and values up to 3 GB.
inline constexpr StorageLimits kLimits{sizeof(StorageLimits), 0, 8'000'000, 3'000'000'000};

// Later versions abort on an assertion if a compaction runs between the key ranges of two tables
// that are ingested together (RocksDB issue 13495). An import's table then precedes its record, and
// a crash may leave one table more than the record says. A resumed import writes those keys again.
inline constexpr bool kIngestsTablesTogether = ROCKSDB_MAJOR == 7 && ROCKSDB_MINOR <= 8;

struct PartitionEntry {
  Position position;
  uint64_t durable_index = 0;
  uint64_t unfinished_index = 0;  // where an import that is not committed leads; 0: there is none
  uint64_t changed_at = 0;        // no write to this generation has a higher sequence number
  bool leftovers = false;         // there may be tables of the next generation that are no import's
  bool undeleted = false;         // some of those were being compacted when the import began
  bool writing = false;           // the database may have more than `position` says
  bool switching = false;         // the generation in `position` may already be deleted
  bool exists = false;            // it has a position record
};

// A lookup that lacks only one data block.
struct SuspendedGet {
  std::string key;  // with its partition's prefix
  DataBlock block;
};

class RocksEngine {
 public:
  ~RocksEngine() { quarantine_.stop(); }

  // Blocking. `options` as of make_options. `error` gets RocksDB's own words.
  Status open(const std::string& path, const rocksdb::Options& options, ErrorText* error);
  // As it stands: changes nothing on the disk, and refuses what would. `not_found` without one.
  Status open_to_read(const std::string& path, const rocksdb::Options& options, ErrorText* error);
  // Flushes and closes. Blocking.
  void close();

  Status open_partition(uint32_t partition, PartitionState* state);
  bool find(uint32_t partition, PartitionEntry* entry);

  // Atomic with its position. With `may_wait` false, `busy` instead of a stall.
  Status write(const WriteBatch& batch, bool may_wait) {
    const std::shared_lock changing(records_);
    set_flag(batch.partition, &PartitionEntry::writing, true);
    const Status status = write_now(batch, may_wait);
    set_flag(batch.partition, &PartitionEntry::writing, false);
    return status;
  }
  // With `from_memory` true, `would_block` instead of a read from disk.
  Status get(uint32_t partition, ByteView key, bool from_memory, ValueSink* sink);
  // This thread's latest get that would block, if it was of this key, has stopped at a data block,
  // and has seen every write to the partition so far.
  std::optional<SuspendedGet> take_suspended_get(uint32_t partition, ByteView key);
  // Reads that block, which may wait. False if it does not hold a value: then repeat the get.
  bool resume_get(const SuspendedGet& get, BlockSearch* search, ValueSink* sink);
  // `no_space` without trying where the disk has no room for it; writes go on then.
  Status flush() { return flush_since(flushes_begun()); }
  // Flushes what was written when flushes_begun() returned `begun`, unless a later flush has.
  Status flush_since(uint64_t begun);
  uint64_t flushes_begun() const { return flushes_begun_; }
  Status drop(uint32_t partition);
  uint64_t durable_index(uint32_t partition);
  void statistics(StorageStatistics* out);
  uint64_t partition_bytes(uint32_t partition);  // an estimate; 0 for one that is not open
  Status verify(ErrorText* error);

  // The label of the import that made the generation in force. Borrowed until the next switch.
  ByteView import_label(uint32_t partition);
  // The unfinished import into the next generation; false when there is none.
  bool find_unfinished(uint32_t partition, ImportRecord* record);
  // Drops what an unfinished import has left, or one before it, and gives its space back. May wait.
  Status clear_unfinished(uint32_t partition);
  // Whether tables of an earlier import may still be there, whose room the one under way needs: it
  // has to begin anew, which deletes both.
  bool lacks_room_of_leftovers(uint32_t partition);
  // Takes in a finished table with data of the next generation, which must be `generation`, and
  // `record` with it, durably. May wait.
  Status ingest(uint32_t partition, uint64_t generation, const ImportRecord& record,
                const RocksTable& table);
  // The next generation comes into force, as `record` says, durably.
  Status switch_generation(uint32_t partition, ImportRecord record);

  rocksdb::DB* db() { return db_.get(); }
  const rocksdb::Options& options() const { return options_; }  // those it was opened with
  // Whether a table is taken in by a link, not by a copy. Tried until the disk has said.
  bool links();
  // One to be ingested. The file is gone at the next start.
  std::unique_ptr<RocksTable> new_table();
  // Whether the disk has room for so many bytes of such a table. What flushes and the consensus log
  // need is not for it to take. The log tells, now and then, that it has none.
  // `total_bytes` is the size of the import so far, including the new data.
  bool has_room_to_import(uint32_t partition, uint64_t bytes, uint64_t total_bytes);
  // The disk space that rewriting one table needs. A small database has small tables.
  uint64_t rewrite_reserve() const;
  uint64_t unfinished_bytes(uint32_t partition);  // an estimate of what its import has ingested
  static rocksdb::WriteOptions write_options(bool may_wait);

  // While a view holds its snapshot, no tables are deleted under it.
  std::shared_ptr<const rocksdb::Snapshot> view_snapshot();
  bool has_views() const { return views_ != 0; }
  // True once after the start, and once after partitions were dropped or replaced, as soon as no
  // view can read what they held.
  bool take_unused_notice();
  // The ranges between the current generations that still take at least `min_bytes` of tables each.
  std::vector<KeyRange> unused_ranges(uint64_t min_bytes, uint64_t* total_bytes);
  // Whether the memtables may hold range tombstones. Ask after taking a snapshot.
  bool buffers_tombstones() const { return tombstones_flushed_ != tombstones_begun_; }
  // Ask after a read: a generation that has been replaced looks empty.
  bool is_current(uint32_t partition, uint64_t generation);
  // The outcome of a read of `keys` for which RocksDB returned `status`.
  Status read_status(const rocksdb::Status& status, const KeyRange& keys);

  // Every write up to this sequence number is in a table.
  uint64_t flushed_sequence() const { return flushed_sequence_; }
  // Changes whenever the list of tables may have changed.
  uint64_t table_list_version() const;
  // The level into which level 0 is merged.
  int base_level() const;

  FlushedKeys& flushed_keys() { return *flushed_keys_; }
  TableLayouts& layouts() { return *layouts_; }
  KeyLookup& lookup() { return lookup_; }
  TombstoneTracker& tombstones() { return tombstones_; }
  Quarantine& quarantine() { return quarantine_; }
  // Current generations and unfinished imports. `visit` must not call the engine.
  void visit_live_generations(const std::function<void(const KeyRange&)>& visit);
  // Replaces all position and import records with their copies in memory.
  rocksdb::Status rewrite_records();

 private:
  // Every write to the memtables goes through here.
  rocksdb::Status apply(rocksdb::WriteBatch* ops, bool may_wait);
  // Deletes the range unless it is known to be empty. Sets `had_keys` if any were visible.
  rocksdb::Status clear_range(const KeyRange& keys, bool* had_keys);
  rocksdb::Status open_database(const std::string& path, const rocksdb::Options& options);
  rocksdb::Status load_records();
  Status write_now(const WriteBatch& batch, bool may_wait);
  void set_flag(uint32_t partition, bool PartitionEntry::*flag, bool value);
  void set_position(uint32_t partition, const Position& position);
  Status flush_now(uint64_t begun_before);
  bool has_room_to_flush() const { return has_room_beside_flush(0); }
  bool has_room_beside_flush(uint64_t bytes, uint64_t soon = 0) const;
  uint64_t trash_bytes() const;
  Status find_imports(uint32_t partition, PartitionEntry* entry);
  uint64_t range_bytes(const std::string& from, const std::string& to, bool in_memory);
  Status remove_leftovers(uint32_t partition, bool exists, PartitionEntry* entry);
  Status take_in(const std::vector<std::string>& tables);
  Status forget_unfinished(uint32_t partition, uint64_t generation);
  void give_back(const std::string& from, const std::string& to);
  rocksdb::Status delete_tables(const std::string& from, const std::string& to, bool* left);
  static rocksdb::Status put_clear(uint32_t partition, uint64_t generation,
                                   rocksdb::WriteBatch* ops);

  rocksdb::Options options_;
  bool read_only_ = false;
  std::string table_folder_;
  rocksdb::EnvOptions table_files_;
  enum class Links { unknown, none, there };
  std::atomic<Links> links_{Links::unknown};  // hard links of the file system
  std::atomic<uint64_t> tables_{0};
  std::atomic<uint64_t> refusal_us_{0};  // when one for want of room was logged last
  // Of those beside the database; outlives the engine with a table that is deleted late.
  const std::shared_ptr<std::atomic<uint64_t>> table_bytes_ =
      std::make_shared<std::atomic<uint64_t>>(0);
  // Counts of batches with range tombstones.
  std::atomic<uint64_t> tombstones_begun_{0}, tombstones_written_{0}, tombstones_flushed_{0};
  std::mutex flush_mutex_;  // held for a whole flush; taken before `mutex_`
  std::atomic<uint64_t> flushes_begun_{0};
  uint64_t last_successful_flush_ = 0;  // its value of `flushes_begun_`; under `flush_mutex_`
  FlushMarker flush_marker_;            // under `flush_mutex_`
  std::atomic<uint64_t> flushed_sequence_{0};
  const std::shared_ptr<FlushedKeys> flushed_keys_ = std::make_shared<FlushedKeys>();
  std::atomic<uint64_t> views_{0};
  static constexpr uint64_t kNoNotice = UINT64_MAX;
  std::atomic<uint64_t> unused_since_{0};  // a sequence number; see take_unused_notice()
  KeyLookup lookup_;
  SlowdownGate slowdown_;
  TombstoneTracker tombstones_;
  const std::shared_ptr<TableLayouts> layouts_ = std::make_shared<TableLayouts>();
  std::unique_ptr<rocksdb::Env> traced_env_;
  Quarantine quarantine_{this};
  std::unique_ptr<rocksdb::DB> db_;
  StripedMutex records_;    // shared while a record and its copy in the maps may differ
  StripedMutex taking_in_;  // alone while tables are taken in, which stops all writes
  StripedMutex mutex_;      // of the maps; a partition's stripe is enough for its existing entry
  std::map<uint32_t, PartitionEntry> partitions_;
  std::map<uint32_t, ImportRecord> unfinished_;  // by partition
  std::map<uint32_t, ImportRecord> imported_;    // of the generations in force that were imported
  std::map<uint32_t, std::map<std::string, std::string>> unopened_;  // their stored records
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_ENGINE_H_
