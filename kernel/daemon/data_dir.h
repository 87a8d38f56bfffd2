#ifndef GREY_KERNEL_DAEMON_DATA_DIR_H_
#define GREY_KERNEL_DAEMON_DATA_DIR_H_

#include <memory>
#include <string>
#include <string_view>

#include "daemon/data_engines.h"

namespace greyd {

// Names the level of what the directory holds, and the engines that wrote it.
inline constexpr char kFormatName[] = "FORMAT";
inline constexpr size_t kMaxFormatBytes = 4096;
// Stands there in place of FORMAT while a backup is being restored.
inline constexpr char kHalfRestoredName[] = "FORMAT.restoring";

// A node's data directory, held by this process alone for as long as the object lives.
class DataDir {
 public:
  // Makes the directory (mode 0750) if it is missing, locks it, and writes or checks its FORMAT.
  // `engines` are noted in a new one; of one that has data, ask data_conflicts() before.
  // Refuses, with a sentence in `error`: one that another process holds (naming its pid), one of a
  // level that this build does not read, and one that has files but no FORMAT, which is somebody
  // else's; `in_vain`, if given, says whether it would do so again. Blocking.
  static std::unique_ptr<DataDir> open(const std::string& path, const std::string& version,
                                       const DataEngines& engines, std::string* error,
                                       bool* in_vain = nullptr);
  // Takes the lock of a directory as it stands, whatever is in it, and changes nothing but the
  // content of LOCK, and not even that where nothing can be written. Without a readable FORMAT,
  // level() is the highest. For whoever checks or mends it. Null with `error`. Blocking.
  static std::unique_ptr<DataDir> hold(const std::string& path, std::string* error);
  ~DataDir();
  DataDir(const DataDir&) = delete;
  DataDir& operator=(const DataDir&) = delete;

  const std::string& path() const { return path_; }  // absolute
  // The highest feature level that anything in it may have, when it was opened.
  uint32_t level() const { return level_; }
  // Writes a higher one into FORMAT, durably. Empty, or a sentence. Blocking.
  std::string raise_level(uint32_t level) const;

  // Whether anything but the kernel's own files stands in it.
  bool has_data() const;
  // Whether a restore has begun there and not come to its end: then greyd does not start on it.
  bool is_half_restored() const;

 private:
  DataDir(std::string path, int lock_fd) : path_(std::move(path)), lock_fd_(lock_fd) {}

  const std::string path_;
  const int lock_fd_;
  uint32_t level_ = 0;
};

// Empty, or a sentence when the disk of `path` is so small that full it might not get free again by
// deletes: tables and the log need room to let go of anything.
std::string space_warning(const std::string& path);

// Why a start would refuse a directory without FORMAT, or "". Skips one that cannot be read.
std::string foreign_directory_problem(const std::string& path);

// The content of FORMAT, see docs/formats/data-directory.md.
std::string format_text(uint32_t level, const std::string& version, const DataEngines& engines);

// Reads the level in the content of a FORMAT file. False with a sentence, to be put behind the
// file's name, if it is damaged (then `level` is 0) or this build does not read that level.
bool read_level(std::string_view content, uint32_t* level, std::string* problem);
bool is_valid_format(std::string_view content, std::string* problem);

// Whether the content of a FORMAT file, even a corrupt one, marks the directory as encrypted.
bool is_encrypted_format(std::string_view content);
// Adds that mark to valid content. It does not affect read_level().
std::string encrypted_format(std::string_view content);

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_DATA_DIR_H_
