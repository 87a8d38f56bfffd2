// Looks for members that do not answer where the control state has them. They may have moved, and
// perhaps all at once; then cluster.bootstrap_peers, which a node with data ignores otherwise, says
// where to knock. Who is found there counts only if it proves to be the member that was looked for.
#ifndef GREY_SERVICE_KV_MEMBER_SEARCH_H_
#define GREY_SERVICE_KV_MEMBER_SEARCH_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/host.h"
#include "grey/peers.h"
#include "layout/topology.h"
#include "runtime/component.h"

namespace grey::kv {

// Everything on loop 0.
class MemberSearch final : public JobComponent, private PeerObserver {
 public:
  // `places`: cluster.bootstrap_peers.
  MemberSearch(Host* host, std::vector<std::string> places);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& /*why*/) override { scope_.stop(); }

 private:
  struct Absent {
    uint64_t since_ns = 0;
    bool other_there = false;  // somebody else answers at its address
    uint32_t knocks = 0;
  };

  void on_peer_up(const PeerInfo* info) noexcept override;
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t) noexcept override {}
  Async<> search();
  void look_for(const Member& member, Absent* absent);
  std::vector<std::string> places_for(const Member& member, const Absent& absent) const;

  Host* host_;
  const std::vector<std::string> places_;
  std::shared_ptr<const Topology> topology_;
  std::set<uint32_t> linked_;
  std::map<uint32_t, Absent> absent_;  // by number
  Signal changed_;                     // restarts the pause before the next knocks
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_MEMBER_SEARCH_H_
