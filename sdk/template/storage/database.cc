#include "database.h"

#include "grey/glue/status.h"

namespace mine {

grey::Status to_status(int code) {
  using grey::StatusCode;
  switch (code & 0xFF) {
    case SQLITE_OK:
    case SQLITE_ROW:
    case SQLITE_DONE:
      return grey::ok_status();
    case SQLITE_FULL:
      return grey::make_status(StatusCode::no_space, "the disk is full");
    case SQLITE_TOOBIG:
      return grey::make_status(StatusCode::too_large, "the key or value is too large");
    case SQLITE_BUSY:
      return grey::make_status(StatusCode::busy, "the database is locked");
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return grey::make_status(StatusCode::corruption, "the database is corrupt");
    default:
      return grey::make_status(StatusCode::io_error, sqlite3_errstr(code));
  }
}

int Connection::open(const std::string& file) {
  const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_FULLMUTEX;
  const int code = sqlite3_open_v2(file.c_str(), &handle_, flags, nullptr);
  sqlite3_busy_timeout(handle_, 10'000);
  return code;
}

Statement& Statement::bind(int at, grey::ByteView bytes) {
  // An address is wanted also for what is empty, or it would be NULL.
  const void* data = bytes.size == 0 ? "" : static_cast<const void*>(bytes.data);
  return note(sqlite3_bind_blob64(handle_, at, data, bytes.size, SQLITE_STATIC));
}

int Statement::run() {
  const int code = step();
  return code == SQLITE_DONE ? SQLITE_OK : code;
}

grey::ByteView Statement::bytes(int column) {
  const auto* data = static_cast<const uint8_t*>(sqlite3_column_blob(handle_, column));
  return {data, static_cast<uint64_t>(sqlite3_column_bytes(handle_, column))};
}

}  // namespace mine
