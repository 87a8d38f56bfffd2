// One node's view of who waits for which keys. Claims are served in the order of their tickets, as
// in Lamport's bakery algorithm. Every node uses the same total order, so claims cannot deadlock.
#ifndef GREY_PLUGINS_API_RESP_TURN_TABLE_H_
#define GREY_PLUGINS_API_RESP_TURN_TABLE_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace grey::resp {

inline constexpr size_t kMaxClaimKeys = 64;
inline constexpr size_t kMaxTurnClaims = 4096;
inline constexpr uint64_t kTurnLeaseNs = 100'000'000;

struct TurnClaim {
  uint64_t id = 0;  // unique in the cluster; it orders equal tickets
  uint64_t ticket = 0;
  std::vector<uint64_t> keys;  // strictly ascending
};

std::string encode_turn_claim(const TurnClaim& claim);
std::optional<TurnClaim> decode_turn_claim(std::string_view bytes);

class TurnTable {
 public:
  static constexpr uint32_t kThisNode = 0;

  uint64_t next_ticket() const { return highest_ticket_ + 1; }
  // False if the table is full or has that id.
  bool add(uint32_t node, TurnClaim claim, uint64_t now_ns);
  // Ignores an id that is unknown or belongs to another node.
  void remove(uint32_t node, uint64_t id, uint64_t now_ns);
  void remove_node(uint32_t node, uint64_t now_ns);
  // Removes the claims whose turn began kTurnLeaseNs ago.
  void expire(uint64_t now_ns);
  // The ids of this node's claims whose turn has begun since the last call.
  std::vector<uint64_t> take_granted() { return std::exchange(granted_, {}); }

  bool is_claimed(std::span<const uint64_t> keys) const;
  // Like is_claimed(), with rare false positives. Only this method may run concurrently with
  // changes.
  bool may_be_claimed(std::span<const uint64_t> keys) const;
  bool empty() const { return claims_.empty(); }

 private:
  static constexpr size_t kKeyBuckets = 4096;

  using Order = std::set<std::pair<uint64_t, uint64_t>>;  // a ticket or a time, then an id
  struct Entry {
    uint32_t node;
    TurnClaim claim;
    std::optional<uint64_t> began_ns;
  };

  void begin_if_first(uint64_t id, uint64_t now_ns);
  void erase(uint64_t id, uint64_t now_ns);

  uint64_t highest_ticket_ = 0;
  std::unordered_map<uint64_t, Entry> claims_;  // by id
  std::unordered_map<uint64_t, Order> queues_;  // by key
  std::array<std::atomic<uint32_t>, kKeyBuckets> claims_by_bucket_{};
  Order running_;
  std::vector<uint64_t> granted_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_TURN_TABLE_H_
