#include "lmdb_write_txn.h"

namespace grey::lmdb {

int WriteTxn::check(std::string_view stored_key) {
  const int code = committed_.seek(stored_key);
  if (code != 0 && code != MDB_NOTFOUND) return code;
  return committed_.check_path() ? 0 : MDB_CORRUPTED;
}

int WriteTxn::check_last() {
  const int code = last_checked_ ? 0 : committed_.last();
  last_checked_ = code == 0 || code == MDB_NOTFOUND;
  return last_checked_ ? 0 : code;
}

int WriteTxn::move(MDB_cursor_op operation) {
  if (!cursor_) {
    MDB_cursor* opened = nullptr;
    if (const int code = mdb_cursor_open(txn_, kMainDatabase, &opened); code != 0) return code;
    cursor_.reset(opened);
  }
  return mdb_cursor_get(cursor_.get(), &key_, &value_, operation);
}

int WriteTxn::put(std::string_view stored_key, ByteView value, unsigned flags) {
  int code = flags == MDB_APPEND ? check_last() : 0;
  bool in_gap = false;
  if (code == 0) code = is_in_gap(stored_key, &in_gap);
  if (code == 0 && in_gap) code = put_marker(stored_key_after(std::string(stored_key)));
  if (code == 0) code = check(stored_key);
  if (code != 0) return code;
  cursor_.reset();
  MDB_val key = val_of(stored_key);
  MDB_val reserved{checksum_bytes(value.size) + value.size, nullptr};
  code = mdb_put(txn_, kMainDatabase, &key, &reserved, flags | MDB_RESERVE);
  if (code == 0) write_checked(stored_key, value, reserved.mv_data);
  return code;
}

int WriteTxn::put_marker(std::string_view stored_key) {
  if (const int code = check(stored_key); code != 0) return code;
  cursor_.reset();
  const std::string marker = gap_marker(stored_key);
  MDB_val key = val_of(stored_key);
  MDB_val value = val_of(marker);
  const int code = mdb_put(txn_, kMainDatabase, &key, &value, MDB_NOOVERWRITE);
  return code == MDB_KEYEXIST ? 0 : code;
}

int WriteTxn::is_in_gap(std::string_view stored_key, bool* in_gap) {
  const int code = preserves_gaps_ ? seek_floor(stored_key) : MDB_NOTFOUND;
  *in_gap = code == 0 && at_marker() && key().starts_with(stored_key.substr(0, kRegionBytes));
  return code == MDB_NOTFOUND ? 0 : code;
}

int WriteTxn::erase(std::string_view stored_key) {
  bool in_gap = false;
  if (const int code = is_in_gap(stored_key, &in_gap); code != 0) return code;
  if (in_gap) return MDB_NOTFOUND;
  if (const int code = check(stored_key); code != 0) return code;
  if (!committed_.check_siblings()) return MDB_CORRUPTED;
  cursor_.reset();
  MDB_val key = val_of(stored_key);
  return mdb_del(txn_, kMainDatabase, &key, nullptr);
}

int WriteTxn::seek_entry(std::string_view target) {
  if (const int code = check(target); code != 0) return code;
  cursor_.reset();
  key_ = val_of(target);
  return move(MDB_SET_RANGE);
}

int WriteTxn::last_entry() {
  const int code = check_last();
  return code != 0 ? code : move(MDB_LAST);
}

int WriteTxn::step_entry(bool forward) {
  int code = check(key());
  if (code == 0) code = committed_.step(forward);
  if (code != 0 && code != MDB_NOTFOUND) return code;
  return move(forward ? MDB_NEXT : MDB_PREV);
}

int WriteTxn::skip_markers(bool forward, int code) {
  while (code == 0 && preserves_gaps_ && at_marker()) code = step_entry(forward);
  return code;
}

int WriteTxn::seek(std::string_view target) {
  return skip_markers(true, seek_entry(target));
}

int WriteTxn::last() {
  return skip_markers(false, last_entry());
}

int WriteTxn::step(bool forward) {
  return skip_markers(forward, step_entry(forward));
}

int WriteTxn::seek_floor(std::string_view target) {
  const int code = seek_entry(target);
  if (code == MDB_NOTFOUND) return last_entry();
  return code != 0 || key() == target ? code : step_entry(false);
}

int WriteTxn::value(uint64_t wanted, ByteView* value) {
  return read_checked(key(), text_of(value_), wanted, value) ? 0 : MDB_CORRUPTED;
}

}  // namespace grey::lmdb
