#include "lmdb_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <utility>

#include "grey/glue/plugin.h"
#include "lmdb_holes.h"
#include "lmdb_memory_lock.h"
#include "lmdb_tree.h"

namespace grey::lmdb {
namespace {

constexpr uint64_t kLeastMapBytes = 1ull << 30;
constexpr uint64_t kMostMapBytes = 1ull << 44;
constexpr char kStagingName[] = "/new";
constexpr unsigned kReaders = 4096;
constexpr uint64_t kLeftFree = 32 << 20;  // of the disk

// The folder itself counts, too: a new name in it is lost otherwise.
int sync_folder(const std::string& folder) {
  const int file = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (file < 0) return errno;
  const int code = ::fsync(file) == 0 ? 0 : errno;
  ::close(file);
  return code;
}

// statvfs does not show user and group quotas: only a write does.
bool refuses_new_data(const std::string& directory, uint64_t bytes) {
  const std::string path = directory + "/probe";
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  int code = errno;
  if (file >= 0) {
    ::unlink(path.c_str());
    code = ::posix_fallocate(file, 0, static_cast<off_t>(bytes));
    ::close(file);
  }
  return code == ENOSPC || code == EDQUOT;
}

// liblmdb skips the commit of a transaction that has written nothing.
int touch_format(WriteTxn& txn) {
  ByteView bytes{nullptr, 0};
  FormatRecord format;
  const int code = txn.get(record_key(RecordTag::format, 0), &bytes);
  return code == 0 && decode(bytes, &format) ? put_format(txn, format) : MDB_CORRUPTED;
}

}  // namespace

Status to_status(int code) {
  switch (code) {
    case 0:
      return ok_status();
    case MDB_NOTFOUND:
      return make_status(StatusCode::not_found);
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
      return make_status(StatusCode::no_space, "the data disk is full", code);
    case MDB_READERS_FULL:
    case ENOMEM:
    case EAGAIN:
    case EMFILE:
    case ENFILE:
      return make_status(StatusCode::busy, "too many LMDB readers or open files");
    case MDB_VERSION_MISMATCH:
      return make_status(StatusCode::incompatible, "incompatible LMDB file version");
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
    case MDB_BAD_TXN:
    case MDB_MAP_RESIZED:  // no other process writes, so the meta page is wrong
    case kLostKeys:
      return make_status(StatusCode::corruption, "the LMDB file is corrupt");
    default:
      return code > 0 ? make_status(StatusCode::io_error, "cannot access the LMDB file", code)
                      : make_status(StatusCode::failed, mdb_strerror(code));
  }
}

// The state is at most one commit older than the transaction, which still protects its pages.
ReadNow::ReadNow(LmdbFile* file) : file_(file), open_(file->map_), guard_(&file->faulted_) {
  {
    auto& idle = file_->idle_.of_this_thread();
    const std::lock_guard lock(idle.mutex);
    if (!idle.txns.empty()) {
      txn_ = idle.txns.back();
      idle.txns.pop_back();
    }
  }
  if (txn_) {
    code_ = mdb_txn_renew(txn_);
  } else {
    code_ = file_->env_ ? mdb_txn_begin(file_->env_, nullptr, MDB_RDONLY, &txn_) : EAGAIN;
  }
  state_ = file_->state();
  if (code_ == 0) return;
  if (txn_) mdb_txn_abort(txn_);
  txn_ = nullptr;
}

ReadNow::~ReadNow() {
  if (!txn_) return;
  // liblmdb frees the reader's slot with a plain store, which on arm64 may overtake page reads.
  std::atomic_thread_fence(std::memory_order_release);
  mdb_txn_reset(txn_);
  auto& idle = file_->idle_.of_this_thread();
  const std::lock_guard lock(idle.mutex);
  idle.txns.push_back(txn_);
}

// A crash in the first moments must leave nothing or a database: it is made beside its place.
int LmdbFile::make_first() {
  const std::string beside = folder_ + kStagingName;
  std::error_code failure;
  std::filesystem::remove_all(beside, failure);
  if (!failure) std::filesystem::create_directories(beside, failure);
  if (failure) return failure.value();
  int code = open_environment(beside, kLeastMapBytes);
  if (code == 0) code = try_write([](WriteTxn& txn) { return put_format(txn, {}); });
  close_environment();
  if (code != 0) return code;
  std::filesystem::rename(beside + kDataName, path_, failure);
  if (failure) return failure.value();
  std::filesystem::remove_all(beside, failure);
  code = sync_folder(folder_);
  return code != 0 ? code : sync_folder(std::filesystem::path(folder_).parent_path());
}

Status LmdbFile::open(const std::string& folder, Host* host, const Settings& settings,
                      ErrorText* error) {
  host_ = host;
  settings_ = settings;
  folder_ = folder;
  path_ = folder + kDataName;
  std::error_code missing;
  int code = std::filesystem::exists(path_, missing) ? 0 : make_first();
  if (code == 0) {
    if (!settings.read_only) std::filesystem::remove_all(folder + kStagingName, missing);
    const uint64_t disk = std::clamp(disk_bytes(false), kLeastMapBytes, kMostMapBytes);
    code =
        open_environment(folder_, settings.first_map_bytes != 0 ? settings.first_map_bytes : disk);
  }
  bool known_version = false;
  if (code == 0) {
    const ReadNow now(this);
    ByteView found{nullptr, 0};
    code = now.code();
    if (code == 0) {
      PageCursor cursor(now.state(), kRecordSpace);
      code = cursor.get(record_key(RecordTag::format, 0), &found);
      FormatRecord format;
      known_version = code == 0 && decode(found, &format);
    }
    if (code == MDB_NOTFOUND) code = MDB_CORRUPTED;
  }
  Status status = to_status(code);
  if (code == 0 && !known_version) status = to_status(MDB_VERSION_MISMATCH);
  if (status.ok()) {
    note_figures();
  } else {
    set_error(error, "cannot open " + path_ + ": " +
                         (code != 0 ? mdb_strerror(code) : "a newer version of greyd wrote it"));
  }
  return status;
}

int LmdbFile::open_environment(const std::string& folder, uint64_t map_bytes) {
  faulted_ = false;
  const MappedRead guard(&faulted_);
  std::optional<MemoryLockFile> lock_file;
  if (!settings_.read_only) lock_file.emplace(folder);
  // A process may be allowed less address space than its disk has room.
  for (uint64_t bytes = map_bytes;; bytes /= 2) {
    int code = mdb_env_create(&env_);
    if (code != 0) return code;
    code = mdb_env_set_maxreaders(env_, kReaders);
    if (code == 0) code = mdb_env_set_mapsize(env_, bytes);
    // Read-ahead is for files that are read from the beginning to the end: here it would fill the
    // page cache with what nobody asked for.
    const unsigned flags =
        MDB_NOTLS | MDB_NORDAHEAD | (settings_.read_only ? MDB_RDONLY | MDB_NOLOCK : 0);
    if (code == 0) code = mdb_env_open(env_, folder.c_str(), flags, 0640);
    if (code == 0) code = open_database();
    if (code == 0) code = map_file();
    if (code == 0) code = load_state();
    if (code == 0) return 0;
    close_environment();
    if (code != ENOMEM || bytes <= kLeastMapBytes) return code;
  }
}

int LmdbFile::open_database() {
  MDB_txn* txn = nullptr;
  int code = mdb_txn_begin(env_, nullptr, MDB_RDONLY, &txn);
  if (code != 0) return code;
  MDB_dbi main = 0;
  code = mdb_dbi_open(txn, nullptr, 0, &main);
  mdb_txn_abort(txn);
  MDB_envinfo info{};
  MDB_stat stat{};
  mdb_env_info(env_, &info);
  mdb_env_stat(env_, &stat);
  map_bytes_ = info.me_mapsize;
  page_bytes_ = stat.ms_psize;
  return code == 0 && main != kMainDatabase ? MDB_INVALID : code;
}

// Over an existing map, this restores the pages that MappedRead has replaced.
int LmdbFile::map_file() {
  int file = -1;
  mdb_env_get_fd(env_, &file);
  void* mapped =
      ::mmap(pages_, map_bytes_, PROT_READ, MAP_SHARED | (pages_ ? MAP_FIXED : 0), file, 0);
  if (mapped == MAP_FAILED) return errno;
  pages_ = mapped;
  ::madvise(pages_, map_bytes_, MADV_RANDOM);
  return 0;
}

int LmdbFile::load_state() {
  auto loaded = FileState::load({static_cast<const uint8_t*>(pages_), map_bytes_});
  if (!loaded) return MDB_CORRUPTED;
  const std::lock_guard lock(state_mutex_);
  state_ = std::move(loaded);
  return 0;
}

std::shared_ptr<const FileState> LmdbFile::state() const {
  const std::shared_lock lock(state_mutex_);
  return state_;
}

void LmdbFile::close_environment() {
  if (!env_) return;
  if (pages_) ::munmap(std::exchange(pages_, nullptr), map_bytes_);
  for (size_t i = 0; i < kStripes; ++i) {
    for (MDB_txn* txn : std::exchange(idle_.of_key(i).txns, {})) mdb_txn_abort(txn);
  }
  mdb_env_close(env_);
  env_ = nullptr;
}

void LmdbFile::close() {
  const std::lock_guard writer(writer_);
  const std::unique_lock alone(map_);
  give_up(true);
  close_environment();
}

// LMDB wants no transaction to be there while its map is replaced. So those who read a page are
// waited for, and frozen states end.
int LmdbFile::reopen(uint64_t map_bytes) {
  const std::unique_lock alone(map_);
  give_up(true);
  close_environment();
  log_line(host_, LogLevel::info, path_, " was remapped to ", map_bytes >> 20, " MiB");
  return open_environment(folder_, map_bytes);
}

int LmdbFile::try_write(const Work& work) {
  const std::shared_lock open(map_);
  if (!env_) return EAGAIN;
  const MappedRead guard(&faulted_);
  MDB_txn* txn = nullptr;
  int code = mdb_txn_begin(env_, nullptr, 0, &txn);
  if (code != 0) return code;
  const std::shared_ptr<const FileState> committed = state();
  const std::shared_ptr<const FileState> found = FileState::load(committed->map);
  code = MDB_CORRUPTED;
  if (found && found->checksum == committed->checksum) {
    WriteTxn checked(txn, *committed);
    code = work(checked);
  }
  if (code == 0 && faulted_) code = MDB_CORRUPTED;
  if (code != 0) {
    mdb_txn_abort(txn);
    return code;
  }
  code = mdb_txn_commit(txn);
  return code != 0 ? code : load_state();
}

// If the meta pages or the free list are corrupt, only the state in memory leads to the data.
bool LmdbFile::is_safe_to_reopen() {
  const MappedRead guard(&faulted_);
  if (!env_ || map_file() != 0) return false;
  const std::shared_ptr<const FileState> found = FileState::load(state()->map);
  return found && found->checksum == state()->checksum;
}

Status LmdbFile::write(const Work& work) {
  if (settings_.read_only) return to_status(EROFS);
  const std::lock_guard writer(writer_);
  for (int tries = 0;; ++tries) {
    give_up(false);
    int code = try_write(work);
    // The read error may have been transient, or on a page that this write does not need.
    if (code != 0 && faulted_ && is_safe_to_reopen()) {
      code = reopen(map_bytes_);
      if (code == 0) code = try_write(work);
    }
    if (code == 0) {
      ++commits_;
      note_figures();
      return ok_status();
    }
    // After a failed write of the page that leads to all others LMDB does nothing more; and the
    // file may not have been there to be opened again.
    const bool panic = (code == MDB_PANIC || !env_) && tries == 0;
    if (panic || (code == MDB_MAP_FULL && map_bytes_ < kMostMapBytes)) {
      code = reopen(panic ? map_bytes_ : 2 * map_bytes_);
      if (code == 0) continue;
    }
    if (!is_full(code)) return to_status(code);
    cut_tail();
    // The pages that frozen states hold on to may be what is missing.
    const std::lock_guard lock(frozen_mutex_);
    if (tries != 0 || frozen_.empty()) return to_status(ENOSPC);
    for (const auto& frozen : frozen_) frozen->read_at_ns_ = 0;
  }
}

bool LmdbFile::has_space_to_rewrite() const {
  return disk_bytes(true) >= used_bytes_ + kLeftFree;
}

Status LmdbFile::rewrite(const SalvagePlan& plan, std::set<uint32_t>* incomplete) {
  const std::lock_guard writer(writer_);
  if (!env_) return to_status(MDB_CORRUPTED);
  log_line(host_, LogLevel::error, path_, " is corrupt; copying the readable data to a new file");
  const std::string staging = folder_ + kStagingName;
  std::error_code failure;
  std::filesystem::remove_all(staging, failure);
  if (!failure) std::filesystem::create_directory(staging, failure);
  const MappedRead guard(&faulted_);
  int code = failure ? failure.value() : map_file();
  if (code == 0) code = salvage(*state(), plan, staging, incomplete);
  if (code == 0 && !incomplete->empty()) code = keep_original();
  if (code == 0 && ::rename((staging + kDataName).c_str(), path_.c_str()) != 0) code = errno;
  std::filesystem::remove_all(staging, failure);
  if (code != 0) return to_status(code);
  const int synced = sync_folder(folder_);
  code = reopen(map_bytes_);
  note_figures();
  return to_status(code != 0 ? code : synced);
}

int LmdbFile::keep_original() {
  for (int number = 1;; ++number) {
    const std::string kept = path_ + ".corrupt-" + std::to_string(number);
    if (::link(path_.c_str(), kept.c_str()) == 0) {
      originals_.push_back(kept);
      log_line(host_, LogLevel::warning, "keeping ", kept,
               " until the affected replicas are rebuilt");
      return 0;
    }
    if (errno != EEXIST) return errno;
  }
}

void LmdbFile::discard_originals() {
  const std::lock_guard writer(writer_);
  for (const std::string& path : std::exchange(originals_, {})) ::unlink(path.c_str());
}

// What a write that failed has appended. Nothing leads there, and others need the room.
void LmdbFile::cut_tail() {
  const std::shared_lock open(map_);
  MDB_envinfo info{};
  if (!env_ || mdb_env_info(env_, &info) != 0) return;
  const uint64_t bytes = (info.me_last_pgno + 1) * page_bytes_;
  if (::truncate(path_.c_str(), static_cast<off_t>(bytes)) != 0) {
    log_line(host_, LogLevel::warning, path_, " could not be truncated");
  }
}

// Of the free pages in the file some are held by views, and the last two commits.
uint64_t LmdbFile::writable_bytes() const {
  const uint64_t outside = disk_bytes(true);
  return free_bytes_ / 2 + outside - std::min(outside / 2, kLeftFree);
}

void LmdbFile::release_free_pages() {
  constexpr uint64_t kWorthReleasing = 1 << 20;
  if (!supports_holes_ || released_at_commit_ == commits_) return;
  if (free_page_bytes_ < kWorthReleasing) return;
  // The previous meta page still refers to the pages that the last commit freed.
  const Status written = write(touch_format);
  if (written.code == StatusCode::corruption) return;  // the free list may name pages in use
  const bool advanced = written.ok();
  const std::lock_guard writer(writer_);
  give_up(false);
  bool pinned = false;
  int code = 0;
  {
    const ReadNow now(this);
    code = now.code() != 0 ? now.code() : punch_free_pages(now.txn(), &pinned);
  }
  note_figures();
  if (advanced && code == 0 && !pinned) {
    released_at_commit_ = commits_.load();
    peak_bytes_ = used_bytes_.load();
  }
  if (code != EOPNOTSUPP) return;
  supports_holes_ = false;
  log_line(host_, LogLevel::warning, "the file system cannot punch holes in ", path_,
           ", so deleting keys frees no disk space; enlarge the disk");
}

bool LmdbFile::has_shrunk() const {
  const uint64_t used = used_bytes_;
  const uint64_t peak = std::min(peak_bytes_.load(), used + free_bytes_);
  return supports_holes_ && peak >= used + std::max<uint64_t>(used / 4, 4 << 20);
}

// A write that was cut short is told as an error of the disk.
bool LmdbFile::is_full(int code) const {
  constexpr uint64_t kNearlyNothing = 1 << 20;
  if (code == ENOSPC || code == EDQUOT || code == EFBIG) return true;
  return code == EIO &&
         (disk_bytes(true) < kNearlyNothing || refuses_new_data(folder_, kNearlyNothing));
}

uint64_t LmdbFile::disk_bytes(bool free) const {
  struct statvfs disk {};
  const std::string folder = std::filesystem::path(path_).parent_path();
  if (::statvfs(folder.c_str(), &disk) != 0) return 0;
  return disk.f_frsize * (free ? disk.f_bavail : disk.f_blocks);
}

std::shared_ptr<Frozen> LmdbFile::freeze() {
  const std::shared_lock open(map_);
  const std::lock_guard lock(frozen_mutex_);
  // Between two commits it is always the same state.
  if (!frozen_.empty() && frozen_.back()->commit_ == commits_) return frozen_.back();
  auto frozen = std::make_shared<Frozen>();
  frozen->file_ = this;
  frozen->commit_ = commits_;
  frozen->read_at_ns_ = host_->clock()->monotonic_ns();
  const MappedRead guard(&faulted_);
  if (!env_ || mdb_txn_begin(env_, nullptr, MDB_RDONLY, &frozen->txn_) != 0) return nullptr;
  frozen->state_ = state();
  frozen_.push_back(frozen);
  return frozen;
}

// Those that nobody holds, those that nobody reads, or all.
void LmdbFile::give_up(bool all) {
  const std::lock_guard lock(frozen_mutex_);
  // All is given up at the end, when there may be no host any more.
  const uint64_t now_ns = all ? 0 : host_->clock()->monotonic_ns();
  std::erase_if(frozen_, [&](const std::shared_ptr<Frozen>& frozen) {
    const uint64_t read_at_ns = frozen->read_at_ns_;
    const uint64_t idle_ns = now_ns - std::min(now_ns, read_at_ns);  // a read may have just ended
    const bool stalled = read_at_ns == 0 || idle_ns > settings_.view_timeout_ns;
    if (!all && !stalled && frozen.use_count() > 1) return false;
    const std::lock_guard reading(frozen->mutex_);
    if (frozen->txn_) mdb_txn_abort(frozen->txn_);
    frozen->txn_ = nullptr;
    return true;
  });
}

void LmdbFile::note_figures() {
  const ReadNow now(this);
  if (now.code() != 0) return;
  const FileState& state = now.state();
  entries_ = state.meta.data.entries;
  leaf_pages_ = state.meta.data.leaf_pages;
  const uint64_t free_pages = state.free_pages;
  const uint64_t used = (state.meta.last_page + 1 - free_pages) * page_bytes_;
  used_bytes_ = used;
  free_page_bytes_ = free_pages * page_bytes_;
  // A free page that has become a hole needs disk space again.
  const uint64_t allocated = allocated_bytes(env_);
  free_bytes_ = std::min(free_pages * page_bytes_, allocated - std::min(allocated, used));
  peak_bytes_ = std::clamp(peak_bytes_.load(), used, used + free_bytes_);
}

FileFigures LmdbFile::figures() const {
  return {used_bytes_, entries_, leaf_pages_};
}

}  // namespace grey::lmdb
