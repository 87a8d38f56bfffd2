#include "rocks_quarantine.h"

#include <rocksdb/listener.h>

#include <algorithm>
#include <utility>

#include "encryption/encrypted_file_system.h"
#include "rocks_engine.h"
#include "rocks_options.h"

namespace grey::rocks {
namespace {

constexpr std::chrono::seconds kQuarantineRetryInterval{1};

// RocksDB names the file only in the text of an error. Empty if it names no table.
std::string table_named_in(const std::string& message) {
  constexpr std::string_view kExtension = ".sst";
  const size_t end = message.rfind(kExtension);
  if (end == std::string::npos) return {};
  const size_t begin = message.rfind('/', end) + 1;
  return message.substr(begin, end + kExtension.size() - begin);
}

// The check lacked a file descriptor or a key, which says nothing about the table.
bool is_inconclusive(const TableCheck& check) {
  return check.status.IsNoSpace() || lacks_key(check.status);
}

// Records sort before and after all data.
bool includes_records(const KeyRange& keys) {
  return keys.from < std::string(1, kDataTag) || keys.to > std::string(1, kImportTag);
}

// In level 0, DB::Get may also search a table for keys outside the table's range.
KeyRange lookups_reaching(KeyRange lost, const rocksdb::LiveFileMetaData& table) {
  if (table.level != 0) return lost;
  if (lost.from <= table.smallestkey) lost.from.clear();
  if (lost.to > table.largestkey) lost.to.assign(1, kImportTag + 1);
  return lost;
}

// A compaction that cannot read its input has changed nothing, but RocksDB would refuse all
// further writes, including the import that replaces the corrupt data.
class CompactionFaultListener final : public rocksdb::EventListener {
 public:
  explicit CompactionFaultListener(Quarantine* quarantine) : quarantine_(quarantine) {}

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override {
    if (reason == rocksdb::BackgroundErrorReason::kCompaction && quarantine_->report(*error)) {
      *error = rocksdb::Status::OK();
    }
  }

