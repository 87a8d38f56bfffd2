#include "rocks_table_samples.h"

#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <numeric>
#include <random>
#include <utility>

#include "rocks_page_cache.h"
#include "rocks_table_check.h"

namespace grey::rocks {
namespace {

constexpr char kSamplesProperty[] = "grey.samples";
constexpr uint8_t kSamplesVersion = 1;
constexpr uint64_t kTableOpenBytes = 64 << 10;

// Divides a table into stretches of similar size, and picks a random byte's key in each.
class SampleReservoir {
 public:
  // The table continues with `table_bytes` that belong to `key`.
  void add(const rocksdb::Slice& key, uint64_t table_bytes, uint64_t entry_bytes) {
    if (table_bytes == 0) return;
    const size_t count = samples_.size();
    if (TableSample* chosen = extend(table_bytes)) {
      chosen->key.assign(key.data(), key.size());
      chosen->entry_bytes = entry_bytes;
    }
    while (samples_.size() > count && is_too_large()) widen();
  }
  const std::vector<TableSample>& samples() const { return samples_; }

 private:
  // Returns the last stretch if its key is to be replaced.
  TableSample* extend(uint64_t table_bytes) {
    if (samples_.empty() || samples_.back().table_bytes >= stretch_bytes_) samples_.emplace_back();
    TableSample& last = samples_.back();
    last.table_bytes += table_bytes;
    return random_() % last.table_bytes < table_bytes ? &last : nullptr;
  }

  // RocksDB keeps the properties of open tables in memory, so long keys get fewer samples.
  bool is_too_large() const {
    constexpr size_t kMostSamples = 64;
    constexpr size_t kMostLongSamples = 16;
    constexpr size_t kMostKeyBytes = 16 << 10;
    const auto add_key = [](size_t sum, const TableSample& one) { return sum + one.key.size(); };
    return samples_.size() > kMostSamples ||
           (samples_.size() > kMostLongSamples &&
            std::accumulate(samples_.begin(), samples_.end(), size_t{0}, add_key) > kMostKeyBytes);
  }

  void widen() {
    stretch_bytes_ *= 2;
    for (TableSample& sample : std::exchange(samples_, {})) {
      TableSample* chosen = extend(sample.table_bytes);
      if (!chosen) continue;
      chosen->key = std::move(sample.key);
      chosen->entry_bytes = sample.entry_bytes;
    }
  }

  std::vector<TableSample> samples_;
  uint64_t stretch_bytes_ = 32 << 10;
  std::mt19937_64 random_{std::random_device()()};
};

std::string encode_samples(const std::vector<TableSample>& samples) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kSamplesVersion);
  for (const TableSample& sample : samples) {
    writer.text(sample.key);
    writer.number(sample.table_bytes);
    writer.number(sample.entry_bytes);
  }
  return bytes;
}

bool decode_samples(const std::string& bytes, std::vector<TableSample>* samples) {
  WireReader reader(view_of(bytes));
  if (reader.number<uint8_t>() != kSamplesVersion) return false;
  while (reader.ok() && reader.remaining() != 0) {
    TableSample& sample = samples->emplace_back();
    sample.key = reader.text();
    sample.table_bytes = reader.number<uint64_t>();
    sample.entry_bytes = reader.number<uint64_t>();
  }
  return reader.done();
}

// The file grows by one compressed block at a time. The block counts for its last entry, which is
// the one that filled it, and so is more likely to be large.
class SampleCollector final : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return kSamplesProperty; }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }

  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& value,
                             rocksdb::EntryType type, rocksdb::SequenceNumber /*sequence*/,
                             uint64_t file_size) override {
    if (type == rocksdb::kEntryRangeDeletion) return rocksdb::Status::OK();
    if (file_size > file_bytes_) end_block(file_size - std::exchange(file_bytes_, file_size));
    last_key_.assign(key.data(), key.size());
    last_entry_bytes_ = type == rocksdb::kEntryPut ? key.size() + value.size() : 0;
    block_bytes_ += key.size() + value.size();
    return rocksdb::Status::OK();
  }

  // RocksDB may call it more than once, and does not report the size of the last block.
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    end_block(block_bytes_);
    (*properties)[kSamplesProperty] = encode_samples(reservoir_.samples());
    return rocksdb::Status::OK();
  }

 private:
  void end_block(uint64_t table_bytes) {
    reservoir_.add(last_key_, table_bytes, last_entry_bytes_);
    block_bytes_ = 0;
  }

  SampleReservoir reservoir_;
  std::string last_key_;
  uint64_t last_entry_bytes_ = 0;
  uint64_t block_bytes_ = 0;  // before compression
  uint64_t file_bytes_ = 0;
};

class SampleCollectors final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return kSamplesProperty; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return new SampleCollector;
  }
};

// Assumes that all entries are compressed alike. Stops at a corrupt block.
std::vector<TableSample> sample_by_reading(rocksdb::SstFileReader& reader) {
  const auto properties = reader.GetTableProperties();
  const uint64_t raw_bytes = properties->raw_key_size + properties->raw_value_size;
  const double ratio = static_cast<double>(properties->data_size) /
                       static_cast<double>(std::max<uint64_t>(raw_bytes, 1));
  SampleReservoir reservoir;
  const std::unique_ptr<rocksdb::Iterator> entry(reader.NewIterator({}));
  for (entry->SeekToFirst(); entry->Valid(); entry->Next()) {
    const uint64_t bytes = entry->key().size() + entry->value().size();
    reservoir.add(entry->key(), 1 + static_cast<uint64_t>(ratio * static_cast<double>(bytes)),
                  bytes);
  }
  return reservoir.samples();
}

}  // namespace

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> make_table_sampler() {
  return std::make_shared<SampleCollectors>();
}

std::optional<std::vector<TableSample>> read_samples(rocksdb::Env* env,
                                                     const rocksdb::SstFileMetaData& table,
                                                     uint64_t* bytes_read) {
  const UncachedReads uncached;
  rocksdb::SstFileReader reader(options_for_check(env));
  *bytes_read += kTableOpenBytes;
  if (!reader.Open(table.db_path + table.name).ok()) return std::nullopt;
  const auto properties = reader.GetTableProperties();
  const auto stored = properties->user_collected_properties.find(kSamplesProperty);
  std::vector<TableSample> samples;
  if (stored != properties->user_collected_properties.end() &&
      decode_samples(stored->second, &samples)) {
    return samples;
  }
  *bytes_read += table.size;
  return sample_by_reading(reader);
}

}  // namespace grey::rocks
