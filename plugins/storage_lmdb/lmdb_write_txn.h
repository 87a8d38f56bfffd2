// A write transaction that checks the committed pages on each path before liblmdb follows it.
// On a corrupt page liblmdb could crash, or copy what is left into a page that looks sound.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_WRITE_TXN_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_WRITE_TXN_H_

#include "lmdb_cursor.h"

namespace grey::lmdb {

inline constexpr MDB_dbi kMainDatabase = 1;

// As a cursor it sees its own changes; seek again after put() or erase(). Destroy it before the
// transaction ends.
class WriteTxn final : public EntryCursor {
 public:
  // `txn` began at `committed`.
  WriteTxn(MDB_txn* txn, const FileState& committed)
      : txn_(txn), committed_(committed, kRecordSpace) {}

  // While set, the cursor skips gap markers, and put() and erase() leave all other keys of a gap
  // marked as lost. Otherwise markers are ordinary entries.
  void preserve_gaps(bool preserve) { preserves_gaps_ = preserve; }
  // Whether the key may be lost. Always false unless gaps are preserved. Moves the cursor.
  int is_in_gap(std::string_view stored_key, bool* in_gap);
  // Begins a gap at the key, unless it has an entry.
  int put_marker(std::string_view stored_key);
  // Moves to the last entry at or before `target`, which may be a marker.
  int seek_floor(std::string_view target);
  bool at_marker() const { return text_of(value_) == gap_marker(key()); }

  // Stores the value with its checksums. `flags` is 0 or MDB_APPEND.
  int put(std::string_view stored_key, ByteView value, unsigned flags = 0);
  int erase(std::string_view stored_key);

  int seek(std::string_view target) override;
  int last() override;
  int step(bool forward) override;
  std::string_view key() const override { return text_of(key_); }
  int value(uint64_t wanted, ByteView* value) override;

 private:
  int check(std::string_view stored_key);
  int check_last();
  int move(MDB_cursor_op operation);
  int seek_entry(std::string_view target);
  int last_entry();
  int step_entry(bool forward);
  int skip_markers(bool forward, int code);

  MDB_txn* txn_;
  std::unique_ptr<MDB_cursor, decltype(&mdb_cursor_close)> cursor_{nullptr, mdb_cursor_close};
  PageCursor committed_;
  bool preserves_gaps_ = false;
  bool last_checked_ = false;
  MDB_val key_{0, nullptr};
  MDB_val value_{0, nullptr};
};

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_WRITE_TXN_H_
