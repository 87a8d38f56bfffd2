// grey::Peers for simulated machines, with network partitions.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_PEER_LINKS_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_PEER_LINKS_H_

#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "grey/peers.h"
#include "grey/testkit/sim_process.h"

namespace grey::testkit::consensus {

// Connects every running process to every other one. As with greyd's links, a connection that has
// lost a message is reported down before it is reported up again.
class PeerLinks {
 public:
  PeerLinks();
  ~PeerLinks();

  // For a process that starts. Borrowed.
  Peers* join(SimProcess* process);

  // Silently drops messages in one direction.
  void block(uint32_t from, uint32_t to) { blocked_.emplace(from, to); }
  // Drops all messages to and from `node`.
  void isolate(uint32_t node);
  bool isolated(uint32_t node) const { return isolated_.contains(node); }
  void set_max_delay_ms(uint64_t ms) { max_delay_ns_ = ms * kMillisecondNs; }
  // Undoes all of the above.
  void heal();

 private:
  class Endpoint;
  struct Connection;
  static constexpr uint64_t kUsualDelayNs = kMillisecondNs;

  bool drops(uint32_t from, uint32_t to) const;
  void supervise();
  void supervise_link(Endpoint* local, Endpoint* remote);

  SimWorld* world_ = nullptr;
  std::vector<std::unique_ptr<Endpoint>> endpoints_;
  std::map<uint32_t, Endpoint*> latest_;  // by node number
  std::set<std::pair<uint32_t, uint32_t>> blocked_;
  std::set<uint32_t> isolated_;
  uint64_t max_delay_ns_ = kUsualDelayNs;
};

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_PEER_LINKS_H_
