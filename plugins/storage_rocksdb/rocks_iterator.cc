#include "rocks_iterator.h"

#include "rocks_engine.h"

namespace grey::rocks {

CheckedIterator::CheckedIterator(RocksEngine* engine, const rocksdb::ReadOptions& options,
                                 bool reverse)
    : engine_(engine),
      options_(options),
      reverse_(reverse),
      has_tombstones_(engine->buffers_tombstones()) {
  rocksdb::ReadOptions unfiltered = options;
  unfiltered.ignore_range_deletions = true;
  // The iterator opens every table whose range includes a key before it returns that key.
  unfiltered.table_filter = [this](const rocksdb::TableProperties& table) {
    if (table.num_range_deletions != 0) has_tombstones_ = true;
    return true;
  };
  stored_.reset(engine->db()->NewIterator(unfiltered));
  reverse ? stored_->SeekToLast() : stored_->SeekToFirst();
  skip_deleted();
}

void CheckedIterator::advance() {
  step(*stored_);
  skip_deleted();
}

void CheckedIterator::skip_deleted() {
  while (has_tombstones_ && valid() && is_deleted(key())) step(*stored_);
}

bool CheckedIterator::is_deleted(const rocksdb::Slice& key) {
  if (!visible_) {
    visible_.reset(engine_->db()->NewIterator(options_));
    reverse_ ? visible_->SeekForPrev(key) : visible_->Seek(key);
  }
  for (; visible_->Valid(); step(*visible_)) {
    const int order = visible_->key().compare(key);
    if (order == 0) return false;
    if ((order < 0) == reverse_) break;
  }
  rocksdb::ReadOptions options;
  options.snapshot = options_.snapshot;
  rocksdb::PinnableSlice ignored;
  const rocksdb::Status status = engine_->lookup().get(engine_->db(), options, key, &ignored);
  if (status.IsNotFound()) return true;
  lookup_ = status;
  return false;
}

}  // namespace grey::rocks
