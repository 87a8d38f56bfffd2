// Which transactions hold, or want, which keys of a shard.
#ifndef GREY_SERVICE_KV_KEY_CLAIMS_H_
#define GREY_SERVICE_KV_KEY_CLAIMS_H_

#include <cstdint>
#include <map>
#include <string_view>
#include <tuple>
#include <vector>

#include "shard/txn.h"
#include "shard/txn_id.h"

namespace grey::kv {

struct KeyClaim {
  std::string_view key;
  bool exclusive = false;  // either branch may write it; otherwise it is only read or compared

  bool operator==(const KeyClaim&) const = default;
};

// One for each key, in key order. The keys are borrowed from the program.
std::vector<KeyClaim> claims_of(const Txn& program);

struct Claimant {
  TxnId id;
  uint64_t age = 0;
  std::vector<KeyClaim> keys;
  bool is_batch = false;  // of transactions that share a commit

  bool is_older_than(const Claimant& other) const {
    return std::tie(age, id.node) < std::tie(other.age, other.id.node);
  }
};

// `Owner` derives from Claimant. Owners are borrowed, and their keys must not change while added.
template <typename Owner>
class ClaimIndex {
 public:
  void add(const Owner* owner) {
    for (const KeyClaim& claim : owner->keys) claims_.insert({claim.key, {owner, claim.exclusive}});
  }
  void remove(const Owner* owner) {
    for (const KeyClaim& claim : owner->keys) {
      auto entry = claims_.lower_bound(claim.key);
      while (entry->second.owner != owner) ++entry;
      claims_.erase(entry);
    }
  }
  bool empty() const { return claims_.empty(); }

  // Calls `visit(owner)` for each claim that is incompatible with `wanted`.
  template <typename Visit>
  void for_each_conflict(const KeyClaim& wanted, Visit visit) const {
    const auto [first, last] = claims_.equal_range(wanted.key);
    for (auto entry = first; entry != last; ++entry) {
      if (wanted.exclusive || entry->second.exclusive) visit(*entry->second.owner);
    }
  }

  // Calls `visit(claim, owner)` for the keys in [start, end). An empty `end` has no limit.
  template <typename Visit>
  void for_each_in(std::string_view start, std::string_view end, Visit visit) const {
    for (auto entry = claims_.lower_bound(start);
         entry != claims_.end() && (end.empty() || entry->first < end); ++entry) {
      visit(KeyClaim{entry->first, entry->second.exclusive}, *entry->second.owner);
    }
  }

 private:
  struct Entry {
    const Owner* owner;
    bool exclusive;
  };
  std::multimap<std::string_view, Entry> claims_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_KEY_CLAIMS_H_
