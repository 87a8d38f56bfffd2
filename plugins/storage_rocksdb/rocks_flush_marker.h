// Records the last flushed sequence number outside the MANIFEST, in the name of an empty file
// (docs/formats/rocksdb-keys.md). Without it, a truncated MANIFEST looks like a crash in a flush.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_FLUSH_MARKER_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_FLUSH_MARKER_H_

#include <rocksdb/db.h>

#include <cstdint>
#include <optional>
#include <string_view>

namespace grey::rocks {

// All methods block. One thread at a time. Errors are ignored, because a full disk must not stop
// the engine and an outdated marker is still a valid lower bound.
class FlushMarker {
 public:
  // Empty if `file_name` is not that of a marker.
  static std::optional<uint64_t> parse(std::string_view file_name);

  // Call after opening the database, before any write. A repair may have lowered the number.
  void reset(rocksdb::DB* db);
  // Call after a flush, before reporting its writes as durable.
  void advance(rocksdb::DB* db);

 private:
  void store(rocksdb::DB* db, uint64_t sequence);

  uint64_t sequence_ = 0;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_FLUSH_MARKER_H_
