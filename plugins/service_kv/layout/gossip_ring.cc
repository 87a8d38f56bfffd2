#include "layout/gossip_ring.h"

#include <algorithm>
#include <cstring>

namespace grey::kv {

std::string GossipRing::check() const {
  if (keys.size() > kMaxGossipKeys) return "too many gossip keys";
  const auto has = [this](uint32_t id) {
    return std::any_of(keys.begin(), keys.end(), [id](const auto& key) { return key.id == id; });
  };
  if (generation != 0 && keys.empty()) return "the gossip keyring is empty";
  return sealing == 0 || has(sealing) ? "" : "the active gossip key is not in the keyring";
}

void encode(const GossipRing& ring, WireWriter<std::string>* out) {
  out->number(ring.generation);
  out->number(ring.sealing);
  out->number(static_cast<uint8_t>(ring.takes_plain));
  out->number(ring.since_ms);
  out->number(static_cast<uint32_t>(ring.keys.size()));
  for (const MembershipKey& key : ring.keys) {
    out->number(key.id);
    out->raw({key.secret, sizeof(key.secret)});
  }
}

bool decode(WireReader* in, GossipRing* ring) {
  ring->generation = in->number<uint64_t>();
  ring->sealing = in->number<uint32_t>();
  ring->takes_plain = in->number<uint8_t>() != 0;
  ring->since_ms = in->number<uint64_t>();
  const auto count = in->number<uint32_t>();
  if (count > kMaxGossipKeys) return false;
  for (uint32_t i = 0; i < count; ++i) {
    MembershipKey key{};
    key.id = in->number<uint32_t>();
    const ByteView secret = in->raw(sizeof(key.secret));
    if (!in->ok() || key.id == 0) return false;
    std::memcpy(key.secret, secret.data, secret.size);
    ring->keys.push_back(key);
  }
  return ring->generation != 0 && ring->check().empty();
}

}  // namespace grey::kv
