// Prepares this node's replicas for stale backups: one frozen view of each, with its log tail.
#ifndef GREY_SERVICE_KV_STALE_VIEWS_H_
#define GREY_SERVICE_KV_STALE_VIEWS_H_

#include <map>
#include <optional>

#include "backup/frozen_views.h"
#include "backup/stale_message.h"
#include "request/router.h"

namespace grey::kv {

// On loop 0.
class StaleViews {
 public:
  StaleViews(Scope* scope, RouterShared* shared, FrozenViews* views)
      : scope_(scope), shared_(shared), views_(views) {}

  // Starts or resumes the preparation for a backup and returns its state. The coordinator polls
  // until the offer is complete; that also paces the retries after transient failures.
  StaleOffer poll(const FenceId& backup);

 private:
  struct Preparation {
    StaleOffer offer;
    uint32_t group = 1;    // in progress or next
    uint32_t retries = 0;  // of that group
    uint64_t polled_ns = 0;
    bool running = false;
  };

  struct Replayed {
    Status status = ok_status();
    std::optional<StaleCopy> copy;  // none: this node has nothing of the group
  };

  Async<> advance(Preparation* work);
  Async<> replay(Router* home, uint32_t group, FenceId backup, Replayed* out);  // on its loop

  Scope* scope_;
  RouterShared* shared_;
  FrozenViews* views_;
  std::map<FenceId, Preparation> preparations_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_STALE_VIEWS_H_
