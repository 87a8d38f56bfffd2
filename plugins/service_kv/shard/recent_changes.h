// Reports whether a key may have changed since a position in the log, which is how an atomic read
// validates itself. Keys share hash buckets, so it errs towards "changed".
#ifndef GREY_SERVICE_KV_RECENT_CHANGES_H_
#define GREY_SERVICE_KV_RECENT_CHANGES_H_

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

namespace grey::kv {

// Positions are revisions. Not replicated.
class RecentChanges {
 public:
  // Any key may have changed up to `position`.
  explicit RecentChanges(uint64_t position) : latest_(position) {}

  void record(std::string_view key, uint64_t position) {
    latest_ = position;
    if (!buckets_.empty()) buckets_[bucket_of(key)] = position;
  }
  // Starts to distinguish keys. Shards without atomic reads never pay for that.
  void track_keys() {
    if (buckets_.empty()) buckets_.assign(kBuckets, latest_);
  }
  bool changed_since(std::string_view key, uint64_t position) const {
    return (buckets_.empty() ? latest_ : buckets_[bucket_of(key)]) > position;
  }

 private:
  static constexpr size_t kBuckets = 1024;
  static size_t bucket_of(std::string_view key) {
    return std::hash<std::string_view>{}(key) % kBuckets;
  }

  uint64_t latest_;
  std::vector<uint64_t> buckets_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECENT_CHANGES_H_
