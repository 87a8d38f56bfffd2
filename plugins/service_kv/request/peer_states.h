// Which other nodes one loop has links to, and which of them are silent or shutting down.
#ifndef GREY_SERVICE_KV_REQUEST_PEER_STATES_H_
#define GREY_SERVICE_KV_REQUEST_PEER_STATES_H_

#include <algorithm>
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

  // At most `max_gap_ns` since the previous query count as silence: this loop may have stalled.
  void queried(uint32_t node, uint64_t now_ns, uint64_t max_gap_ns) {
    Peer* peer = find_or_add(node);
    if (!peer) return;
    if (peer->queried_ns != 0) peer->silence_ns += std::min(now_ns - peer->queried_ns, max_gap_ns);
    peer->queried_ns = now_ns;
  }
  void heard_from(uint32_t node) {
    if (node < peers_.size()) peers_[node].queried_ns = peers_[node].silence_ns = 0;
  }
  // For how long it has been sent leader queries without sending any reply.
  uint64_t silence_ns(uint32_t node) const {
    return node < peers_.size() ? peers_[node].silence_ns : 0;
  }

 private:
  static constexpr uint32_t kMaxNumber = 1U << 20;

  struct Peer {
    std::optional<uint64_t> linked_nonce;
    std::optional<uint64_t> departing_nonce;
    uint64_t queried_ns = 0;
    uint64_t silence_ns = 0;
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
