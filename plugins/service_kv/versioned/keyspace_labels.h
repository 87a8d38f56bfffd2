// Bounds the number of keyspaces that metrics name, because the host cannot remove a series.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_LABELS_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_LABELS_H_

#include <mutex>
#include <set>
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
  // Returns `name` if it is among the first that were asked for, and otherwise kOtherKeyspaces.
  std::string_view admit(std::string_view name) {
    const std::lock_guard lock(mutex_);
    if (names_.size() < kMaxLabelledKeyspaces) names_.emplace(name);
    return names_.contains(name) ? name : kOtherKeyspaces;
  }

 private:
  std::mutex mutex_;
  std::set<std::string, std::less<>> names_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_LABELS_H_
