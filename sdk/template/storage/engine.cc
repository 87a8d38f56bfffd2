#include "engine.h"

#include <cstdlib>
#include <filesystem>

#include "grey/glue/engine.h"
#include "grey/glue/sized.h"

namespace mine {
namespace {

using grey::ByteView;
using grey::Status;
using grey::StatusCode;
using grey::WriteKind;

// WAL: readers see a fixed state while others write. NORMAL: only what has to be durable is synced;
// greyd has a log of its own, and writes what a power cut takes once more.
constexpr char kSetUp[] = R"(
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  CREATE TABLE IF NOT EXISTS partitions (
    number INTEGER PRIMARY KEY, space INTEGER, applied_index INTEGER, applied_term INTEGER,
    label BLOB);
  CREATE TABLE IF NOT EXISTS items (
    space INTEGER, key BLOB, value BLOB, PRIMARY KEY (space, key)) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS flushes (count INTEGER);
  INSERT INTO flushes SELECT 0 WHERE NOT EXISTS (SELECT 1 FROM flushes);
  CREATE TABLE IF NOT EXISTS unfinished (space INTEGER PRIMARY KEY, number INTEGER);
  DELETE FROM items WHERE space IN (SELECT space FROM unfinished);
  DELETE FROM unfinished;
)";

// The limits are enforced here because imports and large batches do not pass through try_write.
int put(const Connection& connection, int64_t space, ByteView key, ByteView value) {
  if (!grey::fits(kLimits, key, value)) return SQLITE_TOOBIG;
  Statement put(connection, "INSERT OR REPLACE INTO items VALUES (?1, ?2, ?3)");
  return put.bind(1, space).bind(2, key).bind(3, value).run();
}

int apply(const Connection& connection, int64_t space, const grey::WriteOp& op) {
  if (op.kind == WriteKind::put) return put(connection, space, op.key, op.value);
  if (op.kind == WriteKind::erase) {
    Statement erase(connection, "DELETE FROM items WHERE space = ?1 AND key = ?2");
    return erase.bind(1, space).bind(2, op.key).run();
  }
  Statement erase(connection, "DELETE FROM items WHERE space = ?1 AND key >= ?2 AND key < ?3");
  return erase.bind(1, space).bind(2, op.key).bind(3, op.value).run();
}

}  // namespace

// SQLite writes beside what a crash has left as soon as it reads it. In a copy it may.
Status Engine::open_copy(grey::ErrorText* error) {
  namespace fs = std::filesystem;
  std::error_code unseen;
  if (!fs::exists(file_, unseen)) return grey::make_status(StatusCode::not_found);
  std::error_code failed;
  copy_ = fs::temp_directory_path(failed) / "my_plugin-XXXXXX";
  if (!failed && !::mkdtemp(copy_.data())) failed = std::make_error_code(std::errc::io_error);
  for (const char* part : {"", "-wal"}) {
    if (failed || !fs::exists(file_ + part, failed)) continue;
    fs::copy_file(file_ + part, copy_ + "/items.db" + part, failed);
  }
  if (failed) {
    grey::set_error(error, "cannot copy " + file_ + " to " + copy_ + ": " + failed.message() +
                               " (set TMPDIR to use another directory)");
    return grey::make_status(StatusCode::io_error);
  }
  file_ = copy_ + "/items.db";
  return grey::ok_status();
}

Status Engine::open(const std::string& folder, bool read_only, grey::ErrorText* error) {
  file_ = folder + "/items.db";
  if (read_only) {
    if (const Status status = open_copy(error); !status.ok()) return status;
  }
  int code = writer_.open(file_);
  if (code == SQLITE_OK) code = writer_.run(kSetUp);
  if (code == SQLITE_OK) code = load();
  if (code != SQLITE_OK) grey::set_error(error, file_ + ": " + sqlite3_errstr(code));
  return code == SQLITE_OK ? flush() : to_status(code);
}

void Engine::close() {
  const std::lock_guard lock(mutex_);
  idle_.clear();
  std::error_code ignored;
  if (!copy_.empty()) std::filesystem::remove_all(copy_, ignored);
}

