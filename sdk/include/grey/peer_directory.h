// Who belongs to the cluster, between the service, which knows it, and the links, which meet the
// nodes. Another interface of Peers: ask that for it.
// Only the service calls expel(), set_observer() and known_as(); the process has one observer. A
// test host may lack the interfaces in this file.
#ifndef GREY_PEER_DIRECTORY_H_
#define GREY_PEER_DIRECTORY_H_

#include "grey/object.h"

namespace grey {

class ExpulsionObserver : public Handler {
 public:
  // A member has refused this process as one that belongs to the cluster no more. `why` is a
  // sentence with the remedy, borrowed until the call returns. Told with every such refusal, on
  // loop 0.
  virtual void on_expelled(const char* why) noexcept = 0;

 protected:
  ~ExpulsionObserver() = default;
};

class PeerDirectory : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.peer_directory/1";

  // Whoever has this data directory (16 bytes, copied) gets no link as long as this process runs.
  // It is told `why` (copied), a clause that goes on from its node id. Loop 0.
  virtual void expel(const uint8_t* instance_uuid, const char* why) noexcept = 0;

  // Null: nobody, which has to be said before the observer goes. Loop 0.
  virtual void set_observer(ExpulsionObserver* observer) noexcept = 0;

  // Where the node is dialled: the address that Peers::assign gave, or the one at which it has
  // proven to be since. Terminated, cut to `size`. False: the number has no address. Any thread.
  virtual bool address(uint32_t number, char* out, uint32_t size) noexcept = 0;

  // Under which host the members know this node (copied): what it tells others of itself from now
  // on, where neither its configuration nor an entry of cluster.bootstrap_peers says it. Loop 0.
  virtual void known_as(const char* host) noexcept = 0;

 protected:
  ~PeerDirectory() = default;
};

// Another interface of Peers. Call it on a loop; it describes that loop's links.
class PeerRoutes : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.peer_routes/1";

  // Whether the node is up only through a third member, which proves nothing about its address.
  virtual bool is_relayed(uint32_t number) noexcept = 0;

 protected:
  ~PeerRoutes() = default;
};

}  // namespace grey

#endif  // GREY_PEER_DIRECTORY_H_
