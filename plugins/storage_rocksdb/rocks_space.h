// Decides, on a thread of its own, which tables to rewrite within their level: to free the space of
// deleted data, also on a nearly full disk, and to keep small flushes from causing large merges.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_SPACE_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_SPACE_H_

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "grey/glue/plugin.h"
#include "grey/storage_space.h"
#include "rocks_engine.h"
#include "rocks_garbage_survey.h"
#include "rocks_table_rewriter.h"

namespace grey::rocks {

class RocksSpace final : public InterfaceOf<StorageSpace> {
 public:
  RocksSpace(Object* owner, RocksEngine* engine)
      : InterfaceOf(owner), engine_(engine), survey_(engine) {}
  ~RocksSpace() { stop(); }

  // After the engine was opened for writing, with TableRewriter::configure.
  void start();
  // Before the engine is closed. Cancels the rewrite in progress. Blocking.
  void stop();

  uint64_t reserved_bytes() noexcept override;
  void reclaim() noexcept override;

 private:
  using SteadyClock = std::chrono::steady_clock;

  void run();
  bool space_is_low() const { return SteadyClock::now() < low_until_.load(); }
  void collect_garbage(const TableRewriter& rewriter);
  bool collect_table(const rocksdb::LiveFileMetaData& table);
  void collect_wasteful_tables();
  void merge_recent_tables(const TableRewriter& rewriter);
  void merge_small_tables(const TableRewriter& rewriter);

  RocksEngine* engine_;
  std::mutex mutex_;  // held to change running_, and by callers while they use the database
  std::condition_variable stopped_;
  std::atomic<bool> running_{false};
  std::atomic<SteadyClock::time_point> low_until_{};
  std::thread thread_;

  // Used by the thread only.
  uint64_t collected_sequence_ = 0;  // writes up to here have left nothing to collect
  SteadyClock::time_point next_pass_;
  uint64_t merged_version_ = 0;  // of the table list, when level 0 was last examined
  GarbageSurvey survey_;
  SteadyClock::time_point next_rewrite_;  // of a wasteful table
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_SPACE_H_
