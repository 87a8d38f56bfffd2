// The gossip addresses of linked nodes, looked up again and again: a name may have several, and
// others tomorrow.
#ifndef GREY_PLUGINS_MEMBERSHIP_SWIM_GOSSIP_ADDRESSES_H_
#define GREY_PLUGINS_MEMBERSHIP_SWIM_GOSSIP_ADDRESSES_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/host.h"
#include "grey/peers.h"

namespace grey::swim {

// Loop 0. Destroyed only when no loop turns any more, or nothing is being looked up: a lookup that
// is under way answers to an object in here.
class GossipAddresses {
 public:
  using Found = std::function<void(const PeerInfo& info, const std::vector<NetAddress>& addresses)>;

  // `found` is called whenever a name was looked up, with at least one address.
  GossipAddresses(Host* host, Found found);
  ~GossipAddresses();

  // There is a link to the node: looks its address up, now and every 60 s. A failure is tried again
  // after 1 s, doubling to 60 s.
  void add(const PeerInfo& info);
  // Looks the node's address up now, since it does not answer where it did.
  void look_again(const std::string& node_id);
  // The link is gone: there is nothing to look up until it is back.
  void remove(uint32_t number);
  // Calls `found` no more. Lookups under way are left to themselves.
  void stop();

 private:
  struct Lookup;

  void ask(Lookup* lookup);
  void answered(Lookup* lookup, Status status, std::vector<NetAddress> addresses);
  void run_due();
  void arm();

  Host* const host_;
  const Found found_;
  FunctionTask timer_task_;
  Ref<Timer> timer_;
  bool stopped_ = false;
  std::map<uint32_t, std::unique_ptr<Lookup>> lookups_;  // by the node's number
};

}  // namespace grey::swim

#endif  // GREY_PLUGINS_MEMBERSHIP_SWIM_GOSSIP_ADDRESSES_H_
