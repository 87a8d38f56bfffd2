// The open database file: its transactions, a map that grows with it, and frozen states that do not
// keep their pages for ever.
//
// A commit syncs the pages it has written before it writes, and syncs, the one page that leads to
// them: so the file on the disk is whole at each moment, and holds what the last commit that
// returned, or the one under way, has made of it.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_FILE_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_FILE_H_

#include <lmdb.h>

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <vector>

#include "grey/common/striped_mutex.h"
#include "grey/host.h"
#include "lmdb_mapped_read.h"
#include "lmdb_salvage.h"
#include "lmdb_write_txn.h"

namespace grey::lmdb {

// Of the data file in its folder.
inline constexpr char kDataName[] = "/data.mdb";

class LmdbFile;

// A read transaction of the newest state, for some microseconds: while there is one the map cannot
// grow. On one thread.
class ReadNow {
 public:
  explicit ReadNow(LmdbFile* file);
  ~ReadNow();
  ReadNow(const ReadNow&) = delete;
  ReadNow& operator=(const ReadNow&) = delete;

  int code() const { return code_; }  // not 0: there is no transaction
  MDB_txn* txn() const { return txn_; }
  const FileState& state() const { return *state_; }

 private:
  LmdbFile* file_;
  std::shared_lock<StripedMutex> open_;
  MappedRead guard_;
  std::shared_ptr<const FileState> state_;
  MDB_txn* txn_ = nullptr;
  int code_ = 0;
};

// A state that stays, until nobody holds it or it is given up. Any thread.
class Frozen {
 public:
  // Runs `work` on its FileState, one at a time. False when it was given up.
  template <typename Work>
  bool read(Work work);

 private:
  friend class LmdbFile;
  LmdbFile* file_ = nullptr;
  std::mutex mutex_;
  MDB_txn* txn_ = nullptr;
  std::shared_ptr<const FileState> state_;
  uint64_t commit_ = 0;
  std::atomic<uint64_t> read_at_ns_{0};
};

struct FileFigures {
  uint64_t used_bytes = 0;
  uint64_t entries = 0;
  uint64_t leaf_pages = 0;
};

class LmdbFile {
 public:
  // A frozen state that nobody has read for `view_timeout_ns` is given up when something is
  // written. `first_map_bytes` 0: as large as the disk.
  struct Settings {
    uint64_t view_timeout_ns;
    uint64_t first_map_bytes;
    bool read_only;  // nothing on the disk changes; write() refuses
  };

  using Work = std::function<int(WriteTxn&)>;

  ~LmdbFile() { close(); }
  // Opens the folder, or makes it. Blocking. `error` gets a sentence.
  Status open(const std::string& folder, Host* host, const Settings& settings, ErrorText* error);
  // Frozen states are given up.
  void close();

  // Runs `work` in a transaction, which is on the disk when this returns ok; otherwise nothing has
  // changed. `work` returns LMDB's codes and may be run again, after the map has grown. Blocking,
  // one at a time.
  Status write(const Work& work);
  // Replaces a corrupt file with a copy of what is readable; see salvage(). Frozen states end. If
  // anything is missing, the old file stays under another name until discard_originals(). Blocking.
  Status rewrite(const SalvagePlan& plan, std::set<uint32_t>* incomplete);
  bool has_space_to_rewrite() const;
  void discard_originals();

  // The newest state. Null when too many are held.
  std::shared_ptr<Frozen> freeze();

  // Whether so many bytes may be written: the consensus log lives on what is left of the disk.
  bool has_room(uint64_t bytes) const { return bytes <= writable_bytes(); }
  uint64_t writable_bytes() const;
  // Returns the free pages to the file system, where it supports holes. Blocking.
  void release_free_pages();
  // Whether the data has shrunk by a fifth since the last release. Overwrites free pages too, but
  // the next commits use those again.
  bool has_shrunk() const;
  FileFigures figures() const;  // as of the last commit
  uint64_t page_bytes() const { return page_bytes_; }
  const std::string& path() const { return path_; }  // of the data file

 private:
  friend class ReadNow;
  friend class Frozen;

  int open_environment(const std::string& folder, uint64_t map_bytes);
  int open_database();
  void close_environment();
  int make_first();
  int reopen(uint64_t map_bytes);
  int try_write(const Work& work);
  bool is_safe_to_reopen();
  int map_file();
  int load_state();
  std::shared_ptr<const FileState> state() const;
  int keep_original();
  void give_up(bool all);
  void note_figures();
  void cut_tail();
  bool is_full(int code) const;
  uint64_t disk_bytes(bool free) const;

  Host* host_ = nullptr;
  Settings settings_{};
  std::string folder_;
  std::string path_;
  uint64_t map_bytes_ = 0;
  std::atomic<uint64_t> page_bytes_{4096};  // the flush thread reads it during a reopen

  std::mutex writer_;
  StripedMutex map_;  // alone while it is replaced
  MDB_env* env_ = nullptr;
  void* pages_ = nullptr;               // a map of our own, since liblmdb does not expose its map
  std::atomic<bool> faulted_{false};    // see MappedRead
  std::vector<std::string> originals_;  // guarded by writer_
  mutable StripedMutex state_mutex_;
  std::shared_ptr<const FileState> state_;
  struct IdleReaders {
    std::mutex mutex;
    std::vector<MDB_txn*> txns;  // to be used again
  };
  Striped<IdleReaders> idle_;

  std::mutex frozen_mutex_;
  std::vector<std::shared_ptr<Frozen>> frozen_;
  std::atomic<uint64_t> commits_{0};
  // release_free_pages() has nothing to do until commits_ differs from this.
  std::atomic<uint64_t> released_at_commit_{UINT64_MAX};
  std::atomic<bool> supports_holes_{true};
  // The highest used_bytes_ since the last release; at first, the file's size on disk.
  std::atomic<uint64_t> peak_bytes_{UINT64_MAX};

  std::atomic<uint64_t> used_bytes_{0}, free_bytes_{0}, entries_{0}, leaf_pages_{0};
  std::atomic<uint64_t> free_page_bytes_{0};  // unlike free_bytes_, includes holes
};

template <typename Work>
bool Frozen::read(Work work) {
  const std::shared_lock open(file_->map_);
  const std::lock_guard lock(mutex_);
  if (!txn_) return false;
  const MappedRead guard(&file_->faulted_);
  work(*state_);
  read_at_ns_ = file_->host_->clock()->monotonic_ns();
  return true;
}

// What a code of LMDB's means to a caller.
Status to_status(int code);

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_FILE_H_
