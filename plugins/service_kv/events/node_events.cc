#include "events/node_events.h"

#include <algorithm>
#include <utility>

#include "cluster/document_values.h"
#include "cluster/time_text.h"

namespace grey::kv {

void NodeEvents::link_up(const PeerInfo& info, uint64_t now_ms) {
  if (info.number == 0) return;
  Peer& peer = peers_[info.number];
  const std::string id = info.node_id;
  if (peer.boot_nonce != 0 && peer.boot_nonce != info.boot_nonce) {
    std::string message = id + " restarted";
    if (peer.version != info.version) {
      message += " with version " + std::string(info.version) + " (was " + peer.version + ")";
    }
    log_->add({now_ms, "node_restarted", EventSeverity::info, std::move(message), {id}});
  }
  if (peer.link == Link::reported) {
    const std::string downtime = elapsed_text(now_ms - std::min(now_ms, peer.lost_ms));
    log_->add({now_ms, "node_up", EventSeverity::info, id + " is up after " + downtime, {id}});
  }
  peer = {.boot_nonce = info.boot_nonce, .version = info.version};
}

void NodeEvents::link_down(uint32_t number, PeerDown reason, uint64_t now_ms) {
  Peer& peer = peers_[number];
  peer.said_goodbye = peer.said_goodbye || reason == PeerDown::goodbye;
  if (peer.link != Link::up) return;
  peer.link = Link::just_lost;
  peer.lost_ms = now_ms;
}

void NodeEvents::tick(const ControlState& state) {
  std::erase_if(peers_, [&state](const auto& each) {
    const Member* member = state.member(each.first);
    return member && !member->belongs();
  });
  ClusterEvent event{UINT64_MAX, "node_down", EventSeverity::warning, ""};
  bool all_said_goodbye = true;
  for (auto& [number, peer] : peers_) {
    const Member* member = state.member(number);
    if (peer.link == Link::just_lost) {
      peer.link = Link::lost;
    } else if (peer.link == Link::lost && member && member->state != MemberPhase::joining) {
      peer.link = Link::reported;
      event.time_ms = std::min(event.time_ms, peer.lost_ms);
      event.nodes.push_back(member->node_id);
      all_said_goodbye = all_said_goodbye && peer.said_goodbye;
    }
  }
  if (event.nodes.empty()) return;
  event.message = first_names(event.nodes) + (event.nodes.size() == 1 ? " is down" : " are down") +
                  (all_said_goodbye ? " after a clean shutdown" : "");
  log_->add(std::move(event));
}

}  // namespace grey::kv
