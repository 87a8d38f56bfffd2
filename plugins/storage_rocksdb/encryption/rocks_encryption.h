// Reports which keys the files are under, and rewrites stale files (plaintext, or under an old key)
// on a thread of its own.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_ROCKS_ENCRYPTION_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_ROCKS_ENCRYPTION_H_

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

#include "encryption/database_files.h"
#include "grey/key_lifecycle.h"
#include "rocks_engine.h"

namespace grey::rocks {

class RocksEncryption final : public InterfaceOf<StorageEncryption> {
 public:
  RocksEncryption(Object* owner, RocksEngine* engine) : InterfaceOf(owner), engine_(engine) {}
  ~RocksEncryption() { stop(); }

  // After the engine was opened. Does nothing without encryption.
  void start(DatabaseFiles* files, bool read_only);
  // After the last write, and before the engine is closed. To cancel a rewrite, it flushes and then
  // ends all of RocksDB's background work. Blocking.
  void stop();

  Status encryption_usage(EncryptionUsage* out) noexcept override;
  // The rewrite retries after an obstacle, until no stale file is left.
  Status start_rewrite() noexcept override;
  DataKeyUser* key_user() { return &key_user_; }

 private:
  using SteadyClock = std::chrono::steady_clock;

  class KeyUser final : public InterfaceOf<DataKeyUser> {
   public:
    explicit KeyUser(RocksEncryption* owner) : InterfaceOf(owner), encryption_(owner) {}
    Status visit_key_uses(DataKeyVisitor* visitor) noexcept override;

   private:
    RocksEncryption* encryption_;
  };

  void run();
  bool rewrite_stale_files();
  // These return the obstacle, if there is one.
  std::string rewrite_table(const rocksdb::LiveFileMetaData& table);
  std::string rewrite_manifest(const std::string& path, uint64_t bytes);
  std::string outcome_of(const rocksdb::Status& status, const std::string& path);
  bool has_space_for(uint64_t bytes) const;
  void set_obstacle(std::string obstacle);
  bool pause(SteadyClock::duration duration);  // false once stopped

  RocksEngine* engine_;
  KeyUser key_user_{this};
  DatabaseFiles* files_ = nullptr;
  SteadyClock::time_point last_progress_;  // used by the thread only

  std::mutex mutex_;
  std::condition_variable wake_;
  bool running_ = false;
  bool rewriting_ = false;
  bool requested_ = false;  // since the current pass began
  std::string obstacle_;
  std::thread thread_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_ROCKS_ENCRYPTION_H_
