#include "encryption/rocks_encryption.h"

#include <rocksdb/convenience.h>
#include <rocksdb/sst_file_manager.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "grey/common/thread_priority.h"
#include "grey/glue/sized.h"
#include "rocks_descriptors.h"
#include "rocks_options.h"
#include "rocks_page_cache.h"
#include "rocks_table_rewriter.h"

namespace grey::rocks {
namespace {

constexpr std::chrono::milliseconds kShortestRewritePause{50};
constexpr std::chrono::seconds kLongestRewritePause{5};
constexpr std::chrono::milliseconds kManifestPiecePause{8};  // at most 32 MiB/s
constexpr std::chrono::seconds kRewritePatience{60};

// If a read was the last user of a replaced table, RocksDB deletes it only after its next flush or
// compaction, which an idle node never runs. A template, because RocksDB 9 removed the parameter.
template <typename Database>
void delete_obsolete_files(Database* db) {
  if (!db->DisableFileDeletions().ok()) return;
  if constexpr (requires { db->EnableFileDeletions(false); }) {
    db->EnableFileDeletions(false).PermitUncheckedError();
  } else {
    db->EnableFileDeletions().PermitUncheckedError();
  }
}

bool is_still_in_its_level(rocksdb::DB* db, const rocksdb::LiveFileMetaData& table) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  db->GetLiveFilesMetaData(&tables);
  return std::ranges::any_of(tables, [&](const rocksdb::LiveFileMetaData& live) {
    return live.name == table.name && live.level == table.level;
  });
}

std::set<std::string> live_table_paths(rocksdb::DB* db) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  db->GetLiveFilesMetaData(&tables);
  std::set<std::string> paths;
  for (const rocksdb::LiveFileMetaData& table : tables) paths.insert(db->GetName() + table.name);
  return paths;
}

rocksdb::IOStatus sync_listed_directory(const std::string& path) {
  std::unique_ptr<rocksdb::FSDirectory> directory;
  const rocksdb::IOStatus status = disk_file_system()->NewDirectory(path, {}, &directory, nullptr);
  return status.ok() ? directory->Fsync({}, nullptr) : status;
}

Status encryption_is_inactive() {
  return make_status(StatusCode::failed_precondition, "the engine is not running with encryption");
}

}  // namespace

void RocksEncryption::start(DatabaseFiles* files, bool read_only) {
  if (!files->keys()) return;
  files_ = files;
  if (read_only) return;
  running_ = true;
  thread_ = std::thread([this] { run(); });
}

void RocksEncryption::stop() {
  std::unique_lock lock(mutex_);
  if (!std::exchange(running_, false)) return;
  const bool cancels = rewriting_;
  lock.unlock();
  wake_.notify_all();
  if (cancels) {
    // DisableManualCompaction does not interrupt CompactFiles. No flush can follow this one.
    (void)engine_->flush();
    rocksdb::CancelAllBackgroundWork(engine_->db(), false);
  }
  thread_.join();
}

Status RocksEncryption::encryption_usage(EncryptionUsage* out) noexcept {
  if (!files_) return encryption_is_inactive();
  EncryptionUsage usage{};
  {
    // Before the listing, so that a finished rewrite is never reported with earlier sizes.
    const std::lock_guard lock(mutex_);
    usage.rewriting = rewriting_ ? 1 : 0;
    obstacle_.copy(usage.obstacle, sizeof(usage.obstacle) - 1);
  }
  StoredFiles files;
  if (const auto listed = files_->inventory().list(&files); !listed.ok()) return to_status(listed);
  const uint64_t active_key = files_->keys()->active_key();
  for (const auto& [path, file] : files) {
    if (file.header.kind != FileHeader::Kind::encrypted) {
      usage.plaintext_bytes += file.bytes;
    } else if (file.header.key_id != active_key) {
      usage.old_key_bytes += file.bytes;
    } else {
      usage.active_key_bytes += file.bytes;
    }
  }
  fill_struct(out, usage);
  return ok_status();
}

