// Which other nodes one loop has links to, and which of them are silent or shutting down.
#ifndef GREY_SERVICE_KV_REQUEST_PEER_STATES_H_
#define GREY_SERVICE_KV_REQUEST_PEER_STATES_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "grey/peers.h"

namespace grey::kv {

class PeerStates {
 public:
  void link_up(const PeerInfo& info) {
    if (Peer* peer = find_or_add(info.number)) peer->linked_nonce = info.boot_nonce;
    heard_from(info.number);
  }
  void link_down(uint32_t node) {
    if (node < peers_.size()) peers_[node].linked_nonce.reset();
  }
  // Applies only to the process with this nonce, so a late call cannot affect its successor.
  void mark_departing(uint32_t node, uint64_t boot_nonce) {
    if (Peer* peer = find_or_add(node)) peer->departing_nonce = boot_nonce;
  }

  bool is_linked(uint32_t node) const { return node < peers_.size() && peers_[node].linked_nonce; }
  bool accepts_requests(uint32_t node) const {
    return is_linked(node) && peers_[node].departing_nonce != peers_[node].linked_nonce;
  }

  void queried(uint32_t node, uint64_t now_ns) {
    if (Peer* peer = find_or_add(node); peer && peer->queried_ns == 0) peer->queried_ns = now_ns;
  }
  void heard_from(uint32_t node) {
    if (node < peers_.size()) peers_[node].queried_ns = 0;
  }
  // For how long it has sent no reply at all, although a leader query needs one at once.
  uint64_t silence_ns(uint32_t node, uint64_t now_ns) const {
    const uint64_t since_ns = node < peers_.size() ? peers_[node].queried_ns : 0;
    return since_ns == 0 ? 0 : now_ns - since_ns;
  }

 private:
  static constexpr uint32_t kMaxNumber = 1U << 20;

  struct Peer {
    std::optional<uint64_t> linked_nonce;
    std::optional<uint64_t> departing_nonce;
    uint64_t queried_ns = 0;
  };

  Peer* find_or_add(uint32_t node) {
    if (node == 0 || node > kMaxNumber) return nullptr;
    if (peers_.size() <= node) peers_.resize(node + 1);
    return &peers_[node];
  }

  std::vector<Peer> peers_;  // by node number
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_PEER_STATES_H_
