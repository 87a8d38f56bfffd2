#include "log/encryption/stray_files.h"

#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "log/log_format.h"

namespace grey::raft {
namespace {

constexpr size_t kMaxStrayDirectories = 256;

bool is_lane_file_name(std::string_view name) {
  return name == "manifest" || name == "manifest.new" || name == "tail" ||
         name.starts_with("segment-") || name.starts_with("damaged-");
}

class StraySearch final : public FileVisitor {
 public:
  explicit StraySearch(size_t lanes) {
    for (uint32_t lane = 0; lane < lanes; ++lane) lanes_.insert(lane_folder(lane));
    pending_.insert(pending_.end(), lanes_.begin(), lanes_.end());
  }

  StrayFiles run(Files* files) {
    while (!pending_.empty()) {
      directory_ = std::move(pending_.back());
      pending_.pop_back();
      const Status status = files->list(directory_.c_str(), this);
      // Only root can read the lost+found of a mounted file system.
      if (!status.ok() && status.code != StatusCode::not_found &&
          !directory_.ends_with("/lost+found")) {
        add(directory_, 1);
      }
    }
    return found_;
  }

  void entry(const char* name, uint64_t size, bool is_directory) noexcept override {
    const std::string path = directory_ + "/" + name;
    if (!is_directory) {
      const bool is_own = path == kLogFormatPath || path == std::string(kLogFormatPath) + ".new" ||
                          (lanes_.contains(directory_) && is_lane_file_name(name));
      if (!is_own) add(path, size);
    } else if (lanes_.contains(path)) {
      return;
    } else if (++other_directories_ <= kMaxStrayDirectories) {
      pending_.push_back(path);
    } else {
      add(path, 1);
    }
  }

 private:
  void add(const std::string& path, uint64_t size) {
    if (found_.example.empty() || (found_.bytes == 0 && size != 0)) found_.example = path;
    found_.bytes += size;
  }

  std::set<std::string> lanes_;
  std::vector<std::string> pending_{kLogFolder};
  std::string directory_;
  size_t other_directories_ = 0;
  StrayFiles found_;
};

}  // namespace

StrayFiles find_stray_files(Files* files, size_t lanes) {
  return StraySearch(lanes).run(files);
}

}  // namespace grey::raft
