#include "lmdb_holes.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <sstream>
#include <string>
#include <vector>

namespace grey::lmdb {
namespace {

constexpr MDB_dbi kFreeListDatabase = 0;
constexpr size_t kMetaPageCount = 2;

// LMDB exposes its reader table only as lines of "pid thread transaction".
size_t oldest_reader(MDB_txn* txn) {
  size_t oldest = mdb_txn_id(txn);
  const auto visit = [](const char* line, void* context) {
    auto* lowest = static_cast<size_t*>(context);
    std::istringstream fields(line);
    std::string ignored;
    size_t id = 0;
    if (fields >> ignored >> ignored >> id) *lowest = std::min(*lowest, id);
    return 0;
  };
  return mdb_reader_list(mdb_txn_env(txn), visit, &oldest) < 0 ? 0 : oldest;
}

size_t word_at(const MDB_val& bytes, size_t index) {
  size_t word = 0;
  std::memcpy(&word, static_cast<const char*>(bytes.mv_data) + index * sizeof(word), sizeof(word));
  return word;
}

// A free-list record is a count followed by page numbers.
int mark_pages(const MDB_val& record, std::vector<bool>* reusable) {
  const size_t words = record.mv_size / sizeof(size_t);
  if (words == 0 || word_at(record, 0) >= words) return MDB_CORRUPTED;
  for (size_t i = word_at(record, 0); i > 0; --i) {
    const size_t page = word_at(record, i);
    if (page < kMetaPageCount || page >= reusable->size()) return MDB_CORRUPTED;
    (*reusable)[page] = true;
  }
  return 0;
}

// The key of a record is the transaction that freed its pages.
int mark_freed_before(MDB_txn* txn, size_t oldest, std::vector<bool>* reusable) {
  MDB_cursor* cursor = nullptr;
  int code = mdb_cursor_open(txn, kFreeListDatabase, &cursor);
  if (code != 0) return code;
  while (code == 0) {
    MDB_val key{};
    MDB_val record{};
    code = mdb_cursor_get(cursor, &key, &record, MDB_NEXT);
    if (code == 0 && key.mv_size != sizeof(size_t)) code = MDB_CORRUPTED;
    if (code == 0 && word_at(key, 0) < oldest) code = mark_pages(record, reusable);
  }
  mdb_cursor_close(cursor);
  return code == MDB_NOTFOUND ? 0 : code;
}

}  // namespace

uint64_t allocated_bytes(MDB_env* env) {
  int file = -1;
  struct stat facts = {};
  if (mdb_env_get_fd(env, &file) != 0 || ::fstat(file, &facts) != 0) return 0;
  return static_cast<uint64_t>(facts.st_blocks) * S_BLKSIZE;
}

int punch_free_pages(MDB_txn* txn, bool* pinned) {
  MDB_env* env = mdb_txn_env(txn);
  MDB_envinfo info{};
  MDB_stat layout{};
  int file = -1;
  mdb_env_info(env, &info);
  mdb_env_stat(env, &layout);
  mdb_env_get_fd(env, &file);
  const size_t oldest = oldest_reader(txn);
  *pinned = oldest < mdb_txn_id(txn);
  std::vector<bool> reusable(info.me_last_pgno + 1);
  if (const int code = mark_freed_before(txn, oldest, &reusable); code != 0) return code;
  auto first = std::find(reusable.begin(), reusable.end(), true);
  while (first != reusable.end()) {
    const auto end = std::find(first, reusable.end(), false);
    const off_t offset = (first - reusable.begin()) * layout.ms_psize;
    const off_t length = (end - first) * layout.ms_psize;
    if (::fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, length) != 0) {
      return errno;
    }
    first = std::find(end, reusable.end(), true);
  }
  return 0;
}

}  // namespace grey::lmdb