// An open file holds its own derived key, so a table that is already deleted needs no data key.
Status RocksEncryption::KeyUser::visit_key_uses(DataKeyVisitor* visitor) noexcept {
  DatabaseFiles* const database = encryption_->files_;
  if (!database) return encryption_is_inactive();
  rocksdb::DB* const db = encryption_->engine_->db();
  visitor->includes_purposes("grey rocksdb ");
  // First, because such a file has a header by the time it leaves this list.
  for (const uint64_t key : database->encrypted()->keys_of_new_files()) {
    visitor->uses_key("a new RocksDB file", key);
  }
  std::set<std::string> unseen = live_table_paths(db);
  // A listing can miss a file that is being renamed, which happens to each file only once.
  for (int pass = 0; pass < 2; ++pass) {
    StoredFiles files;
    const rocksdb::IOStatus listed = database->inventory().list(&files);
    if (!listed.ok()) return to_status(listed);
    for (const auto& [path, file] : files) {
      unseen.erase(path);
      // What looks like plaintext may have lost its header, or be an archive of encrypted files.
      if (file.header.kind == FileHeader::Kind::encrypted) {
        visitor->uses_key(path.c_str(), file.header.key_id);
      } else {
        visitor->uses_keys_since(path.c_str(), 0);
      }
    }
  }
  for (const std::string& path : unseen.empty() ? unseen : live_table_paths(db)) {
    if (unseen.contains(path)) visitor->keep_all_keys((path + " is missing").c_str());
  }
  const rocksdb::IOStatus synced = sync_listed_directory(db->GetName() + kTableFolder);
  return to_status(synced.ok() ? sync_listed_directory(db->GetName()) : synced);
}

Status RocksEncryption::start_rewrite() noexcept {
  const std::lock_guard lock(mutex_);
  if (!running_) return encryption_is_inactive();
  rewriting_ = requested_ = true;
  wake_.notify_all();
  return ok_status();
}

void RocksEncryption::run() {
  lower_thread_priority();
  std::unique_lock lock(mutex_);
  while (running_) {
    wake_.wait(lock, [this] { return rewriting_ || !running_; });
    last_progress_ = SteadyClock::now();
    while (running_ && rewriting_) {
      requested_ = false;
      lock.unlock();
      const bool finished = rewrite_stale_files();
      if (!finished) {
        pause(std::clamp<SteadyClock::duration>((SteadyClock::now() - last_progress_) / 2,
                                                kShortestRewritePause, kLongestRewritePause));
      }
      lock.lock();
      if (finished) obstacle_.clear();
      rewriting_ = !finished || requested_;
    }
  }
}

// One pass. True if there was nothing to do.
bool RocksEncryption::rewrite_stale_files() {
  StoredFiles stale;
  if (const auto listed = files_->inventory().list(&stale); !listed.ok()) {
    set_obstacle(listed.ToString());
    return false;
  }
  const uint64_t active_key = files_->keys()->active_key();
  std::erase_if(stale, [&](const auto& file) { return file.second.header.key_id == active_key; });
  if (stale.empty()) return true;
  std::string obstacle;
  const auto keep_first = [&](std::string found) {
    if (obstacle.empty()) obstacle = std::move(found);
  };
  std::vector<rocksdb::LiveFileMetaData> tables;
  engine_->db()->GetLiveFilesMetaData(&tables);
  for (const rocksdb::LiveFileMetaData& table : tables) {
    if (stale.erase(engine_->db()->GetName() + table.name) == 0) continue;
    const auto began = SteadyClock::now();
    keep_first(rewrite_table(table));
    // Leaves half of the time to RocksDB's own compactions, which share the rate limit.
    if (!pause(SteadyClock::now() - began)) return false;
  }
  for (const auto& [path, file] : stale) {
    if (is_manifest(path)) keep_first(rewrite_manifest(path, file.bytes));
  }
  delete_obsolete_files(engine_->db());
  if (!stale.empty() && SteadyClock::now() - last_progress_ > kRewritePatience) {
    keep_first(stale.begin()->first +
               " cannot be rewritten yet; wait for backups and snapshot transfers to finish, or "
               "remove the file if RocksDB did not create it");
  }
  set_obstacle(std::move(obstacle));
  return false;
}

