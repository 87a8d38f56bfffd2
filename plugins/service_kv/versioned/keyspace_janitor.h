// Compacts keyspaces by age, erases compacted history and finishes interrupted deletions, in the
// shards that this node leads. In all its shards, it compacts a history that exceeds this node's
// limit. It keeps no state that a new leader would need, and shows what it sees to the monitor.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_JANITOR_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_JANITOR_H_

#include <memory>
#include <vector>

#include "request/router.h"
#include "runtime/component.h"
#include "versioned/history_limit.h"
#include "versioned/keyspace_monitor.h"

namespace grey::kv {

// On loop 0.
class KeyspaceJanitor final : public JobComponent {
 public:
  KeyspaceJanitor(RouterShared* shared, HistoryLimit* history);
  ~KeyspaceJanitor() override;

 private:
  class LoopJanitor;

  KeyspaceMonitor monitor_;
  std::vector<std::unique_ptr<LoopJanitor>> loops_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_JANITOR_H_
