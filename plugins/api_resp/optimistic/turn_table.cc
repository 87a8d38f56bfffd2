#include "optimistic/turn_table.h"

#include <algorithm>

#include "bus/bus_message.h"

namespace grey::resp {

std::string encode_turn_claim(const TurnClaim& claim) {
  std::string bytes;
  append_number(&bytes, claim.id);
  append_number(&bytes, claim.ticket);
  for (const uint64_t key : claim.keys) append_number(&bytes, key);
  return bytes;
}

std::optional<TurnClaim> decode_turn_claim(std::string_view bytes) {
  const auto numbers = decode_numbers(bytes, 2 + kMaxClaimKeys);
  if (!numbers || numbers->size() < 2) return std::nullopt;
  TurnClaim claim{(*numbers)[0], (*numbers)[1], {numbers->begin() + 2, numbers->end()}};
  const auto disorder =
      std::adjacent_find(claim.keys.begin(), claim.keys.end(), std::greater_equal<>());
  if (disorder != claim.keys.end()) return std::nullopt;
  return claim;
}

bool TurnTable::add(uint32_t node, TurnClaim claim, uint64_t now_ns) {
  highest_ticket_ = std::max(highest_ticket_, claim.ticket);
  const uint64_t id = claim.id;
  if (claims_.size() == kMaxTurnClaims || claims_.contains(id)) return false;
  for (const uint64_t key : claim.keys) {
    queues_[key].emplace(claim.ticket, id);
    ++claims_by_bucket_.at(key % kKeyBuckets);
  }
  claims_.emplace(id, Entry{node, std::move(claim), std::nullopt});
  begin_if_first(id, now_ns);
  return true;
}

// A turn that has begun is not revoked when a lower ticket arrives late.
void TurnTable::begin_if_first(uint64_t id, uint64_t now_ns) {
  Entry& entry = claims_.at(id);
  if (entry.began_ns) return;
  for (const uint64_t key : entry.claim.keys) {
    if (queues_.at(key).begin()->second != id) return;
  }
  entry.began_ns = now_ns;
  running_.emplace(now_ns, id);
  if (entry.node == kThisNode) granted_.push_back(id);
}

void TurnTable::remove(uint32_t node, uint64_t id, uint64_t now_ns) {
  const auto found = claims_.find(id);
  if (found != claims_.end() && found->second.node == node) erase(id, now_ns);
}

void TurnTable::erase(uint64_t id, uint64_t now_ns) {
  const auto removed = claims_.extract(id);
  const Entry& entry = removed.mapped();
  if (entry.began_ns) running_.erase({*entry.began_ns, id});
  for (const uint64_t key : entry.claim.keys) {
    --claims_by_bucket_.at(key % kKeyBuckets);
    Order& queue = queues_.at(key);
    queue.erase({entry.claim.ticket, id});
    if (queue.empty()) {
      queues_.erase(key);
    } else {
      begin_if_first(queue.begin()->second, now_ns);
    }
  }
}

void TurnTable::remove_node(uint32_t node, uint64_t now_ns) {
  std::vector<uint64_t> ids;
  for (const auto& [id, entry] : claims_) {
    if (entry.node == node) ids.push_back(id);
  }
  for (const uint64_t id : ids) erase(id, now_ns);
}

void TurnTable::expire(uint64_t now_ns) {
  while (!running_.empty() && running_.begin()->first + kTurnLeaseNs <= now_ns) {
    erase(running_.begin()->second, now_ns);
  }
}

bool TurnTable::is_claimed(std::span<const uint64_t> keys) const {
  return std::any_of(keys.begin(), keys.end(),
                     [this](uint64_t key) { return queues_.contains(key); });
}

bool TurnTable::may_be_claimed(std::span<const uint64_t> keys) const {
  return std::any_of(keys.begin(), keys.end(),
                     [this](uint64_t key) { return claims_by_bucket_.at(key % kKeyBuckets) != 0; });
}

}  // namespace grey::resp
