// Keys in the memtables are counted. For those that are only in tables, the range is split into
// slices of similar size on disk, and each slice is extrapolated from its beginning. Where a sample
// gives up in a run of tombstones, the rest of its slice is a gap, which is searched by bisection.
#include "rocks_key_counts.h"

#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <set>
#include <vector>

#include "rocks_options.h"

namespace grey::rocks {
namespace {

constexpr uint64_t kCountedBytes = 1 << 20;  // of keys and values, before any extrapolation
constexpr uint64_t kSampleBytes = 128 << 10;
constexpr uint64_t kSampleTombstones = 10'000;
constexpr uint64_t kSlicesPerRange = 8;  // at least; typically up to twice as many
constexpr int kMaxBisections = 512;
// Limits of the search in all gaps together. A step takes two samples.
constexpr int kMaxGapSteps = 32;
constexpr uint64_t kMaxGapBytes = 64 << 20;  // of tables, read while skipping tombstones

uint64_t bytes_in_tables(rocksdb::DB* db, const std::string& from, const std::string& to) {
  const rocksdb::Range range(from, to);
  uint64_t bytes = 0;
  const rocksdb::Status status =
      db->GetApproximateSizes({}, db->DefaultColumnFamily(), &range, 1, &bytes);
  return status.ok() ? bytes : 0;
}

// The mean of the bounds, read as fractions in base 256.
std::string middle_key(const KeyRange& keys) {
  const auto digit = [](const std::string& key, size_t place) -> unsigned {
    return place < key.size() ? static_cast<uint8_t>(key[place]) : 0;
  };
  std::string middle(std::max(keys.from.size(), keys.to.size()) + 1, '\0');
  unsigned sum = 0;
  for (size_t place = middle.size(); place-- > 0;) {
    sum = digit(keys.from, place) + digit(keys.to, place) + (sum >> 8);
    middle[place] = static_cast<char>(sum);
  }
  unsigned remainder = sum >> 8;
  for (char& byte : middle) {
    const unsigned value = remainder << 8 | static_cast<uint8_t>(byte);
    byte = static_cast<char>(value >> 1);
    remainder = value & 1;
  }
  if (middle.back() == '\0') middle.pop_back();
  return middle;
}

// A key that splits the range's `bytes` roughly in half, or the range's end if there is none.
std::string median_key(rocksdb::DB* db, const KeyRange& keys, uint64_t bytes) {
  KeyRange bounds = keys;
  for (int i = 0; i < kMaxBisections && bytes != 0; ++i) {
    std::string middle = middle_key(bounds);
    if (middle <= bounds.from || middle >= bounds.to) break;
    const uint64_t lower = bytes_in_tables(db, keys.from, middle);
    if (lower > bytes / 3 && lower < bytes - bytes / 3) return middle;
    (lower <= bytes / 3 ? bounds.from : bounds.to) = std::move(middle);
  }
  return keys.to;
}

// Splits the range without reading data: the tables' indexes give the sizes.
std::vector<KeyRange> slices_of(rocksdb::DB* db, const KeyRange& keys) {
  struct Slice {
    KeyRange keys;
    uint64_t bytes;
  };
  std::vector<Slice> pieces{{keys, bytes_in_tables(db, keys.from, keys.to)}};
  const uint64_t target = std::max(pieces[0].bytes / kSlicesPerRange, kSampleBytes);
  for (int i = 0; i < kMaxBisections; ++i) {
    const auto largest = std::ranges::max_element(pieces, {}, &Slice::bytes);
    if (largest->bytes <= target) break;
    const std::string middle = middle_key(largest->keys);
    if (middle <= largest->keys.from || middle >= largest->keys.to) break;
    const uint64_t lower =
        std::min(largest->bytes, bytes_in_tables(db, largest->keys.from, middle));
    Slice upper{{middle, largest->keys.to}, largest->bytes - lower};
    *largest = {{largest->keys.from, middle}, lower};
    pieces.insert(largest + 1, std::move(upper));
  }
  // Bisecting down to a common key prefix leaves many empty pieces.
  std::vector<KeyRange> slices;
  uint64_t bytes = 0;
  for (Slice& piece : pieces) {
    if (slices.empty() || (piece.bytes != 0 && bytes + piece.bytes > target)) {
      slices.push_back(std::move(piece.keys));
      bytes = piece.bytes;
    } else {
      slices.back().to = std::move(piece.keys.to);
      bytes += piece.bytes;
    }
  }
  return slices;
}

// Plain iterators are enough here: an error that they drop only makes the estimate worse.
class KeySampler {
 public:
  KeySampler(rocksdb::DB* db, KeyRange keys)
      : db_(db), keys_(std::move(keys)), end_(keys_.to), snapshot_(db) {
    rocksdb::ReadOptions options;
    options.snapshot = snapshot_.snapshot();
    options.iterate_upper_bound = &end_;
    options.fill_cache = false;
    options.background_purge_on_iterator_cleanup = true;
    rocksdb::ReadOptions buffered = options;
    buffered.read_tier = rocksdb::kMemtableTier;
    buffered_.reset(db->NewIterator(buffered));
    options.max_skippable_internal_keys = kSampleTombstones;
    all_.reset(db->NewIterator(options));
  }

  rocksdb::Status estimate(uint64_t* count) {
    const Sample first = sample(keys_, kCountedBytes);
    auto total = static_cast<double>(first.keys);
    if (status_.ok() && first.end < keys_.to) {
      for (const KeyRange& slice : slices_of(db_, {first.end, keys_.to}))
        total += extrapolate(slice);
      total += search_gaps();
    }
    *count = static_cast<uint64_t>(std::llround(total));
    for (buffered_->Seek(keys_.from); buffered_->Valid(); buffered_->Next()) ++*count;
    return status_.ok() ? buffered_->status() : status_;
  }

