// Kind "membership": who seems alive. It advises; the consensus groups decide.
//
// The service shows this view as `health` in the list of members and in diagnostics. It does not
// use it for routing, elections, placement or removal. For a member that the plugin does not list,
// it shows the state of the peer link instead; it ignores ids that are not members of the cluster.
//
// The plugin learns its own id from Host::identity(), and the other nodes, with their ids and
// addresses, from a PeerObserver (grey/peers.h). It may exchange messages over the peer links on
// kChannelMembership, or over its own sockets at "network.gossip_addr", which peers advertise as
// PeerInfo::gossip_address. Only the peer links are secured by the transport; for its own sockets
// see grey/membership_keys.h. The plugin starts before the service and stops after it, so it must
// not list an interface of the service in `needs`, and the cluster may not exist yet in start().
//
// Required eventually, of the founding nodes and any others that the plugin lists: nodes that can
// reach each other report each other alive, also after a restart or a partition. A crashed node is
// dead, one that is cut off is not alive, and one that stopped cleanly is dead or no longer listed.
// Moderate packet loss may make a node suspect, but not dead. Using `suspect` is optional.
#ifndef GREY_MEMBERSHIP_H_
#define GREY_MEMBERSHIP_H_

#include "grey/object.h"

namespace grey {

// Frozen: a plugin reports no other value.
enum class MemberHealth : uint32_t { alive = 0, suspect = 1, dead = 2 };

// Frozen.
struct MemberState {
  char node_id[72];  // terminated; the node's "node.id"
  MemberHealth health;
  uint32_t reserved;  // 0
  // Defined by the plugin, to order what it hears about one member; 0 if it has no such number.
  // The service does not interpret it.
  uint64_t incarnation;
};

class MemberVisitor {
 public:
  // `member` is borrowed until the call returns.
  virtual void member(const MemberState* member) noexcept = 0;

 protected:
  ~MemberVisitor() = default;
};

// Listed in the descriptor's `provides`; other plugins get it from Host::interface_of().
class Membership : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.membership/1";

  // Visits the members known, this node included, in order of their ids. Any thread; the visitor
  // must not call back. Each id appears once, in bytewise order, and all calls of the visitor are
  // made before this returns. It is called on event loops, so it must not wait for I/O. Not called
  // after stop() has completed.
  virtual void visit(MemberVisitor* visitor) noexcept = 0;

 protected:
  ~Membership() = default;
};

}  // namespace grey

#endif  // GREY_MEMBERSHIP_H_
