// Keeps the database usable while table files are corrupt, and removes them when that is safe.
//
// 1. A table that fails is checked. Every generation that may have keys in its bad blocks is
//    reported as corrupt, and compactions pause. Reads of other blocks and all writes continue.
// 2. When an import arrives, the bad blocks are masked, because RocksDB also reads them to look up
//    neighbouring keys. From then on hides() stands in for RocksDB's own errors.
// 3. Once all those generations are replaced or dropped, a compaction rewrites the tables.
//
// The tables are unchanged until step 3, so a restart finds the same corruption again. Before
// step 2, a table that passes a later verification is released.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_QUARANTINE_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_QUARANTINE_H_

#include <rocksdb/db.h>

#include <condition_variable>
#include <optional>
#include <set>
#include <thread>

#include "grey/status.h"
#include "rocks_table_check.h"
#include "rocks_verify_runs.h"

namespace grey::rocks {

class RocksEngine;

// Any thread.
class Quarantine {
 public:
  explicit Quarantine(RocksEngine* engine) : engine_(engine) {}
  ~Quarantine() { stop(); }
  Quarantine(const Quarantine&) = delete;
  Quarantine& operator=(const Quarantine&) = delete;

  // Returns the options to open the database with. The database must not outlive this object.
  rocksdb::Options attach(rocksdb::Options options);
  void start();
  void stop();

  // Schedules a check if `status` is a failed read of a table, and returns whether it is.
  bool report(const rocksdb::Status& status);
  // See StorageIntegrity. verify() blocks.
  Status verify(uint32_t partition);
  bool is_corrupt(uint32_t partition);
  // See StorageVerifyRuns. Blocking.
  Status verify_step(uint32_t partition, uint64_t run, uint64_t* bytes_read);
  // Makes current and later calls of verify() return `cancelled`.
  void cancel_verification() { cancelled_ = true; }
  // The same for the partition's unfinished import.
  Status verify_import(uint32_t partition);
  bool is_import_corrupt(uint32_t partition);

  // Call before an import changes the database. Blocking.
  void prepare_import();
  // Call after the generations in `keys` have been deleted.
  void forget(const KeyRange& keys);

  bool is_masking() const { return masking_; }
  bool has_ever_masked() const { return ever_masked_; }
  // Whether a read of `keys` in a live generation may have missed data. Ask after the read.
  bool hides(const KeyRange& keys) const { return masking_ && has_lost(keys); }
  // A manual compaction must hold this lock. It is not acquired while a table is quarantined.
  std::unique_lock<std::mutex> permit_compaction();
  // The same for rewriting `table` within its level, which is refused only if that would include a
  // quarantined table. The holder must not call DB::Get for keys in `unreadable`.
  std::unique_lock<std::mutex> permit_rewrite(const rocksdb::LiveFileMetaData& table,
                                              std::vector<KeyRange>* unreadable);

 private:
  using Table = rocksdb::LiveFileMetaData;
  struct Faults {
    BlockSet blocks;
    std::vector<KeyRange> unreadable;  // keys whose lookup may reach those blocks
    bool masked = false;
  };
  struct Loss {
    std::string table;
    KeyRange keys;  // within one live generation
  };

  void run();
  Status list_tables_of(uint32_t partition, std::vector<Table>* tables);
  Status verify_table(const Table& table);
  bool has_lost(const KeyRange& keys) const;
  bool holds_live_data() const;
  std::optional<Table> find_table(const std::string& name) const;
  // These need work_mutex_.
  void check_suspects();
  void admit(const Table& table, const TableCheck& check);
  bool handle_failed_check(const Table& table, const TableCheck& check);
  void release(const std::string& name);
  bool can_rewrite(const Table& table) const;
  bool mask_tables();
  void remove_tables();
  bool rewrite(const Table& table);
  bool set_paused(bool paused);

  RocksEngine* engine_;
  std::shared_ptr<BlockMask> mask_;
  std::unique_ptr<rocksdb::Env> env_;
  std::atomic<bool> masking_{false};
  std::atomic<bool> ever_masked_{false};
  std::atomic<bool> active_{false};  // some table is suspected or quarantined
  std::atomic<bool> running_{false};
  std::atomic<bool> cancelled_{false};
  VerifyRuns runs_;

  std::mutex work_mutex_;  // held during disk I/O; taken before mutex_
  std::map<std::string, Faults> tables_;
  bool paused_ = false;
  bool records_lost_ = false;  // a bad block may hold position or import records

  mutable std::mutex mutex_;
  std::condition_variable wake_;
  std::set<std::string> suspects_;
  std::vector<Loss> lost_;
  std::thread thread_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_QUARANTINE_H_
