// What a node has learned about contended keys: whether their transactions should go straight to a
// combiner, and to which. These are only hints, because locks order the batches of all combiners.
#ifndef GREY_SERVICE_KV_TXN_COMBINE_HOT_KEYS_H_
#define GREY_SERVICE_KV_TXN_COMBINE_HOT_KEYS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <mutex>
#include <string_view>
#include <vector>

#include "shard/key_claims.h"

namespace grey::kv {

// Any loop. A key displaces another with the same slot.
class HotKeys {
 public:
  using Keys = std::vector<KeyClaim>;

  // Takes no mutex.
  bool may_have_any(uint64_t now_ns) const { return now_ns < hot_until_ns_.load(); }
  bool has_any(const Keys& keys, uint64_t now_ns);
  // Only keys that are written become hot, so a guard that many transactions compare does not.
  void set_hot(const Keys& keys, bool hot, uint64_t now_ns);

  // The group whose leader should combine a transaction with these keys. The lowest group spreads
  // along shared keys, so that all nodes soon choose the same for transactions that are connected.
  uint32_t choose_group(const Keys& keys, uint32_t lowest_own, uint64_t now_ns);
  // The group has no combiner now.
  void avoid_group(uint32_t group);

 private:
  struct Entry {
    uint64_t hash = 0;
    uint64_t hot_until_ns = 0;
    uint32_t group = 0;
    uint64_t group_until_ns = 0;  // only transactions with a key in that group extend it
  };

  const Entry* find(std::string_view key) const;
  Entry* insert(std::string_view key);

  std::atomic<uint64_t> hot_until_ns_{0};
  std::mutex mutex_;
  std::array<Entry, 4096> entries_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_COMBINE_HOT_KEYS_H_
