// Derives events from this node's links: other nodes going down, coming back and restarting.
#ifndef GREY_SERVICE_KV_EVENTS_NODE_EVENTS_H_
#define GREY_SERVICE_KV_EVENTS_NODE_EVENTS_H_

#include <cstdint>
#include <map>
#include <string>

#include "events/event_log.h"
#include "grey/peers.h"
#include "layout/control_state.h"

namespace grey::kv {

class NodeEvents {
 public:
  explicit NodeEvents(EventLog* log) : log_(log) {}

  void link_up(const PeerInfo& info, uint64_t now_ms);
  void link_down(uint32_t number, PeerDown reason, uint64_t now_ms);
  // Called periodically. Reports the members that were also down at the previous call, so that a
  // link that is redialled at once is not an event. Nodes that fail together share one event.
  void tick(const ControlState& state);

 private:
  enum class Link : uint8_t { up, just_lost, lost, reported };

  struct Peer {
    Link link = Link::up;
    uint64_t lost_ms = 0;
    bool said_goodbye = false;
    uint64_t boot_nonce = 0;  // 0: never connected
    std::string version;
  };

  EventLog* const log_;
  std::map<uint32_t, Peer> peers_;  // by member number
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EVENTS_NODE_EVENTS_H_
