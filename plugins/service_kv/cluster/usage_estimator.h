// Keeps estimates of the key counts and sizes of this node's shard replicas. The engine computes
// them on a worker, on request and once a minute, within a budget of about 1% of the time.
#ifndef GREY_SERVICE_KV_CLUSTER_USAGE_ESTIMATOR_H_
#define GREY_SERVICE_KV_CLUSTER_USAGE_ESTIMATOR_H_

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "cluster/replica_usage.h"
#include "cluster/usage_cache.h"
#include "grey/glue/plugin.h"
#include "grey/storage.h"
#include "grey/storage_key_counts.h"
#include "grey/storage_sizes.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0.
class UsageEstimator final : public Component {
 public:
  using Done = std::function<void(const NodeUsage&)>;

  UsageEstimator(Host* host, Storage* storage);

  // Calls `done` once, possibly inside the call. It gets the previous estimates if new ones take
  // more than 200 ms or would exceed the time budget.
  void estimate(Done done);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void stop(Stopped stopped) override;

 private:
  void begin_pass(bool skips_unchanged);
  void measure_from(uint32_t first_group);
  void measure(uint32_t group, Usage* usage) const;  // on a worker
  NodeUsage current_usage() const;
  void end_pass();
  void respond();
  void tick();

  Host* const host_;
  Loop* const loop_;
  Storage* const storage_;
  const Ref<StorageSizes> sizes_;           // null if the engine lacks it
  const Ref<StorageKeyCounts> key_counts_;  // likewise
  std::set<uint32_t> groups_;               // of the live shards
  std::map<uint32_t, CachedUsage> cache_;   // by group
  std::vector<Done> waiting_;
  bool measuring_ = false;
  bool skips_unchanged_ = false;  // this pass keeps the count of a replica whose size is the same
  uint64_t began_ns_ = 0;
  uint64_t repaid_ns_ = 0;  // when the time spent so far will be within the budget
  FunctionTask respond_task_{[this] { respond(); }};
  FunctionTask tick_task_{[this] { tick(); }};
  Ref<Timer> respond_timer_;
  Ref<Timer> tick_timer_;  // null after stop()
  Stopped stopped_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_USAGE_ESTIMATOR_H_
