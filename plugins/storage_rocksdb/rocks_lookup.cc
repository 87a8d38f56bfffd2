#include "rocks_lookup.h"

#include <rocksdb/perf_level.h>

#include <memory>
#include <mutex>

#include "rocks_page_cache.h"

namespace grey::rocks {
namespace {

constexpr int kCautiousGets = 10'000;

rocksdb::Status get_by_iterator(rocksdb::DB* db, rocksdb::ReadOptions options,
                                const rocksdb::Slice& key, rocksdb::PinnableSlice* value) {
  rocksdb::ManagedSnapshot snapshot(db);
  if (!options.snapshot) options.snapshot = snapshot.snapshot();
  const std::string next = key.ToString() + '\0';
  const rocksdb::Slice end = next;
  options.iterate_upper_bound = &end;
  // The first pass reports errors reliably (see CheckedIterator) and caches the blocks.
  for (const bool first : {true, false}) {
    options.ignore_range_deletions = first;
    const std::unique_ptr<rocksdb::Iterator> entry(db->NewIterator(options));
    entry->Seek(key);
    if (!entry->status().ok()) return entry->status();
    if (!entry->Valid()) return rocksdb::Status::NotFound();
    if (first) value->PinSelf(entry->value());
  }
  return rocksdb::Status::OK();
}

}  // namespace

rocksdb::Status KeyLookup::get(rocksdb::DB* db, const rocksdb::ReadOptions& options,
                               const rocksdb::Slice& key, rocksdb::PinnableSlice* value) {
  // Checked twice, so that new readers cannot starve use_iterators().
  if (!by_iterator_) {
    const std::shared_lock lock(getting_);
    if (!by_iterator_) return db->Get(options, db->DefaultColumnFamily(), key, value);
  }
  return get_by_iterator(db, options, key, value);
}

rocksdb::Status KeyLookup::get_cached(rocksdb::DB* db, const rocksdb::Slice& key,
                                      rocksdb::PinnableSlice* value, LookupTrace* trace) {
  if (by_iterator_) return rocksdb::Status::Incomplete();
  const std::shared_lock lock(getting_, std::try_to_lock);
  if (!lock || by_iterator_) return rocksdb::Status::Incomplete();
  const bool cautious = cautious_gets_ > 0;
  if (cautious) --cautious_gets_;
  rocksdb::ReadOptions options;
  if (cautious) options.read_tier = rocksdb::kBlockCacheTier;
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);  // see RocksEngine::write_now()
  const NonBlockingReads reads;
  const rocksdb::Status status = db->Get(options, db->DefaultColumnFamily(), key, value);
  // For a table that is not open, RocksDB returns an empty value to say that it may hold the key.
  const bool closed_table = reads.refused().open || (cautious && status.ok() && value->empty());
  if (closed_table) cautious_gets_ = kCautiousGets;
  if (closed_table) trace->stopped_at.reset();
  const bool known = !closed_table && !reads.refused().read && (status.ok() || status.IsNotFound());
  return known ? status : rocksdb::Status::Incomplete();
}

void KeyLookup::use_iterators() {
  by_iterator_ = true;
  const std::unique_lock drained(getting_);
}

}  // namespace grey::rocks
