#include "import/leased_keys.h"

#include "import/key_reader.h"

namespace greyctl {
namespace {

constexpr size_t kLeaseIdDigits = 32;

}  // namespace

bool is_lease_ttl(uint64_t ttl_ms) {
  const std::chrono::milliseconds ttl(ttl_ms);
  return ttl >= std::chrono::seconds(1) && ttl <= std::chrono::hours(24);
}

bool is_lock_key(std::string_view key, uint64_t ttl_ms) {
  constexpr std::string_view kPrefix = "lock/{";
  if (ttl_ms == 0 || !key.starts_with(kPrefix)) return false;
  key.remove_prefix(kPrefix.size());
  const size_t name_end = key.find_first_of("{}/");
  if (name_end == 0 || name_end == key.npos || key.substr(name_end, 2) != "}/") return false;
  const std::string_view lease = key.substr(name_end + 2);
  return lease.size() == kLeaseIdDigits && lease.find_first_not_of("0123456789abcdef") == key.npos;
}

std::vector<uint64_t> read_ttls(Api& api, const std::vector<std::string>& keys) {
  std::vector<uint64_t> ttls;
  read_keys(api, keys, [&ttls](size_t, const KeyState& state) { ttls.push_back(state.ttl_ms); });
  return ttls;
}

}  // namespace greyctl
