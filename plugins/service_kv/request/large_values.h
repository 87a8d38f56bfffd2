// Remembers the sizes of the large values that a loop has just read. Finding out that a value
// exceeds a read's allowance can cost as much as reading it, and a flood repeats its keys.
#ifndef GREY_SERVICE_KV_REQUEST_LARGE_VALUES_H_
#define GREY_SERVICE_KV_REQUEST_LARGE_VALUES_H_

#include <array>
#include <cstdint>
#include <functional>
#include <string_view>

namespace grey::kv {

// A wrong size costs only time, because the read that follows has reserved it and corrects it.
class LargeValues {
 public:
  static constexpr uint64_t kLargeBytes = 64 << 10;
  static constexpr uint64_t kLifetimeNs = 1'000'000'000;

  void record(std::string_view key, uint64_t bytes, uint64_t now_ns) {
    if (bytes < kLargeBytes && now_ns >= all_expire_ns_) return;
    const uint64_t hash = std::hash<std::string_view>{}(key);
    Entry& entry = entries_.at(hash % entries_.size());
    if (bytes >= kLargeBytes) {
      all_expire_ns_ = now_ns + kLifetimeNs;
      entry = {hash, bytes, all_expire_ns_};
    } else if (entry.hash == hash) {
      entry = {};
    }
  }

  // 0: it is not known to be large.
  uint64_t size_of(std::string_view key, uint64_t now_ns) const {
    if (now_ns >= all_expire_ns_) return 0;
    const uint64_t hash = std::hash<std::string_view>{}(key);
    const Entry& entry = entries_.at(hash % entries_.size());
    return entry.hash == hash && now_ns < entry.expires_ns ? entry.bytes : 0;
  }

 private:
  struct Entry {
    uint64_t hash = 0;
    uint64_t bytes = 0;
    uint64_t expires_ns = 0;
  };

  std::array<Entry, 1024> entries_{};
  uint64_t all_expire_ns_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_LARGE_VALUES_H_
