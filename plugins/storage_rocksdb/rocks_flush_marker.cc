#include "rocks_flush_marker.h"

#include <fcntl.h>
#include <rocksdb/metadata.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <string>
#include <vector>

namespace grey::rocks {
namespace {

constexpr std::string_view kFlushMarkerPrefix = "FLUSHED-";

std::string flush_marker_path(rocksdb::DB* db, uint64_t sequence) {
  return db->GetName() + "/" + std::string(kFlushMarkerPrefix) + std::to_string(sequence);
}

}  // namespace

std::optional<uint64_t> FlushMarker::parse(std::string_view file_name) {
  if (!file_name.starts_with(kFlushMarkerPrefix)) return std::nullopt;
  file_name.remove_prefix(kFlushMarkerPrefix.size());
  uint64_t sequence = 0;
  const char* end = file_name.data() + file_name.size();
  const auto [stop, code] = std::from_chars(file_name.data(), end, sequence);
  if (code != std::errc() || stop != end) return std::nullopt;
  return sequence;
}

void FlushMarker::reset(rocksdb::DB* db) {
  sequence_ = db->GetLatestSequenceNumber();
  store(db, sequence_);
  std::vector<std::string> names;
  db->GetEnv()->GetChildren(db->GetName(), &names).PermitUncheckedError();
  for (const std::string& name : names) {
    const uint64_t found = parse(name).value_or(sequence_);
    if (found != sequence_) ::unlink(flush_marker_path(db, found).c_str());
  }
}

// The MANIFEST records the numbers in tables, which may be lower than that of the last write.
void FlushMarker::advance(rocksdb::DB* db) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  db->GetLiveFilesMetaData(&tables);
  uint64_t highest = sequence_;
  for (const auto& table : tables) highest = std::max(highest, table.largest_seqno);
  if (highest != sequence_) store(db, highest);
}

// Bypasses RocksDB's file system, which would add an encryption header.
void FlushMarker::store(rocksdb::DB* db, uint64_t sequence) {
  const std::string path = flush_marker_path(db, sequence);
  if (std::rename(flush_marker_path(db, sequence_).c_str(), path.c_str()) != 0) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
    if (file < 0) return;
    ::close(file);
  }
  sequence_ = sequence;
}

}  // namespace grey::rocks
