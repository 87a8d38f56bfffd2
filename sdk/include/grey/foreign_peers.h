// Contacts with nodes that this node does not know as members. Query Peers for this interface.
// The process has one observer of each type, and they belong to the service. A test host may lack
// the interface.
#ifndef GREY_FOREIGN_PEERS_H_
#define GREY_FOREIGN_PEERS_H_

#include "grey/object.h"
#include "grey/peers.h"

namespace grey {

// Called on loop 0, repeatedly while the condition lasts. Arguments are borrowed for the call.
class ForeignPeerObserver : public Handler {
 public:
  // A member of a cluster that this node is not in dials it as one of its own. Without peer
  // certificates, `caller` is an unverified claim: use it to hold back or to warn, never to grant
  // access.
  virtual void on_foreign_caller(const PeerInfo* caller) noexcept = 0;
  // The process at `address`, dialled as node `number`, belongs to another cluster.
  virtual void on_foreign_callee(uint32_t number, const char* address) noexcept = 0;

 protected:
  ~ForeignPeerObserver() = default;
};

class UnknownMemberObserver : public Handler {
 public:
  // A caller has this cluster's id and a number that was never passed to Peers::assign. It was
  // refused, and `caller` is an unverified claim. Called on loop 0 for each attempt.
  virtual void on_unknown_member(const PeerInfo* caller) noexcept = 0;

 protected:
  ~UnknownMemberObserver() = default;
};

class ForeignPeers : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.foreign_peers/1";

  // Set each to null before the observer is destroyed. Loop 0.
  virtual void set_observer(ForeignPeerObserver* observer) noexcept = 0;
  virtual void set_member_observer(UnknownMemberObserver* observer) noexcept = 0;

 protected:
  ~ForeignPeers() = default;
};

}  // namespace grey

#endif  // GREY_FOREIGN_PEERS_H_
