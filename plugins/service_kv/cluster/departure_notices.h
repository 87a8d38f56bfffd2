// A stopping node tells the others to forward nothing more to it, and learns when its last
// forwarded write has been answered. See docs/formats/service-messages.md, messages 46 and 47.
#ifndef GREY_SERVICE_KV_CLUSTER_DEPARTURE_NOTICES_H_
#define GREY_SERVICE_KV_CLUSTER_DEPARTURE_NOTICES_H_

#include <functional>
#include <map>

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

  // Sends the notice to every linked member, and calls `done`, possibly at once, with the number of
  // writes that they still await from this node. A member that fails to reply counts as none.
  void announce(uint64_t deadline_ns, std::function<void(uint64_t)> done);

  void listen(PeerRpc* rpc) override;
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void stop(Stopped stopped) override;

 private:
  bool on_notice(const PeerMessage& message);
  void end_call(uint32_t node);

  RouterShared* const shared_;
  const OnEveryLoop on_every_loop_;
  std::shared_ptr<const Topology> topology_;
  std::map<uint32_t, PeerRpc::Call> calls_;  // by node
  uint64_t awaited_writes_ = 0;
  std::function<void(uint64_t)> done_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_DEPARTURE_NOTICES_H_