// Unlike CompactRange, CompactFiles never just moves a table, and includes the last level.
std::string RocksEncryption::rewrite_table(const rocksdb::LiveFileMetaData& table) {
  const std::string path = table.db_path + table.name;
  Quarantine& quarantine = engine_->quarantine();
  std::vector<KeyRange> unreadable;
  const auto permit = table.level == 0 ? quarantine.permit_compaction()
                                       : quarantine.permit_rewrite(table, &unreadable);
  if (!permit) return outcome_of(rocksdb::Status::Corruption(), path);
  // RocksDB checks the space for any tables that it adds to the input; see limit_compactions().
  if (!has_space_for(table.size)) return outcome_of(rocksdb::Status::NoSpace(), path);
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // as configured for the level
  options.output_file_size_limit = engine_->options().target_file_size_base;
  auto level = static_cast<uint64_t>(table.level);
  if (level != 0) {
    options.output_file_size_limit *= 2;  // does not split a small remainder off a full table
  } else if (!engine_->db()->GetIntProperty(rocksdb::DB::Properties::kBaseLevel, &level)) {
    return {};  // a rewrite within level 0 could break its order by sequence number
  }
  const rocksdb::Status status =
      engine_->db()->CompactFiles(options, {table.name}, static_cast<int>(level));
  quarantine.report(status);
  if (status.IsInvalidArgument() && !is_still_in_its_level(engine_->db(), table)) {
    return outcome_of(rocksdb::Status::Aborted(), path);
  }
  return outcome_of(status, path);
}

std::string RocksEncryption::rewrite_manifest(const std::string& path, uint64_t bytes) {
  if (!has_space_for(bytes)) return outcome_of(rocksdb::Status::NoSpace(), path);
  const std::string copy = engine_->db()->GetName() + kTableFolder + "/manifest";
  const auto pace = [this] { return pause(kManifestPiecePause); };
  return outcome_of(files_->encrypted()->rewrite_manifest(path, copy, pace), path);
}

std::string RocksEncryption::outcome_of(const rocksdb::Status& status, const std::string& path) {
  // A compaction is replacing the table, or has already replaced or moved it.
  const bool overtaken = status.IsAborted();
  if (status.ok() || overtaken) last_progress_ = SteadyClock::now();
  if (status.ok()) set_obstacle({});
  if (status.ok() || overtaken || status.IsBusy()) return {};
  if (status.IsCompactionTooLarge() || (status.IsNoSpace() && !lacks_descriptor(status))) {
    if (engine_->options().sst_file_manager->GetTotalTrashSize() != 0) return {};
    return "not enough disk space to rewrite " + path + "; free some space";
  }
  if (status.IsCorruption() && !is_manifest(path)) {
    return "a corrupt table prevents the rewrite of " + path +
           "; wait until the affected replicas are rebuilt, or run greyctl repair";
  }
  return "cannot rewrite " + path + ": " + files_->printable(status.ToString());
}

// Leaves one write buffer for the writes that arrive meanwhile.
bool RocksEncryption::has_space_for(uint64_t bytes) const {
  return TableRewriter(engine_->db()).free_bytes() >= bytes + engine_->options().write_buffer_size;
}

void RocksEncryption::set_obstacle(std::string obstacle) {
  const std::lock_guard lock(mutex_);
  obstacle_ = std::move(obstacle);
}

bool RocksEncryption::pause(SteadyClock::duration duration) {
  std::unique_lock lock(mutex_);
  return !wake_.wait_for(lock, duration, [this] { return !running_; });
}

}  // namespace grey::rocks
