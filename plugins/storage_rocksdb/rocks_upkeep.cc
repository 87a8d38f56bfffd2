#include "rocks_upkeep.h"

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>
#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "encryption/database_files.h"
#include "grey/glue/finding.h"
#include "rocks_open.h"
#include "rocks_open_check.h"
#include "rocks_options.h"

namespace grey::rocks {
namespace {

constexpr char kRemedy[] =
    "repair moves the database aside; its data is rebuilt from the consensus log and the other "
    "replicas";

// RocksDB names file and place in its words, if it knows them: "... in FOLDER/000012.sst offset 77
// size 8192".
void tell_of(const std::string& words, const std::string& folder, std::string path,
             Examiner* examiner) {
  uint64_t offset = kWholeFile;
  const size_t named = words.find(folder + "/");
  if (named != std::string::npos) {
    const size_t begin = named + folder.size() + 1;
    const size_t end = std::min(words.find_first_of(" :", begin), words.size());
    path = std::string(kDatabaseFolder) + "/" + words.substr(begin, end - begin);
    constexpr std::string_view kOffset = " offset ";
    const char* last = words.data() + words.size();
    if (words.compare(end, kOffset.size(), kOffset) == 0) {
      (void)std::from_chars(words.data() + end + kOffset.size(), last, offset);
    }
  }
  tell(examiner, Damage::mendable, path, words, kRemedy, offset);
}

// Says nothing about the data, only about this attempt to read it.
bool is_passing(const rocksdb::Status& status) {
  const StatusCode code = to_status(status).code;
  const bool may_not = status.ToString().find(std::strerror(EACCES)) != std::string::npos;
  return may_not || lacks_key(status) || code == StatusCode::busy || code == StatusCode::no_space;
}

}  // namespace

Status RocksUpkeep::check(Examiner* examiner, ErrorText* error) noexcept {
  char path[4096];
  const Status status = host_->files()->absolute_path(kDatabaseFolder, path, sizeof(path));
  if (!status.ok()) return status;
  DatabaseFiles files(host_, path);
  if (const Status keys = files.check_keys(error); !keys.ok()) return keys;
  const rocksdb::Options options = files.options();
  std::unique_ptr<rocksdb::DB> db;
  const auto words = [&](const rocksdb::Status& of) { return files.printable(of.ToString()); };
  rocksdb::Status opened = open_rocksdb(options, path, OpenMode::read_only, &db);
  if (opened.ok()) opened = check_manifest_is_complete(db.get());
  if (!opened.ok()) {
    if (is_passing(opened)) {
      set_error(error, "cannot open RocksDB in " + std::string(path) + ": " + opened.ToString());
      return to_status(opened);
    }
    tell_of(words(opened), path, kDatabaseFolder, examiner);
    return ok_status();
  }
  std::vector<rocksdb::LiveFileMetaData> tables;
  db->GetLiveFilesMetaData(&tables);
  uint64_t total = 0;
  for (const rocksdb::LiveFileMetaData& table : tables) total += table.size;
  uint64_t done = 0;
  for (const rocksdb::LiveFileMetaData& table : tables) {
    examiner->progress("storage engine, bytes", done, total);
    rocksdb::SstFileReader reader(options);
    rocksdb::Status read = reader.Open(table.db_path + table.name);
    if (read.ok()) read = reader.VerifyChecksum();
    if (!read.ok()) tell_of(words(read), path, kDatabaseFolder + table.name, examiner);
    done += table.size;
  }
  examiner->progress("storage engine, bytes", done, total);
  // Opens each of them as a node does, which sees that it is the one that is listed.
  rocksdb::TablePropertiesCollection properties;
  const rocksdb::Status listed = db->GetPropertiesOfAllTables(&properties);
  if (!listed.ok()) tell_of(words(listed), path, kDatabaseFolder, examiner);
  return ok_status();
}

Status RocksUpkeep::repair(Examiner* examiner, ErrorText* error) noexcept {
  char path[4096];
  Status status = host_->files()->absolute_path(kDatabaseFolder, path, sizeof(path));
  if (status.ok()) status = DatabaseFiles(host_, path).check_keys(error);
  return status.ok() ? examiner->set_aside(kDatabaseFolder) : status;
}

// RocksDB goes by the numbers of the writes in the tables. Those of an imported table stand in the
// list that it gives up; a node that is alone has never had one.
Status RocksUpkeep::Remains::salvage(Examiner* examiner, ErrorText* error) noexcept {
  char path[4096];
  const Status found = host_->files()->absolute_path(kDatabaseFolder, path, sizeof(path));
  if (!found.ok()) return found;
  DatabaseFiles files(host_, path);
  if (const Status keys = files.check_keys(error); !keys.ok()) return keys;
  const rocksdb::Options options = files.options();
  rocksdb::Status status = rocksdb::RepairDB(path, options);
  const Status kept = examiner->set_aside((std::string(kDatabaseFolder) + "/lost").c_str());
  if (!kept.ok()) return kept;
  std::unique_ptr<rocksdb::DB> db;
  if (status.ok()) status = open_rocksdb(options, path, OpenMode::read_only, &db);
  if (status.ok()) status = db->VerifyChecksum();
  return status.ok() ? ok_status() : examiner->set_aside(kDatabaseFolder);
}

}  // namespace grey::rocks
