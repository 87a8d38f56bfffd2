#include "rocks_open_check.h"

#include <rocksdb/metadata.h>

#include <algorithm>
#include <memory>
#include <set>
#include <vector>

#include "rocks_flush_marker.h"
#include "rocks_open.h"

namespace grey::rocks {
namespace {

// RocksDB replaces this MANIFEST before it writes a table. Tables beside it belong to an earlier
// database: versions up to 0.4.0 created a new one over a database that had lost CURRENT.
constexpr char kInitialManifest[] = "MANIFEST-000001";

// These are written only after CURRENT is durable, so an interrupted creation leaves none.
bool is_from_opened_database(const std::string& name) {
  return name.ends_with(".sst") || name.ends_with(".log");
}

}  // namespace

rocksdb::Status check_before_open(const rocksdb::Options& options, const std::string& path) {
  if (options.env->FileExists(path).IsNotFound()) return rocksdb::Status::OK();
  std::vector<std::string> names;
  rocksdb::Status status = options.env->GetChildren(path, &names);
  // RocksDB reports a directory without read permission as missing.
  if (status.IsNotFound()) return rocksdb::Status::IOError("cannot list the directory");
  if (!status.ok() || std::ranges::none_of(names, is_from_opened_database)) return status;
  if (std::ranges::count(names, "CURRENT") == 0) {
    return rocksdb::Status::Corruption(path + "/CURRENT is missing");
  }
  // These keep state about the database that is opened next.
  rocksdb::Options probe = options;
  probe.listeners.clear();
  probe.sst_file_manager.reset();
  std::unique_ptr<rocksdb::DB> db;
  status = open_rocksdb(probe, path, OpenMode::read_only, &db);
  return status.ok() ? check_manifest_is_complete(db.get()) : status;
}

rocksdb::Status check_manifest_is_complete(rocksdb::DB* db) {
  const std::string& path = db->GetName();
  std::vector<std::string> names;
  std::string manifest;
  rocksdb::Status status = db->GetEnv()->GetChildren(path, &names);
  if (status.ok()) status = rocksdb::ReadFileToString(db->GetEnv(), path + "/CURRENT", &manifest);
  if (!status.ok()) return status;
  std::erase(manifest, '\n');

  uint64_t flushed = 0;
  std::set<std::string> unlisted;
  for (const std::string& name : names) {
    flushed = std::max(flushed, FlushMarker::parse(name).value_or(0));
    if (name.ends_with(".sst")) unlisted.insert(name);
  }
  std::vector<rocksdb::LiveFileMetaData> tables;
  db->GetLiveFilesMetaData(&tables);
  for (const auto& table : tables) unlisted.erase(table.relative_filename);

  // A crash leaves unlisted tables too, but none whose writes were reported as durable.
  const bool has_lost_records =
      db->GetLatestSequenceNumber() < flushed || (manifest == kInitialManifest && tables.empty());
  if (unlisted.empty() || !has_lost_records) return status;
  return rocksdb::Status::Corruption(
      path + "/" + manifest + " was truncated or replaced, and omits " +
      std::to_string(unlisted.size()) + " of the table files, such as " + *unlisted.begin());
}

}  // namespace grey::rocks
