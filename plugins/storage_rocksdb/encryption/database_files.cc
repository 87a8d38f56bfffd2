#include "encryption/database_files.h"

#include <cinttypes>
#include <cstdio>
#include <set>

#include "rocks_footer.h"
#include "rocks_log.h"
#include "rocks_options.h"
#include "rocks_page_cache.h"

namespace grey::rocks {
namespace {

std::string missing_key_message(const std::string& path, uint64_t key_id, bool has_keys) {
  if (!has_keys) {
    return path +
           " is encrypted, but encryption is not enabled; set "
           "security.encryption.key_provider. Nothing was changed";
  }
  char id[17];
  std::snprintf(id, sizeof(id), "%016" PRIx64, key_id);
  return path + " is encrypted with data key " + id +
         ", which is not in this node's key ring; restore the keyring file that belongs to this "
         "data. Nothing was changed";
}

}  // namespace

DatabaseFiles::DatabaseFiles(Host* host, const std::string& directory)
    : host_(host),
      keys_(query_interface<DataKeys>(host)),
      inventory_(disk_file_system(), directory) {
  if (!keys_) return;
  encrypted_ = std::make_shared<EncryptedFileSystem>(disk_file_system(), keys());
  env_ = rocksdb::NewCompositeEnv(with_footer_check(encrypted_));
}

Status DatabaseFiles::check_keys(ErrorText* error) {
  StoredFiles files;
  const rocksdb::Status listed = inventory_.list(&files);
  inventory_.forget();  // opening the database deletes leftovers, and may reuse their names
  if (!listed.ok() && keys_) {
    set_error(error, "cannot check the keys of the RocksDB files: " + listed.ToString());
    return to_status(listed);
  }
  std::set<uint64_t> checked;
  for (const auto& [path, file] : files) {
    const FileHeader& header = file.header;
    if (header.kind == FileHeader::Kind::newer_version) {
      set_error(error, path + " was encrypted by a newer release; use that release");
      return make_status(StatusCode::incompatible, "unknown encrypted file format");
    }
    if (header.kind != FileHeader::Kind::encrypted || !checked.insert(header.key_id).second)
      continue;
    if (keys_ && FileCipher(nullptr).derive_key(keys(), header).ok()) continue;
    set_error(error, missing_key_message(path, header.key_id, keys() != nullptr));
    return make_status(StatusCode::permission_denied, "the key of a RocksDB file is missing");
  }
  return ok_status();
}

// The SstFileManager keeps the plain file system: it only measures, truncates and deletes files.
rocksdb::Options DatabaseFiles::options() const {
  rocksdb::Options options = make_options(host_->config());
  options.info_log = std::make_shared<HostLogger>(host_->log(), keys() != nullptr);
  if (env_) options.env = env_.get();
  return options;
}

std::string DatabaseFiles::printable(const std::string& message) const {
  return keys_ ? without_user_keys(message) : message;
}

}  // namespace grey::rocks
