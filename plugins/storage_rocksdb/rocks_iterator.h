// An iterator that never skips data silently.
//
// Before 8.5.2, RocksDB's code for range tombstones drops the errors of the tables that it steps
// over (pull requests 11782 and 11786). So keys and values come from an iterator that ignores range
// tombstones. Where there may be such tombstones, an ordinary iterator runs alongside, and a key
// that it lacks counts as deleted only if a point lookup agrees.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_ITERATOR_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_ITERATOR_H_

#include <rocksdb/db.h>

#include <memory>

namespace grey::rocks {

class RocksEngine;

class CheckedIterator {
 public:
  // Starts at the first key within the bounds of `options`, or at the last one if `reverse`.
  // `options` must name a snapshot.
  CheckedIterator(RocksEngine* engine, const rocksdb::ReadOptions& options, bool reverse);
  CheckedIterator(const CheckedIterator&) = delete;
  CheckedIterator& operator=(const CheckedIterator&) = delete;

  bool valid() const { return lookup_.ok() && stored_->Valid(); }
  void advance();
  rocksdb::Slice key() const { return stored_->key(); }
  rocksdb::Slice value() const { return stored_->value(); }
  rocksdb::Status status() const { return lookup_.ok() ? stored_->status() : lookup_; }

 private:
  void step(rocksdb::Iterator& iterator) const { reverse_ ? iterator.Prev() : iterator.Next(); }
  void skip_deleted();
  bool is_deleted(const rocksdb::Slice& key);

  RocksEngine* engine_;
  const rocksdb::ReadOptions options_;
  const bool reverse_;
  bool has_tombstones_;
  rocksdb::Status lookup_;
  std::unique_ptr<rocksdb::Iterator> stored_;   // ignores range tombstones
  std::unique_ptr<rocksdb::Iterator> visible_;  // applies them; created on demand
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_ITERATOR_H_
