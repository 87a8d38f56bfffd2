// Prepares this node's replicas for stale backups: one frozen view of each, with its log tail.
#ifndef GREY_SERVICE_KV_STALE_VIEWS_H_
#define GREY_SERVICE_KV_STALE_VIEWS_H_

#include <functional>
#include <map>
#include <optional>

#include "backup/frozen_views.h"
#include "backup/stale_message.h"
#include "request/router.h"

namespace grey::kv {

// On loop 0.
class StaleViews {
 public:
  StaleViews(RouterShared* shared, FrozenViews* views) : shared_(shared), views_(views) {}

  // Starts or resumes the preparation for a backup and returns its state. The coordinator polls
  // until the offer is complete; that also paces the retries after transient failures.
  StaleOffer poll(const FenceId& backup);

  // Calls `done`, possibly at once, when nothing uses the engine any more.
  void stop(std::function<void()> done);

 private:
  struct Preparation {
    StaleOffer offer;
    uint32_t group = 1;    // in progress or next
    uint32_t retries = 0;  // of that group
    uint64_t polled_ns = 0;
    bool running = false;
  };

  void advance(Preparation* work);
  void replay(Preparation* work, const FenceId& backup, Router* home);  // on the group's loop
  void replayed(Preparation* work, Status status, const std::optional<StaleCopy>& copy);

  RouterShared* shared_;
  FrozenViews* views_;
  std::map<FenceId, Preparation> preparations_;
  uint32_t running_ = 0;
  std::function<void()> stopped_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_STALE_VIEWS_H_
