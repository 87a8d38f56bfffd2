// The keys of one space, of any length and in order, in LMDB, whose own keys are short.
//
// All return LMDB's codes: 0, MDB_NOTFOUND, or what went wrong; MDB_CORRUPTED also where a checksum
// is wrong. Within one transaction, on its thread.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_TREE_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_TREE_H_

#include <string>
#include <vector>

#include "lmdb_write_txn.h"

namespace grey::lmdb {

int put_format(WriteTxn& txn, const FormatRecord& format);
int erase_record(WriteTxn& txn, RecordTag tag, uint32_t partition);  // a missing one is no error

// `value` is borrowed from the cursor.
int tree_get(EntryCursor& cursor, uint32_t space, std::string_view key, ByteView* value);
// With `ascending` a key behind all others of the space is faster, and its pages become full.
int tree_put(WriteTxn& txn, uint32_t space, std::string_view key, ByteView value,
             bool ascending = false);
int tree_erase(WriteTxn& txn, uint32_t space, std::string_view key);  // a missing one is no error
int tree_erase_range(WriteTxn& txn, uint32_t space, std::string_view from, std::string_view to);
// Deletes up to `most` entries of the space, whatever they hold; `left` says whether there are
// more.
int tree_clear(WriteTxn& txn, uint32_t space, uint64_t most, bool* left);

// Moves over the keys of a space in order. Where it cannot go on it is not valid.
class TreeCursor {
 public:
  TreeCursor(EntryCursor& entries, uint32_t space) : space_(space), entries_(entries) {}

  int seek(std::string_view key);         // the first one at or behind `key`
  int seek_before(std::string_view end);  // the last one before `end`; empty: the last one
  int next();
  int previous();

  bool valid() const { return valid_; }
  std::string_view key() const { return key_; }
  // See EntryCursor::value.
  int value(uint64_t wanted, ByteView* value) const { return entries_.value(wanted, value); }

 private:
  bool in_node() const;
  bool at_link() const;
  int seek_end_of_node();
  int enter(bool forward);
  int leave(bool forward);
  int settle(bool forward, int code);
  void begin();

  const uint32_t space_;
  EntryCursor& entries_;
  bool valid_ = false;
  std::vector<uint64_t> nodes_;
  std::string prefix_;  // of the last node
  std::string path_;    // the parts of the key that led there
  std::string key_;
};

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_TREE_H_
