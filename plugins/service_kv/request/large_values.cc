#include "request/large_values.h"

#include <functional>

namespace grey::kv {
namespace {

constexpr uint64_t kSmallestKnownBytes = 64 << 10;
constexpr uint64_t kSizeLifetimeNs = 30'000'000'000;
constexpr size_t kMaxKnownSizes = 4096;

}  // namespace

void LargeValues::record(std::string_view key, Size size, uint64_t now_ns) {
  if (size.bytes < kSmallestKnownBytes) {
    if (now_ns < expires_ns_) sizes_.erase(std::hash<std::string_view>{}(key));
    return;
  }
  if (now_ns >= expires_ns_ || sizes_.size() == kMaxKnownSizes) sizes_.clear();
  sizes_[std::hash<std::string_view>{}(key)] = size;
  expires_ns_ = now_ns + kSizeLifetimeNs;
}

LargeValues::Size LargeValues::size_of(std::string_view key, uint64_t now_ns) const {
  if (now_ns >= expires_ns_) return {};
  const auto found = sizes_.find(std::hash<std::string_view>{}(key));
  return found == sizes_.end() ? Size{} : found->second;
}

}  // namespace grey::kv