int Engine::load() {
  Statement all(writer_,
                "SELECT number, space, applied_index, applied_term, label FROM partitions");
  int code;
  while ((code = all.step()) == SQLITE_ROW) {
    Partition& partition = partitions_[static_cast<uint32_t>(all.number(0))];
    partition.space = all.number(1);
    partition.applied_index = static_cast<uint64_t>(all.number(2));
    partition.applied_term = static_cast<uint64_t>(all.number(3));
    partition.label = grey::string_of(all.bytes(4));
    last_space_ = std::max(last_space_, partition.space);
  }
  return code == SQLITE_DONE ? SQLITE_OK : code;
}

template <typename Work>
int Engine::transaction(bool durable, const Work& work) {
  int code = writer_.run(durable ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = NORMAL");
  if (code == SQLITE_OK) code = writer_.run("BEGIN IMMEDIATE");
  if (code != SQLITE_OK) return code;
  code = work();
  if (code == SQLITE_OK) code = writer_.run("COMMIT");
  if (code != SQLITE_OK) writer_.run("ROLLBACK");
  return code;
}

int Engine::save(uint32_t number, const Partition& partition) {
  Statement save(writer_, "INSERT OR REPLACE INTO partitions VALUES (?1, ?2, ?3, ?4, ?5)");
  save.bind(1, int64_t{number}).bind(2, partition.space);
  save.bind(3, static_cast<int64_t>(partition.applied_index));
  save.bind(4, static_cast<int64_t>(partition.applied_term));
  return save.bind(5, grey::view_of(partition.label)).run();
}

Status Engine::open_partition(uint32_t number, grey::PartitionState* state) {
  const std::lock_guard lock(mutex_);
  Partition& partition = partitions_[number];
  if (partition.space == 0) partition.space = ++last_space_;
  grey::PartitionState found{};
  if (partition.applied_index != 0) {
    found.exists = 1;
    found.generation = static_cast<uint64_t>(partition.space);
    found.applied_index = partition.applied_index;
    found.applied_term = partition.applied_term;
    found.durable_index = partition.durable_index;
  }
  grey::fill_struct(state, found);
  return grey::ok_status();
}

bool Engine::has(uint32_t number) {
  const std::lock_guard lock(mutex_);
  return partitions_.count(number) != 0;
}

Partition Engine::partition(uint32_t number) {
  const std::lock_guard lock(mutex_);
  const auto found = partitions_.find(number);
  return found == partitions_.end() ? Partition{} : found->second;
}

const std::string& Engine::label(uint32_t number) {
  const std::lock_guard lock(mutex_);
  return partitions_[number].label;
}

// The position goes with the items, so that both are there after a crash, or neither.
Status Engine::write(const grey::WriteBatch& batch) {
  const std::lock_guard alone(writing_);
  if (!has(batch.partition)) return grey::make_status(StatusCode::not_found);
  Partition next = partition(batch.partition);
  next.applied_index = batch.applied_index;
  next.applied_term = batch.applied_term;
  const int result = transaction(false, [&] {
    int code = save(batch.partition, next);
    for (uint32_t i = 0; i < batch.op_count && code == SQLITE_OK; ++i) {
      code = apply(writer_, next.space, batch.ops[i]);
    }
    return code;
  });
  if (result != SQLITE_OK) return to_status(result);
  const std::lock_guard lock(mutex_);
  partitions_[batch.partition] = next;
  return grey::ok_status();
}

Status Engine::get(uint32_t number, ByteView key, grey::ValueSink* sink) {
  const auto connection = reader();
  Statement get(*connection,
                "SELECT value FROM items WHERE key = ?2 AND "
                "space = (SELECT space FROM partitions WHERE number = ?1)");
  const int code = get.bind(1, int64_t{number}).bind(2, key).step();
  if (code == SQLITE_DONE) return grey::make_status(StatusCode::not_found);
  if (code != SQLITE_ROW) return to_status(code);
  sink->value(get.bytes(0));
  return grey::ok_status();
}

// A synced commit has everything before it in the same file, and syncs that, too.
Status Engine::flush() {
  const std::lock_guard alone(writing_);
  const int code =
      transaction(true, [&] { return writer_.run("UPDATE flushes SET count = count + 1"); });
  if (code != SQLITE_OK) return to_status(code);
  const std::lock_guard lock(mutex_);
  for (auto& [number, partition] : partitions_) partition.durable_index = partition.applied_index;
  return grey::ok_status();
}

Status Engine::drop(uint32_t number) {
  const std::lock_guard alone(writing_);
  const int result = transaction(true, [&] {
    Statement items(writer_, "DELETE FROM items WHERE space = ?1");
    Statement itself(writer_, "DELETE FROM partitions WHERE number = ?1");
    int code = forget_unfinished(number, 0);
    if (code == SQLITE_OK) code = items.bind(1, partition(number).space).run();
    return code == SQLITE_OK ? itself.bind(1, int64_t{number}).run() : code;
  });
  if (result != SQLITE_OK) return to_status(result);
  const std::lock_guard lock(mutex_);
  partitions_.erase(number);
  return grey::ok_status();
}

int64_t Engine::new_space() {
  const std::lock_guard lock(mutex_);
  return ++last_space_;
}

Status Engine::add(uint32_t number, int64_t space, const grey::ScanItem* items, uint32_t count) {
  const std::lock_guard alone(writing_);
  return to_status(transaction(false, [&] {
    int code = forget_unfinished(number, space);
    Statement note(writer_, "INSERT OR IGNORE INTO unfinished VALUES (?1, ?2)");
    if (code == SQLITE_OK) code = note.bind(1, space).bind(2, int64_t{number}).run();
    for (uint32_t i = 0; i < count && code == SQLITE_OK; ++i) {
      code = put(writer_, space, items[i].key, items[i].value);
    }
    return code;
  }));
}

// All imports of the partition but the one into `space`.
int Engine::forget_unfinished(uint32_t number, int64_t space) {
  Statement items(writer_,
                  "DELETE FROM items WHERE space IN "
                  "(SELECT space FROM unfinished WHERE number = ?1 AND space <> ?2)");
  Statement itself(writer_, "DELETE FROM unfinished WHERE number = ?1 AND space <> ?2");
  const int code = items.bind(1, int64_t{number}).bind(2, space).run();
  return code == SQLITE_OK ? itself.bind(1, int64_t{number}).bind(2, space).run() : code;
}

Status Engine::commit(uint32_t number, const Partition& imported) {
  const std::lock_guard alone(writing_);
  const int result = transaction(true, [&] {
    Statement old(writer_, "DELETE FROM items WHERE space = ?1");
    Statement done(writer_, "DELETE FROM unfinished WHERE space = ?1");
    int code = old.bind(1, partition(number).space).run();
    if (code == SQLITE_OK) code = done.bind(1, imported.space).run();
    return code == SQLITE_OK ? save(number, imported) : code;
  });
  if (result != SQLITE_OK) return to_status(result);
  const std::lock_guard lock(mutex_);
  partitions_[number] = imported;
  return grey::ok_status();
}

Status Engine::verify(grey::ErrorText* error) {
  const auto connection = reader();
  Statement check(*connection, "PRAGMA integrity_check(1)");
  if (check.step() == SQLITE_ROW && grey::text_of(check.bytes(0)) == "ok") return grey::ok_status();
  grey::set_error(error, file_ + ": " + grey::string_of(check.bytes(0)));
  return grey::make_status(StatusCode::corruption, "the database is corrupt");
}

std::shared_ptr<Connection> Engine::reader() {
  std::unique_ptr<Connection> connection;
  {
    const std::lock_guard lock(mutex_);
    if (!idle_.empty()) {
      connection = std::move(idle_.back());
      idle_.pop_back();
    }
  }
  if (!connection) {
    connection = std::make_unique<Connection>();
    connection->open(file_);
  }
  return {connection.release(), [this](Connection* back) {
            std::unique_ptr<Connection> owned(back);
            // One that could not be opened, or is still in a transaction, would mislead the next.
            if (!back->is_idle()) return;
            const std::lock_guard lock(mutex_);
            idle_.push_back(std::move(owned));
          }};
}

uint64_t Engine::used_bytes() {
  std::error_code ignored;
  uint64_t bytes = 0;
  for (const char* end : {"", "-wal"}) {
    const auto size = std::filesystem::file_size(file_ + end, ignored);
    if (!ignored) bytes += size;
  }
  return bytes;
}

}  // namespace mine
