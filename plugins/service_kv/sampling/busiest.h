// The keys and clients with the highest request rates, of one loop, one node or the cluster.
#ifndef GREY_SERVICE_KV_SAMPLING_BUSIEST_H_
#define GREY_SERVICE_KV_SAMPLING_BUSIEST_H_

#include <algorithm>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "request/shard_load.h"

namespace grey::kv {

// Longer keys, identities and addresses are truncated.
inline constexpr size_t kMaxSampledNameBytes = 256;
// How many keys, and how many clients, a loop or a node reports.
inline constexpr size_t kMaxBusiest = 64;

struct SampledKey {
  uint32_t checksum = 0;  // of the whole key, which keeps truncated keys apart
  uint32_t shard = 0;
  bool truncated = false;
  std::string bytes;

  std::strong_ordering operator<=>(const SampledKey&) const = default;  // NOLINT(*-nullptr)
};

// Both texts are UTF-8.
struct SampledClient {
  std::string address;  // without the port, so that all connections of a client count together
  std::string identity;

  std::strong_ordering operator<=>(const SampledClient&) const = default;  // NOLINT(*-nullptr)
};

// In thousandths of an operation per second.
template <typename Name>
using RatesBy = std::map<Name, LoadCounts>;

// The first `limit` entries by descending rate.
template <typename Name>
std::vector<std::pair<Name, LoadCounts>> ranked(const RatesBy<Name>& rates, size_t limit) {
  std::vector<std::pair<Name, LoadCounts>> entries(rates.begin(), rates.end());
  std::stable_sort(entries.begin(), entries.end(), [](const auto& one, const auto& other) {
    return one.second.reads + one.second.writes > other.second.reads + other.second.writes;
  });
  entries.resize(std::min(entries.size(), limit));
  return entries;
}

struct Busiest {
  RatesBy<SampledKey> keys;
  RatesBy<SampledClient> clients;

  void add(const Busiest& other);
  // Keeps the `limit` busiest keys and the `limit` busiest clients.
  void trim(size_t limit);

  bool operator==(const Busiest&) const = default;
};

// Whether a caller may see a key's name. It gets only the retained prefix of a truncated key.
using ReadableKeys = std::function<bool(std::string_view key)>;

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SAMPLING_BUSIEST_H_
