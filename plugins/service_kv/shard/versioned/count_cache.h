// Remembers how many keys a large range had left at some positions. Every page of a listing reports
// the count of the whole rest, which would otherwise make the listing quadratic.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_COUNT_CACHE_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_COUNT_CACHE_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace grey::kv {

// Not replicated. What a revision contains never changes, so entries stay valid.
class CountCache {
 public:
  struct Listing {
    uint64_t keyspace_id = 0;
    int64_t revision = 0;
    std::string end;

    bool operator==(const Listing&) const = default;
  };
  // A key and a count.
  using Mark = std::pair<std::string, uint64_t>;

  // The first known position from `key` on, with the number of keys from there on.
  std::optional<Mark> find(const Listing& listing, const std::string& key) const;
  // Each of `passed` has the number of keys before it, out of `total`.
  void store(const Listing& listing, const std::vector<Mark>& passed, uint64_t total);

 private:
  std::deque<std::pair<Listing, std::map<std::string, uint64_t>>> listings_;  // the oldest first
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_COUNT_CACHE_H_
