#include "layout/gossip_ring.h"

#include <algorithm>

namespace grey::kv {

std::string GossipRing::check() const {
  if (keys.size() > kMaxGossipKeys) return "too many gossip keys";
  const auto has = [this](uint32_t id) {
    return std::any_of(keys.begin(), keys.end(), [id](const auto& key) { return key.id == id; });
  };
  if (generation != 0 && keys.empty()) return "the gossip keyring is empty";
  return sealing == 0 || has(sealing) ? "" : "the active gossip key is not in the keyring";
}

}  // namespace grey::kv
