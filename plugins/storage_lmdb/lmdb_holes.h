// Returns the free pages of the data file to the file system by punching holes. LMDB never shrinks
// its file, so the consensus log could not use the space of deleted data otherwise.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_HOLES_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_HOLES_H_

#include <lmdb.h>

#include <cstdint>

namespace grey::lmdb {

// Disk space that the data file occupies: its length less its holes.
uint64_t allocated_bytes(MDB_env* env);

// Deallocates exactly the pages that the next write transaction would be allowed to overwrite.
// `txn` reads the newest state, and the caller excludes writers. `pinned` is set if a reader keeps
// further free pages in use. Returns an LMDB or errno code. Blocking.
int punch_free_pages(MDB_txn* txn, bool* pinned);

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_HOLES_H_
