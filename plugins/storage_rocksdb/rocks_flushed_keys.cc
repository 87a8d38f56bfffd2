#include "rocks_flushed_keys.h"

#include <xxhash.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace grey::rocks {
namespace {

constexpr uint64_t kMostChangedKeyBytes = 16 << 20;

uint32_t short_hash(const rocksdb::Slice& key) {
  return static_cast<uint32_t>(XXH3_64bits(key.data(), key.size()));
}

}  // namespace

void ChangedKeys::add(const rocksdb::Slice& key) {
  hashes_.push_back(short_hash(key));
  count(sizeof(uint32_t));
}

void ChangedKeys::add(KeyRange keys) {
  const uint64_t bytes = sizeof(keys) + keys.from.size() + keys.to.size();
  ranges_.push_back(std::move(keys));
  count(bytes);
}

void ChangedKeys::add(const ChangedKeys& other) {
  hashes_.insert(hashes_.end(), other.hashes_.begin(), other.hashes_.end());
  ranges_.insert(ranges_.end(), other.ranges_.begin(), other.ranges_.end());
  count(other.bytes_);
}

void ChangedKeys::count(uint64_t bytes) {
  bytes_ += bytes;
  if (!has_all()) return;
  hashes_.clear();
  ranges_.clear();
}

bool ChangedKeys::has_all() const {
  return bytes_ > kMostChangedKeyBytes;
}

// Each range is extended to the end of those that begin before it, so that one search is enough.
void ChangedKeys::sort() {
  std::ranges::sort(hashes_);
  std::ranges::sort(ranges_, {}, &KeyRange::from);
  for (size_t i = 1; i < ranges_.size(); ++i) {
    if (ranges_[i].to < ranges_[i - 1].to) ranges_[i].to = ranges_[i - 1].to;
  }
}

bool ChangedKeys::contains(const std::string& key) const {
  const auto after = std::ranges::upper_bound(ranges_, key, {}, &KeyRange::from);
  return has_all() || (after != ranges_.begin() && key < std::prev(after)->to) ||
         std::ranges::binary_search(hashes_, short_hash(key));
}

class FlushedKeys::Collector final : public rocksdb::TablePropertiesCollector {
 public:
  // `owner` is null for a table of another level.
  explicit Collector(FlushedKeys* owner) : owner_(owner) {}

  const char* Name() const override { return "grey.flushed_keys"; }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }

  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& value,
                             rocksdb::EntryType type, rocksdb::SequenceNumber sequence,
                             uint64_t /*file_size*/) override {
    if (!owner_) return rocksdb::Status::OK();
    sequence_ = std::max(sequence_, sequence);
    if (type == rocksdb::kEntryRangeDeletion) {
      keys_.add(KeyRange{key.ToString(), value.ToString()});
    } else {
      keys_.add(key);
    }
    return rocksdb::Status::OK();
  }

  // RocksDB may call it more than once.
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* /*properties*/) override {
    if (FlushedKeys* owner = std::exchange(owner_, nullptr)) owner->written(sequence_, keys_);
    return rocksdb::Status::OK();
  }

 private:
  FlushedKeys* owner_;
  ChangedKeys keys_;
  uint64_t sequence_ = 0;
};

rocksdb::TablePropertiesCollector* FlushedKeys::CreateTablePropertiesCollector(Context context) {
  return new Collector(context.level_at_creation == 0 ? this : nullptr);
}

// A rewrite within level 0 also ends here, and has nothing new.
void FlushedKeys::written(uint64_t sequence, const ChangedKeys& keys) {
  const std::lock_guard lock(mutex_);
  if (sequence > completed_sequence_) pending_[sequence].add(keys);
}

// Flushes take effect in the order of their sequence numbers, but may be reported in another.
void FlushedKeys::OnFlushCompleted(rocksdb::DB* /*db*/, const rocksdb::FlushJobInfo& info) {
  const std::lock_guard lock(mutex_);
  completed_sequence_ = std::max(completed_sequence_, info.largest_seqno);
  const auto end = pending_.upper_bound(completed_sequence_);
  for (auto flush = pending_.begin(); flush != end; ++flush) completed_.add(flush->second);
  pending_.erase(pending_.begin(), end);
}

ChangedKeys FlushedKeys::take() {
  std::unique_lock lock(mutex_);
  ChangedKeys keys = std::exchange(completed_, {});
  lock.unlock();
  keys.sort();
  return keys;
}

}  // namespace grey::rocks
