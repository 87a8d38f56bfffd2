// The way out of a node that is being stopped, such that no request fails by it.
#ifndef GREY_SERVICE_KV_DEPARTURE_H_
#define GREY_SERVICE_KV_DEPARTURE_H_

#include <functional>
#include <vector>

#include "cluster/gatherer.h"
#include "request/router.h"
#include "runtime/component.h"

namespace grey::kv {

inline constexpr uint32_t kDepartureNoticeLevel = 4;  // the feature level

// First it waits for a while if some group could not spare this node yet, since another of its
// voters is still catching up, as in a rolling restart in which nobody looked. Then, in this order:
// the requests of this node's clients end, what is led here is handed over, other nodes are told to
// forward no more, and what they have sent meanwhile is answered. A link that breaks under a
// forwarded write leaves its outcome unknown, so the links must not close before.
//
// Everything on loop 0.
class Departure final : public JobComponent {
 public:
  Departure(RouterShared* shared, Gatherer* gatherer)
      : JobComponent(shared->host->loop(0)), shared_(shared), gatherer_(gatherer) {}

  // Once. `done` completes in bounded time, whatever others do, unless stop() comes before.
  void begin(Completion* done) { scope_.spawn(depart(done)); }
  // Serves the notices of other nodes; see docs/formats/service-messages.md, messages 46 and 47.
  void listen(PeerRpc* rpc) override;

 private:
  // Its steps return at once after a stop.
  Async<> depart(Completion* done);
  Async<Gatherer::View> wait_for_voters();
  Async<> wait_for_clients();
  Async<> hand_over();
  // True if, before the deadline, every linked recipient awaits no write from this node.
  Async<bool> notify(std::vector<uint32_t> recipients, uint64_t deadline_ns);
  Async<> wait_for_calm(uint64_t deadline_ns);
  Async<uint64_t> sum_over_routers(std::function<uint64_t(Router*)> count);
  bool on_notice(const PeerMessage& message);

  RouterShared* shared_;
  Gatherer* gatherer_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DEPARTURE_H_
