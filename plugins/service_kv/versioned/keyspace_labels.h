// Bounds the number of keyspaces that metrics name at a time.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_LABELS_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_LABELS_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

namespace grey::kv {

inline constexpr size_t kMaxLabelledKeyspaces = 256;
// Counts for all further keyspaces. It is not a valid name.
inline constexpr std::string_view kOtherKeyspaces = "(other)";

inline std::string keyspace_label(std::string_view name) {
  return std::string("keyspace=\"").append(name) + '"';
}

// Any thread.
class KeyspaceLabels {
 public:
  // A name keeps its place while a copy of its claim exists. A claim must not outlive this.
  using Claim = std::shared_ptr<const void>;

  // Null if all places are taken by other names.
  Claim admit(std::string_view name) {
    const std::lock_guard lock(mutex_);
    auto entry = holders_.find(name);
    if (entry == holders_.end()) {
      if (holders_.size() == kMaxLabelledKeyspaces) return nullptr;
      entry = holders_.emplace(name, 0).first;
    }
    ++entry->second;
    return {this, [this, entry](const void*) { release(entry); }};
  }

 private:
  using Holders = std::map<std::string, size_t, std::less<>>;

  void release(Holders::iterator entry) {
    const std::lock_guard lock(mutex_);
    if (--entry->second == 0) holders_.erase(entry);
  }

  std::mutex mutex_;
  Holders holders_;  // the number of claims, by name
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_LABELS_H_
