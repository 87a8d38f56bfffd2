#include "log/encryption/segment_files.h"

#include <charconv>
#include <cstdio>
#include <string_view>

#include "grey/glue/mark.h"

namespace grey::raft {
namespace {

// No manifest lists a file that was set aside, so its name holds its oldest key.
constexpr std::string_view kKeyInName = "-key-";

uint64_t key_in_name(std::string_view name) {
  const size_t at = name.find(kKeyInName);
  if (at == std::string_view::npos) return 0;
  uint64_t key = 0;
  std::from_chars(name.data() + at + kKeyInName.size(), name.data() + name.size(), key);
  return key;
}

struct SegmentSizes final : FileVisitor {
  std::map<std::string, uint64_t> by_name;
  void entry(const char* name, uint64_t size, bool) noexcept override {
    const std::string_view text(name);
    if (text.starts_with("segment-") || text.starts_with("damaged-")) by_name[name] = size;
  }
};

}  // namespace

void report_obstacle(const std::string& text, EncryptionUsage* usage) {
  if (usage->obstacle[0] != '\0') return;
  std::snprintf(usage->obstacle, sizeof(usage->obstacle), "%s", text.c_str());
}

void SegmentFiles::track(const SegmentInfo& segment) {
  if (!keys_) return;
  const std::lock_guard lock(mutex_);
  oldest_keys_[segment_path(folder_, segment.file)] = segment.oldest_key;
}

// An outdated file is zeroed and not replaced, because a full disk has no space for a new one.
Status SegmentFiles::prepare(const SegmentInfo& segment) {
  const std::string path = segment_path(folder_, segment.file);
  bool is_outdated = false;
  if (keys_) {
    const std::lock_guard lock(mutex_);
    if (!oldest_keys_.contains(path)) {
      // The name may belong to a leftover file that could not be removed earlier.
      const Status removed = files_->remove(path.c_str());
      if (!removed.ok() && removed.code != StatusCode::not_found) return removed;
      oldest_keys_[path] = segment.oldest_key;
    }
    is_outdated = oldest_keys_[path] != segment.oldest_key;
  }
  if (is_outdated) GREY_MARK("encryption: a file is zeroed before its reuse");
  const OldContent old_content = is_outdated ? OldContent::erase : OldContent::keep;
  const Status status = write_out(files_, folder_, path, segment.size, old_content);
  if (status.ok()) track(segment);
  return status;
}

void SegmentFiles::remove(const std::string& path) {
  const std::lock_guard lock(mutex_);
  oldest_keys_.erase(path);
  // A power loss must not bring back a file that add_usage() no longer counts.
  if (files_->remove(path.c_str()).ok() && keys_) (void)files_->sync_directory(folder_.c_str());
}

Status SegmentFiles::set_aside(const SegmentInfo& segment) {
  const std::string path = segment_path(folder_, segment.file);
  std::string target = folder_ + "/damaged-" + std::to_string(segment.generation);
  if (segment.oldest_key != 0) target.append(kKeyInName).append(std::to_string(segment.oldest_key));
  const std::lock_guard lock(mutex_);
  oldest_keys_.erase(path);
  return files_->rename(path.c_str(), target.c_str());
}

Status SegmentFiles::add_usage(EncryptionUsage* usage) const {
  const std::lock_guard lock(mutex_);
  SegmentSizes found;
  const Status status = files_->list(folder_.c_str(), &found);
  if (!status.ok() && status.code != StatusCode::not_found) return status;
  const uint64_t active_key = keys_->active_key();
  for (const auto& [name, size] : found.by_name) {
    const std::string path = folder_ + "/" + name;
    const auto tracked = oldest_keys_.find(path);
    const uint64_t key = tracked != oldest_keys_.end() ? tracked->second : key_in_name(name);
    if (key == active_key) {
      usage->active_key_bytes += size;
      continue;
    }
    (key == 0 ? usage->plaintext_bytes : usage->old_key_bytes) += size;
    if (name.starts_with("damaged-")) {
      report_obstacle(path +
                          " was set aside after corruption and is never rewritten; delete the "
                          "damaged-* files once this node's replicas have caught up",
                      usage);
    } else if (tracked == oldest_keys_.end()) {
      report_obstacle(path + " is not part of the Raft log; restart this node to remove it", usage);
    }
  }
  return ok_status();
}

// Writes in flight need no report. They go to the current segment, which keeps all keys since its
// oldest one, and that key is no later than the key of a segment that is being prepared.
Status SegmentFiles::visit_key_uses(DataKeyVisitor* visitor) const {
  std::unique_lock lock(mutex_);
  SegmentSizes found;
  const Status status = files_->list(folder_.c_str(), &found);
  if (!status.ok()) return status;
  for (const auto& [path, key] : oldest_keys_) visitor->uses_keys_since(path.c_str(), key);
  for (const auto& [name, size] : found.by_name) {
    const std::string path = folder_ + "/" + name;
    if (!oldest_keys_.contains(path)) visitor->uses_keys_since(path.c_str(), key_in_name(name));
  }
  lock.unlock();
  // A start needs every key that the stored manifest names.
  const Result<Manifest> manifest = load_manifest(files_, folder_);
  if (!manifest.ok()) return manifest.status();
  for (const SegmentInfo& segment : manifest.value().segments) {
    visitor->uses_keys_since(manifest_path(folder_).c_str(), segment.oldest_key);
  }
  return files_->sync_directory(folder_.c_str());
}

}  // namespace grey::raft