 private:
  Quarantine* quarantine_;
};

}  // namespace

rocksdb::Options Quarantine::attach(rocksdb::Options options) {
  mask_ = std::make_shared<BlockMask>(options.env->GetFileSystem());
  env_ = rocksdb::NewCompositeEnv(mask_);
  options.env = env_.get();
  options.listeners.push_back(std::make_shared<CompactionFaultListener>(this));
  return options;
}

void Quarantine::start() {
  running_ = true;
  thread_ = std::thread([this] { run(); });
}

void Quarantine::stop() {
  {
    const std::lock_guard lock(mutex_);
    if (!running_.exchange(false)) return;
  }
  wake_.notify_all();
  engine_->db()->DisableManualCompaction();
  thread_.join();
}

void Quarantine::run() {
  std::unique_lock lock(mutex_);
  while (running_) {
    wake_.wait_for(lock, kQuarantineRetryInterval);
    if (!running_ || !active_) continue;
    lock.unlock();
    const std::lock_guard working(work_mutex_);
    check_suspects();
    remove_tables();
    lock.lock();
    active_ = paused_ || !tables_.empty() || !suspects_.empty();
  }
}

bool Quarantine::report(const rocksdb::Status& status) {
  if (!is_read_fault(status)) return false;
  const std::string message = status.ToString();
  const std::string table = table_named_in(message);
  // "While pread offset ..." or "While open a file for random read: ..."
  const bool reading = status.IsCorruption() || message.find("read") < message.find('/');
  if (table.empty() || !reading) return false;
  const std::lock_guard lock(mutex_);
  suspects_.insert(table);
  // Repeated failures wait for the next interval, so that they cannot keep the disk busy.
  if (!active_.exchange(true)) wake_.notify_all();
  return true;
}

Status Quarantine::verify(uint32_t partition) {
  std::vector<Table> tables;
  Status result = list_tables_of(partition, &tables);
  for (const Table& table : tables) {
    const Status status = verify_table(table);
    if (status.ok()) continue;
    if (status.code != StatusCode::failed) return status;
    result = status;
  }
  return is_corrupt(partition) ? to_status(rocksdb::Status::Corruption()) : result;
}

Status Quarantine::verify_step(uint32_t partition, uint64_t run, uint64_t* bytes_read) {
  *bytes_read = 0;
  std::vector<Table> tables;
  Status status = list_tables_of(partition, &tables);
  if (!status.ok()) return status;
  if (const Table* table = runs_.next_table(run, partition, tables)) {
    *bytes_read = table->size;
    status = verify_table(*table);
    if (status.ok()) runs_.checked(run, *table);
    if (status.code != StatusCode::failed) return status;
  }
  return is_corrupt(partition) ? to_status(rocksdb::Status::Corruption()) : status;
}

// Those that may hold its data or its records.
Status Quarantine::list_tables_of(uint32_t partition, std::vector<Table>* tables) {
  PartitionEntry entry;
  if (!engine_->find(partition, &entry)) {
    return make_status(StatusCode::not_found, "no such partition");
  }
  const KeyRange keys = generation_range(partition, entry.position.generation);
  engine_->db()->GetLiveFilesMetaData(tables);
  std::erase_if(*tables, [&](const Table& table) {
    return !key_range_of(table).overlaps(keys) && !includes_records(key_range_of(table));
  });
  return ok_status();
}

// Also ok for a corrupt table, once is_corrupt() reports the partitions that it affects.
Status Quarantine::verify_table(const Table& table) {
  if (cancelled_) return make_status(StatusCode::cancelled);
  const TableCheck check = check_table(engine_->options().env, table);
  if (check.status.ok() && !active_) return ok_status();
  if (!check.status.ok() && (!running_ || is_inconclusive(check))) return to_status(check.status);
  const std::lock_guard working(work_mutex_);
  if (check.status.ok()) {
    release(table.relative_filename);
  } else if (!handle_failed_check(table, check)) {
    return make_status(StatusCode::failed, "a table with corrupt metadata awaits its rewrite");
  }
  return ok_status();
}

bool Quarantine::is_corrupt(uint32_t partition) {
  PartitionEntry entry;
  return active_ && engine_->find(partition, &entry) &&
         has_lost(generation_range(partition, entry.position.generation));
}

Status Quarantine::verify_import(uint32_t partition) {
  PartitionEntry entry;
  if (!engine_->find(partition, &entry) || entry.unfinished_index == 0) return ok_status();
  const KeyRange keys = generation_range(partition, entry.position.generation + 1);
  std::vector<Table> tables;
  engine_->db()->GetLiveFilesMetaData(&tables);
  for (const Table& table : tables) {
    if (!may_hold_keys(engine_->options().env, table, keys)) continue;
    const TableCheck check = check_table(engine_->options().env, table);
    if (check.status.ok()) continue;
    if (!running_ || is_inconclusive(check)) return to_status(check.status);
    const std::lock_guard working(work_mutex_);
    // Corrupt metadata rejects only one import, because the table's rewrite may await the next.
    const bool known = tables_.contains(table.relative_filename);
    if (handle_failed_check(table, check) || known) continue;
    const std::lock_guard lock(mutex_);
    lost_.push_back({table.relative_filename, keys});
  }
  return has_lost(keys) ? to_status(rocksdb::Status::Corruption()) : ok_status();
}

bool Quarantine::is_import_corrupt(uint32_t partition) {
  PartitionEntry entry;
  return engine_->find(partition, &entry) &&
         has_lost(generation_range(partition, entry.position.generation + 1));
}

void Quarantine::prepare_import() {
  if (!running_ || !active_) return;
  const std::lock_guard working(work_mutex_);
  check_suspects();
  // If this fails, the import may hit a bad block and is then retried by its caller.
  if (!tables_.empty()) mask_tables();
}

void Quarantine::forget(const KeyRange& keys) {
  const std::lock_guard lock(mutex_);
  const auto deleted = [&](const Loss& lost) { return lost.keys.overlaps(keys); };
  if (std::erase_if(lost_, deleted) != 0) wake_.notify_all();
}

std::unique_lock<std::mutex> Quarantine::permit_compaction() {
  std::unique_lock working(work_mutex_);
  if (!tables_.empty()) working.unlock();
  return working;
}

std::unique_lock<std::mutex> Quarantine::permit_rewrite(const Table& table,
                                                        std::vector<KeyRange>* unreadable) {
  std::unique_lock working(work_mutex_);
  for (const auto& [name, faults] : tables_) {
    unreadable->insert(unreadable->end(), faults.unreadable.begin(), faults.unreadable.end());
  }
  if (!tables_.empty() && !can_rewrite(table)) working.unlock();
  return working;
}

// Below level 0, RocksDB adds the whole run of neighbours that share boundary keys to the input.
bool Quarantine::can_rewrite(const Table& table) const {
  rocksdb::ColumnFamilyMetaData all;
  engine_->db()->GetColumnFamilyMetaData(&all);
  const auto& level = all.levels[static_cast<size_t>(table.level)].files;
  bool found = false;
  bool intact = true;
  for (size_t i = 0; i < level.size(); ++i) {
    const bool starts_run =
        i == 0 || table.level == 0 || level[i - 1].largestkey < level[i].smallestkey;
    if (starts_run && found) break;
    intact = (starts_run || intact) && !tables_.contains(level[i].relative_filename);
    found = found || level[i].file_number == table.file_number;
  }
  return found && intact;
}

bool Quarantine::has_lost(const KeyRange& keys) const {
  const std::lock_guard lock(mutex_);
  return std::any_of(lost_.begin(), lost_.end(),
                     [&](const Loss& lost) { return lost.keys.overlaps(keys); });
}

bool Quarantine::holds_live_data() const {
  const std::lock_guard lock(mutex_);
  return !lost_.empty();
}

std::optional<Quarantine::Table> Quarantine::find_table(const std::string& name) const {
  std::vector<Table> tables;
  engine_->db()->GetLiveFilesMetaData(&tables);
  for (const Table& table : tables) {
    if (table.relative_filename == name) return table;
  }
  return std::nullopt;
}

void Quarantine::check_suspects() {
  std::set<std::string> suspects;
  {
    const std::lock_guard lock(mutex_);
    suspects.swap(suspects_);
  }
  for (const std::string& name : suspects) {
    const std::optional<Table> table = find_table(name);
    if (!table) continue;
    TableCheck check = check_table(engine_->options().env, *table);
    if (check.status.ok() || is_inconclusive(check)) continue;
    // An open table survives corrupt metadata, which it holds in memory. This one has not.
    if (!check.located) {
      check.bad_blocks.all = true;
      check.lost = {key_range_of(*table)};
    }
    admit(*table, check);
  }
}

void Quarantine::admit(const Table& table, const TableCheck& check) {
  if (!find_table(table.relative_filename)) return;  // compacted during the check
  const auto [known, is_new] = tables_.try_emplace(table.relative_filename);
  BlockSet& blocks = known->second.blocks;
  const size_t known_blocks = blocks.size_by_offset.size();
  const BlockSet& found = check.bad_blocks;
  blocks.size_by_offset.insert(found.size_by_offset.begin(), found.size_by_offset.end());
  const bool has_grown = found.all || blocks.size_by_offset.size() != known_blocks;
  if (blocks.all || !(is_new || has_grown)) return;
  blocks.all = found.all;
  for (const KeyRange& lost : check.lost) {
    known->second.unreadable.push_back(lookups_reaching(lost, table));
  }
  active_ = true;
  rocksdb::Error(
      engine_->options().info_log,
      "table %s is corrupt; compactions pause until the affected replicas are rebuilt: %s",
      table.relative_filename.c_str(), check.status.ToString().c_str());
  if (std::any_of(check.lost.begin(), check.lost.end(), includes_records)) records_lost_ = true;
  engine_->visit_live_generations([&](const KeyRange& live) {
    const std::lock_guard lock(mutex_);
    for (const KeyRange& lost : check.lost) {
      if (!lost.overlaps(live)) continue;
      const KeyRange keys{std::max(lost.from, live.from), std::min(lost.to, live.to)};
      lost_.push_back({table.relative_filename, keys});
    }
  });
  set_paused(true);
}

// False if the table remains and its data blocks could not be checked.
bool Quarantine::handle_failed_check(const Table& table, const TableCheck& check) {
  admit(table, check);
  remove_tables();
  check_suspects();
  if (check.located || !find_table(table.relative_filename)) return true;
  // If the rewrite failed on a data block, the whole table now counts as lost and can be masked.
  remove_tables();
  return !find_table(table.relative_filename);
}

// A masked table stays, because the block cache and open iterators may hold its empty blocks.
void Quarantine::release(const std::string& name) {
  const auto known = tables_.find(name);
  if (known == tables_.end() || known->second.masked) return;
  tables_.erase(known);
  rocksdb::Warn(engine_->options().info_log, "table %s is readable again", name.c_str());
  const std::lock_guard lock(mutex_);
  std::erase_if(lost_, [&](const Loss& lost) { return lost.table == name; });
  wake_.notify_all();
}

// A compaction that read a masked block would drop its keys, so none may be running or start.
bool Quarantine::mask_tables() {
  if (!set_paused(true)) return false;
  for (const auto& [name, faults] : tables_) {
    const std::optional<Table> table = find_table(name);
    if (table && table->being_compacted) return false;
  }
  if (records_lost_ && !engine_->rewrite_records().ok()) return false;
  records_lost_ = false;
  ever_masked_ = true;
  masking_ = true;
  engine_->lookup().use_iterators();
  for (auto& [name, faults] : tables_) {
    mask_->set(name, faults.blocks);
    faults.masked = faults.blocks.all || !faults.blocks.size_by_offset.empty();
  }
  return true;
}

void Quarantine::remove_tables() {
  if (holds_live_data()) return;
  // The flush makes the deletion of the corrupt generations and the rewritten records durable.
  if (!tables_.empty() && !(mask_tables() && engine_->flush().ok())) return;
  for (const auto& [name, faults] : tables_) {
    const std::optional<Table> table = find_table(name);
    if (table && !rewrite(*table)) return;
  }
  for (const auto& [name, faults] : std::exchange(tables_, {})) {
    rocksdb::Warn(engine_->options().info_log, "corrupt table %s was removed", name.c_str());
  }
  // The masks stay: iterators that are still open may read the removed tables.
  masking_ = false;
  engine_->lookup().use_get();
  set_paused(false);
}

bool Quarantine::rewrite(const Table& table) {
  rocksdb::DB* db = engine_->db();
  auto level = static_cast<uint64_t>(table.level);
  if (level == 0 && !db->GetIntProperty(rocksdb::DB::Properties::kBaseLevel, &level)) return false;
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // as configured for the level
  options.output_file_size_limit = engine_->options().target_file_size_base;
  const rocksdb::Status status = db->CompactFiles(options, {table.name}, static_cast<int>(level));
  report(status);
  return status.ok();
}

bool Quarantine::set_paused(bool paused) {
  if (paused == paused_) return true;
  const rocksdb::Options& usual = engine_->options();
  const size_t read_ahead = paused ? 0 : usual.compaction_readahead_size;
  const char* disabled = paused || usual.disable_auto_compactions ? "true" : "false";
  rocksdb::DB* db = engine_->db();
  if (db->SetDBOptions({{"compaction_readahead_size", std::to_string(read_ahead)}}).ok() &&
      db->SetOptions({{"disable_auto_compactions", disabled}}).ok()) {
    paused_ = paused;
  }
  return paused == paused_;
}

}  // namespace grey::rocks