  // Whether the estimate assumed that some unread ranges hold only deleted keys.
  bool left_gaps() const { return !gaps_.empty(); }

 private:
  struct Sample {
    uint64_t keys = 0;     // live, and not in a memtable
    std::string end;       // where the sample stopped, exclusive
    std::string begin;     // the first key, if the sample was filled; else the slice's beginning
    bool gave_up = false;  // in a run of tombstones
  };
  struct Gap {
    KeyRange keys;
    uint64_t bytes;
  };

  // Takes first the gaps that are not followed by more tombstones: a run probably ends in them.
  double search_gaps() {
    const auto priority = [this](const Gap& gap) {
      return std::pair(!run_starts_.contains(gap.keys.to), gap.bytes);
    };
    double total = 0;
    skipped_bytes_ = 0;
    for (int step = 0; step < kMaxGapSteps && skipped_bytes_ < kMaxGapBytes; ++step) {
      if (gaps_.empty() || !status_.ok()) break;
      const auto next = std::ranges::max_element(gaps_, {}, priority);
      const Gap gap = std::move(*next);
      gaps_.erase(next);
      const std::string median = median_key(db_, gap.keys, gap.bytes);
      total += extrapolate({gap.keys.from, median});
      if (median < gap.keys.to) total += extrapolate({median, gap.keys.to});
    }
    return total;
  }

  void add_gap(const KeyRange& slice, const Sample& found) {
    if (found.keys == 0) run_starts_.insert(slice.from);
    skipped_bytes_ += bytes_in_tables(db_, slice.from, found.end);
    if (found.end >= slice.to) return;
    gaps_.push_back({{found.end, slice.to}, bytes_in_tables(db_, found.end, slice.to)});
  }

  double extrapolate(const KeyRange& slice) {
    const Sample found = sample(slice, kSampleBytes);
    if (found.gave_up) add_gap(slice, found);
    const auto keys = static_cast<double>(found.keys);
    if (found.gave_up || found.keys == 0 || found.end >= slice.to) return keys;
    // Sizes have the resolution of a block, so a sample within one block measures 0.
    constexpr uint64_t kSmallestBlockBytes = 512;
    const uint64_t read =
        std::max(bytes_in_tables(db_, found.begin, found.end), kSmallestBlockBytes);
    const uint64_t rest = bytes_in_tables(db_, found.end, slice.to);
    return keys + keys * static_cast<double>(rest) / static_cast<double>(read);
  }

  Sample sample(const KeyRange& slice, uint64_t max_bytes) {
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
    const uint64_t& tombstones = rocksdb::get_perf_context()->internal_delete_skipped_count;
    Sample found{0, slice.to, slice.from};
    std::string first_key;
    uint64_t bytes = 0;
    buffered_->Seek(slice.from);
    const uint64_t max_tombstones = tombstones + kSampleTombstones;
    for (all_->Seek(slice.from); all_->Valid() && all_->key().compare(slice.to) < 0; all_->Next()) {
      if (bytes >= max_bytes || tombstones > max_tombstones) {
        found.end = all_->key().ToString();
        // Tombstones before the first key say nothing about the density after it.
        if (bytes >= max_bytes) found.begin = std::move(first_key);
        found.gave_up = found.keys == 0;
        return found;
      }
      if (buffered_->Valid() && buffered_->key() == all_->key()) {
        buffered_->Next();
      } else {
        if (found.keys++ == 0) first_key = all_->key().ToString();
        bytes += all_->key().size() + all_->value().size();
      }
    }
    rocksdb::Status status = all_->status();
    found.gave_up = status.IsIncomplete();
    if (found.gave_up) status = all_->GetProperty("rocksdb.iterator.internal-key", &found.end);
    if (!status.ok()) status_ = status;
    return found;
  }

  rocksdb::DB* const db_;
  const KeyRange keys_;
  const rocksdb::Slice end_;
  rocksdb::ManagedSnapshot snapshot_;
  std::unique_ptr<rocksdb::Iterator> buffered_;  // the memtables only
  std::unique_ptr<rocksdb::Iterator> all_;
  std::vector<Gap> gaps_;
  std::set<std::string> run_starts_;  // where a sample found only tombstones
  uint64_t skipped_bytes_ = 0;
  rocksdb::Status status_;
};

}  // namespace

Status RocksKeyCounts::estimate_keys(uint32_t partition, ByteView start, ByteView end,
                                     uint64_t* count) noexcept {
  PartitionEntry entry;
  if (!engine_->find(partition, &entry)) {
    return make_status(StatusCode::not_found, "no such partition");
  }
  const std::string prefix = data_prefix(partition, entry.position.generation);
  const KeyRange keys{prefix + string_of(start), prefix + string_of(end)};
  KeySampler sampler(engine_->db(), keys);
  const rocksdb::Status status = sampler.estimate(count);
  if (!status.ok()) return to_status(status);
  if (engine_->quarantine().hides(keys)) {
    return make_status(StatusCode::corruption, "corrupt table file");
  }
  if (*count == 0 && sampler.left_gaps()) {
    return make_status(StatusCode::busy, "too many tombstones to estimate the key count");
  }
  if (engine_->is_current(partition, entry.position.generation)) return ok_status();
  return make_status(StatusCode::busy, "the partition was replaced during the estimate");
}

}  // namespace grey::rocks
