// The way out of a node that is being stopped, such that no request fails by it.
#ifndef GREY_SERVICE_KV_DEPARTURE_H_
#define GREY_SERVICE_KV_DEPARTURE_H_

#include <functional>
#include <string>

#include "cluster/departure_notices.h"
#include "cluster/gatherer.h"
#include "request/router.h"
#include "runtime/component.h"

namespace grey::kv {

// First it waits for a while if some group could not spare this node yet, since another of its
// voters is still catching up, as in a rolling restart in which nobody looked. Then, in this order:
// the requests of this node's clients end, what is led here is handed over, other nodes are told to
// forward no more, and what they have sent meanwhile is answered. A link that breaks under a
// forwarded write leaves its outcome unknown, so the links must not close before.
//
// Everything on loop 0.
class Departure final : public Component, private Task {
 public:
  Departure(RouterShared* shared, Gatherer* gatherer, DepartureNotices* notices,
            OnEveryLoop on_every_loop);

  // Once. `done` completes in bounded time, whatever others do, unless stop() comes before.
  void begin(Completion* done);
  void stop(Stopped stopped) override;

 private:
  enum class Stage { catching_up, clients, leaderships, notices, others, over };

  void run() noexcept override;
  void again();
  void wait_for_voters();
  void wait_for_clients();
  void hand_over();
  void end_hand_over();
  void notify_others();
  void wait_for_others();
  void judge(uint64_t in_hand, const ClusterView& view);
  void finish();

  RouterShared* shared_;
  Loop* loop_;
  Gatherer* gatherer_;
  DepartureNotices* notices_;
  const OnEveryLoop on_every_loop_;
  Ref<Timer> timer_;
  Stage stage_ = Stage::catching_up;
  uint64_t limit_ns_ = 0;  // of the stage
  std::string told_;       // whom the log says that it waits for
  bool calm_ = false;      // when the others were asked last
  Completion* done_ = nullptr;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DEPARTURE_H_
