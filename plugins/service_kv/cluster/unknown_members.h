// Tracks callers that claim to be members but are not in this node's member list.
//
// A node that was down while every member it knows was replaced has no one to ask for the current
// list. The new members keep dialling it, but their claims prove nothing. It therefore links only
// to a caller whose address the operator has listed in cluster.bootstrap_peers.
#ifndef GREY_SERVICE_KV_CLUSTER_UNKNOWN_MEMBERS_H_
#define GREY_SERVICE_KV_CLUSTER_UNKNOWN_MEMBERS_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "grey/foreign_peers.h"
#include "grey/glue/plugin.h"
#include "layout/topology.h"

namespace grey::kv {

class Router;

// All methods run on loop 0.
class UnknownMembers final : private UnknownMemberObserver {
 public:
  UnknownMembers(Host* host, std::vector<std::string> bootstrap_peers);

  void set_topology(std::shared_ptr<const Topology> topology);
  // Called periodically. A control leader brings the member list up to date without any help.
  void set_leaderless(bool leaderless);
  // The member numbers of the callers that this node links to, by address.
  const std::map<std::string, uint32_t>& trusted() const { return trusted_; }
  // Why the member list may be incomplete, with the remedy; empty if nothing suggests that.
  std::string doubt(Router* router) const;
  void stop();

 private:
  void on_unknown_member(const PeerInfo* caller) noexcept override;
  bool is_unknown(uint32_t number) const;
  bool has_responded(uint32_t number) const;
  std::string caller_problem() const;

  Host* host_;
  const std::vector<std::string> bootstrap_peers_;
  Ref<ForeignPeers> foreign_peers_;  // null if the host lacks it
  std::shared_ptr<const Topology> topology_;
  uint64_t listening_since_ns_ = 0;
  bool leaderless_ = false;
  uint64_t leaderless_since_ns_ = 0;
  bool reported_ = false;
  std::optional<PeerInfo> caller_;  // the latest
  uint64_t called_ns_ = 0;
  std::map<std::string, uint32_t> trusted_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_UNKNOWN_MEMBERS_H_
