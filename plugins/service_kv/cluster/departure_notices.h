// A stopping node tells the others to forward nothing more to it, and learns when its last
// forwarded write has been answered. See docs/formats/service-messages.md, messages 46 and 47.
#ifndef GREY_SERVICE_KV_CLUSTER_DEPARTURE_NOTICES_H_
#define GREY_SERVICE_KV_CLUSTER_DEPARTURE_NOTICES_H_

#include <functional>
#include <map>
#include <vector>

#include "cluster/cluster_view.h"
#include "request/router.h"
#include "runtime/component.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

inline constexpr uint32_t kDepartureNoticeLevel = 4;  // the feature level

// Runs its first argument on every loop, then the second on loop 0.
using OnEveryLoop = std::function<void(std::function<void(Router*)>, std::function<void()>)>;

// Both sides of the exchange. On loop 0.
class DepartureNotices final : public Component {
 public:
  DepartureNotices(RouterShared* shared, OnEveryLoop on_every_loop);

  // Chooses the members whose release understands the notice, even before the cluster has its
  // level.
  void choose_recipients(const ClusterView& view);
  bool reaches_all_members() const { return reaches_all_members_; }
  // Sends the notice, and calls `done`, possibly at once. Its argument is true if every linked
  // recipient has replied that it awaits no write from this node.
  void announce(uint64_t deadline_ns, std::function<void(bool)> done);

  void listen(PeerRpc* rpc) override;

  void stop(Stopped stopped) override;

 private:
  bool on_notice(const PeerMessage& message);
  void notify(uint32_t node, uint64_t deadline_ns);
  void end_call(uint32_t node, bool is_confirmed);

  RouterShared* const shared_;
  const OnEveryLoop on_every_loop_;
  std::vector<uint32_t> recipients_;
  bool reaches_all_members_ = false;
  std::map<uint32_t, PeerRpc::Call> calls_;  // by node
  bool all_confirmed_ = false;
  std::function<void(bool)> done_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_DEPARTURE_NOTICES_H_
