#include "rocks_table_rewriter.h"

#include <rocksdb/compaction_filter.h>
#include <rocksdb/listener.h>
#include <rocksdb/sst_file_manager.h>
#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <memory>
#include <random>
#include <utility>

namespace grey::rocks {
namespace {

// RocksDB admits a compaction if tables + input + compaction buffer fit into the space limit.
// Reaching the limit itself would fail flushes, so it is out of reach and the buffer is varied.
constexpr uint64_t kSpaceLimit = uint64_t{1} << 60;
// Admits everything. Not 0: RocksDB's unsigned sum goes negative if a table is registered twice.
constexpr uint64_t kAdmitAllBuffer = kSpaceLimit / 2;
constexpr uint64_t kSamplesPerTable = 512;

// CompactFiles runs on the calling thread. Background compactions get no filter.
thread_local const TableRewriter* active_rewriter = nullptr;

class ObsoleteValueFilter final : public rocksdb::CompactionFilter {
 public:
  explicit ObsoleteValueFilter(const TableRewriter* rewriter) : rewriter_(rewriter) {}
  const char* Name() const override { return "grey.obsolete_values"; }

  Decision FilterV2(int, const rocksdb::Slice& key, ValueType, const rocksdb::Slice& value,
                    std::string*, std::string* skip_until) const override {
    // Filters ignore snapshots. Views are checked last: one opened later sees the newer entry.
    if (!rewriter_->is_obsolete(key, value) || rewriter_->blocked_by_view()) return Decision::kKeep;
    // Unlike kRemove this writes no tombstone. The newer entry hides all older versions already.
    *skip_until = key.ToString() + '\0';
    return Decision::kRemoveAndSkipUntil;
  }

 private:
  const TableRewriter* rewriter_;
};

class ObsoleteValueFilters final : public rocksdb::CompactionFilterFactory {
 public:
  const char* Name() const override { return "grey.obsolete_value_filters"; }

  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context&) override {
    if (!active_rewriter) return nullptr;
    active_rewriter->limit_compactions();  // the rewrite has been admitted
    return std::make_unique<ObsoleteValueFilter>(active_rewriter);
  }
};

// A compaction that could not write its output has changed nothing. If RocksDB recorded the error,
// it would refuse rewrites until there is space for that whole compaction.
class FullDiskListener final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override {
    if (reason == rocksdb::BackgroundErrorReason::kCompaction && error->IsNoSpace() &&
        error->ToString().find(".sst") != std::string::npos) {
      *error = rocksdb::Status::OK();
    }
  }
};

}  // namespace

void TableRewriter::configure(rocksdb::Options* options) {
  options->compaction_filter_factory = std::make_shared<ObsoleteValueFilters>();
  options->listeners.push_back(std::make_shared<FullDiskListener>());
  options->sst_file_manager->SetMaxAllowedSpaceUsage(kSpaceLimit);
  options->sst_file_manager->SetCompactionBufferSize(kAdmitAllBuffer);
}

TableRewriter::TableRewriter(rocksdb::DB* db, std::vector<KeyRange> unreadable)
    : db_(db), options_(db->GetOptions()), unreadable_(std::move(unreadable)) {}

uint64_t TableRewriter::property(const std::string& name) const {
  uint64_t value = 0;
  return db_->GetIntProperty(name, &value) ? value : 0;
}

// A disk that cannot report its free space counts as empty.
uint64_t TableRewriter::free_bytes() const {
  uint64_t free = 0;
  if (!db_->GetEnv()->GetFreeSpace(db_->GetName(), &free).ok())
    return kSpaceLimit - kAdmitAllBuffer;
  return free - std::min(free, property(rocksdb::DB::Properties::kCurSizeAllMemTables));
}

