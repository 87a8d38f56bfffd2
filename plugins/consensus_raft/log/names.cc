#include "log/names.h"

#include "grey/consensus.h"
#include "grey/peers.h"

namespace grey::raft {

std::string name_of_group(uint32_t group) {
  return group == kControlGroup ? "the control group" : "shard " + std::to_string(group - 1);
}

std::string name_of_node(Host* host, uint32_t number) {
  if (number == 0) return "an unknown node";
  Identity self{};
  self.struct_size = sizeof(self);
  host->identity(&self);
  if (self.number == number && self.node_id[0] != '\0') return self.node_id;
  PeerInfo peer{};
  peer.struct_size = sizeof(peer);
  if (host->peers()->info(number, &peer) && peer.node_id[0] != '\0') return peer.node_id;
  return "member #" + std::to_string(number);
}

}  // namespace grey::raft
