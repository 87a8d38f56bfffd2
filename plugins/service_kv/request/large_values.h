// Remembers the sizes of the large values that a loop has just read. Finding out that a value
// exceeds a read's allowance can cost as much as reading it, and a flood repeats its keys.
#ifndef GREY_SERVICE_KV_REQUEST_LARGE_VALUES_H_
#define GREY_SERVICE_KV_REQUEST_LARGE_VALUES_H_

#include <cstdint>
#include <string_view>
#include <unordered_map>

namespace grey::kv {

// A wrong size costs a get only time, because the read that follows corrects it.
class LargeValues {
 public:
  struct Size {
    uint64_t bytes = 0;     // 0: it is not known to be large
    uint64_t position = 0;  // of its shard before the read, or 0
  };

  void record(std::string_view key, Size size, uint64_t now_ns);
  Size size_of(std::string_view key, uint64_t now_ns) const;

 private:
  std::unordered_map<size_t, Size> sizes_;  // by the key's hash
  uint64_t expires_ns_ = 0;                 // of all, so that small reads then cost no lookup
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_LARGE_VALUES_H_