// Leaves one write buffer for the writes that arrive during the compaction.
void TableRewriter::limit_compactions() const {
  rocksdb::SstFileManager& files = *options_.sst_file_manager;
  const uint64_t free = free_bytes();
  const uint64_t usable = free - std::min<uint64_t>(free / 2, options_.write_buffer_size);
  files.SetCompactionBufferSize(kSpaceLimit - std::min(kSpaceLimit, files.GetTotalSize() + usable));
}

bool TableRewriter::blocked_by_view() const {
  const uint64_t latest = db_->GetLatestSequenceNumber();
  return property(rocksdb::DB::Properties::kNumSnapshots) != 0 &&
         property(rocksdb::DB::Properties::kOldestSnapshotSequence) < latest;
}

// Incomplete for a key that must not be looked up.
rocksdb::Status TableRewriter::get_durable(const rocksdb::Slice& key, bool fill_cache,
                                           rocksdb::PinnableSlice* value) const {
  const auto includes_key = [&](const KeyRange& keys) {
    return key.compare(keys.from) >= 0 && key.compare(keys.to) < 0;
  };
  if (key.empty() || key[0] != kDataTag || std::ranges::any_of(unreadable_, includes_key)) {
    return rocksdb::Status::Incomplete();
  }
  rocksdb::ReadOptions options;
  // A crash loses the memtables, and the log is then replayed onto the values that they hid.
  options.read_tier = rocksdb::kPersistedTier;
  options.fill_cache = fill_cache;
  return db_->Get(options, db_->DefaultColumnFamily(), key, value);
}

bool TableRewriter::is_obsolete(const rocksdb::Slice& key, const rocksdb::Slice& value) const {
  rocksdb::PinnableSlice current;
  const rocksdb::Status status = get_durable(key, true, &current);
  return status.IsNotFound() || (status.ok() && current != value);
}

std::optional<uint64_t> TableRewriter::durable_entry_bytes(const rocksdb::Slice& key) const {
  rocksdb::PinnableSlice current;
  const rocksdb::Status status = get_durable(key, false, &current);
  if (status.IsNotFound()) return 0;
  return status.ok() ? std::optional(key.size() + current.size()) : std::nullopt;
}

std::optional<uint64_t> TableRewriter::garbage_bytes(const rocksdb::SstFileMetaData& table) const {
  rocksdb::SstFileReader reader(options_);
  if (!reader.Open(table.db_path + table.name).ok()) return std::nullopt;
  const auto properties = reader.GetTableProperties();
  const uint64_t raw_bytes = properties->raw_key_size + properties->raw_value_size;
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> entry(reader.NewIterator(options));
  uint64_t garbage = 0;
  uint64_t unsampled = 0;
  // A fixed stride would miss deletes that follow a regular pattern.
  std::mt19937_64 random(table.file_number);
  std::uniform_int_distribution<uint64_t> strides(0, 2 * raw_bytes / kSamplesPerTable);
  uint64_t stride = strides(random);
  for (entry->SeekToFirst(); entry->Valid(); entry->Next()) {
    unsampled += entry->key().size() + sizeof(rocksdb::SequenceNumber) + entry->value().size();
    if (unsampled < stride) continue;
    stride = strides(random);
    if (is_obsolete(entry->key(), entry->value())) garbage += unsampled;
    unsampled = 0;
  }
  if (!entry->status().ok()) return std::nullopt;
  if (garbage == 0) return 0;
  const double share = std::min(1.0, static_cast<double>(garbage) / static_cast<double>(raw_bytes));
  return static_cast<uint64_t>(share * static_cast<double>(table.size));
}

rocksdb::Status TableRewriter::rewrite(const std::vector<std::string>& tables, int level) const {
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // as configured for the level
  options.max_subcompactions = 1;
  // The limit goes by input size, but the caller knows that the output fits.
  options_.sst_file_manager->SetCompactionBufferSize(kAdmitAllBuffer);
  active_rewriter = this;
  rocksdb::Status status = db_->CompactFiles(options, tables, level);
  active_rewriter = nullptr;
  limit_compactions();
  return status;
}

}  // namespace grey::rocks
