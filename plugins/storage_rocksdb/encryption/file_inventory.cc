#include "encryption/file_inventory.h"

#include <filesystem>
#include <utility>

#include "rocks_table.h"

namespace grey::rocks {
namespace {

using rocksdb::IOStatus;

constexpr std::string_view kTrashSuffix = ".trash";

}  // namespace

FileInventory::FileInventory(std::shared_ptr<rocksdb::FileSystem> disk, std::string directory)
    : disk_(std::move(disk)), directory_(std::move(directory)) {}

// Tables move from the import directory into the database, and then to the trash. Looking in that
// order finds a table that moves meanwhile.
IOStatus FileInventory::list(StoredFiles* files) {
  const std::lock_guard lock(mutex_);
  files->clear();
  IOStatus status = add_directory(directory_ + kTableFolder, files);
  if (status.ok()) status = add_directory(directory_, files);
  // A directory listing may miss both names of a file that is being renamed.
  for (const auto& [path, file] : previous_) {
    if (status.ok()) status = add_file(path, files);
  }
  if (status.ok()) previous_ = *files;
  return status;
}

void FileInventory::forget() {
  const std::lock_guard lock(mutex_);
  previous_.clear();
}

IOStatus FileInventory::add_directory(const std::string& directory, StoredFiles* files) const {
  std::error_code fault;
  std::filesystem::directory_iterator entry(directory, fault);
  if (fault == std::errc::no_such_file_or_directory || fault == std::errc::not_a_directory) {
    return IOStatus::OK();
  }
  for (; !fault && entry != std::filesystem::directory_iterator(); entry.increment(fault)) {
    std::string path = entry->path().string();
    std::error_code deleted;
    IOStatus status;
    if (!entry->is_directory(deleted)) {
      if (path.ends_with(kTrashSuffix)) path.resize(path.size() - kTrashSuffix.size());
      status = add_file(path, files);
    } else if (!entry->is_symlink(deleted) && !path.ends_with("/lost+found")) {
      status = add_directory(path, files);
    }
    if (!status.ok()) return status;
  }
  return fault ? IOStatus::IOError("cannot list " + directory, fault.message()) : IOStatus::OK();
}

IOStatus FileInventory::add_file(const std::string& path, StoredFiles* files) const {
  if (is_bookkeeping_file(path) || files->contains(path)) return IOStatus::OK();
  StoredFile file;
  const auto known = previous_.find(path);
  for (const std::string& name : {path, path + std::string(kTrashSuffix)}) {
    IOStatus status = disk_->GetFileSize(name, {}, &file.bytes, nullptr);
    if (status.ok() && file.bytes == 0) break;
    // The name of a table is not reused while the database is open.
    if (status.ok() && known != previous_.end() && known->second.bytes == file.bytes &&
        file.bytes > kFileHeaderBytes && path.ends_with(".sst")) {
      file.header = known->second.header;
    }
    if (status.ok() && file.header.kind == FileHeader::Kind::corrupt) {
      status = read_file_header(disk_.get(), name, &file.header);
    }
    if (status.IsPathNotFound()) continue;
    if (status.IsNoSpace()) return status;               // no file descriptor is left
    if (file.bytes == 0) file.bytes = kFileHeaderBytes;  // an unknown size must not count as none
    if (file.header.kind != FileHeader::Kind::torn) files->emplace(path, file);
    break;
  }
  return IOStatus::OK();
}

}  // namespace grey::rocks
