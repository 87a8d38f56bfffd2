// Compacts keyspaces by age, erases compacted history and finishes interrupted deletions, in the
// shards that this node leads. It keeps no state that a new leader would need.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_JANITOR_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_JANITOR_H_

#include <memory>
#include <vector>

#include "request/router.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0.
class KeyspaceJanitor final : public Component, private Task {
 public:
  explicit KeyspaceJanitor(RouterShared* shared);

  void stop(Stopped stopped) override;

 private:
  class LoopJanitor;

  void run() noexcept override;

  Loop* const loop_;
  std::vector<std::shared_ptr<LoopJanitor>> loops_;
  Ref<Timer> timer_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_JANITOR_H_
