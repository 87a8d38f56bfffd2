// Keeps estimates of the key counts and sizes of this node's shard replicas. The engine computes
// them on a worker, on request and once a minute, within a budget of about 1% of the time.
#ifndef GREY_SERVICE_KV_CLUSTER_USAGE_ESTIMATOR_H_
#define GREY_SERVICE_KV_CLUSTER_USAGE_ESTIMATOR_H_

#include <map>
#include <set>

#include "cluster/replica_usage.h"
#include "cluster/usage_cache.h"
#include "grey/glue/plugin.h"
#include "grey/storage.h"
#include "grey/storage_key_counts.h"
#include "grey/storage_sizes.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0.
class UsageEstimator final : public JobComponent {
 public:
  UsageEstimator(Host* host, Storage* storage);

  // Returns the previous estimates if new ones take more than 200 ms or would exceed the budget.
  Async<NodeUsage> estimate();

  void set_topology(const std::shared_ptr<const Topology>& topology) override;

 private:
  // `skips_unchanged`: it keeps the count of a replica whose size is the same.
  Async<> measure_all(bool skips_unchanged);
  void measure(uint32_t group, bool skips_unchanged, Usage* usage) const;  // on a worker

  Host* const host_;
  Storage* const storage_;
  const Ref<StorageSizes> sizes_;           // null if the engine lacks it
  const Ref<StorageKeyCounts> key_counts_;  // likewise
  std::set<uint32_t> groups_;               // of the live shards
  std::map<uint32_t, CachedUsage> cache_;   // by group
  bool measuring_ = false;
  Signal measured_;
  uint64_t repaid_ns_ = 0;  // when the time spent so far will be within the budget
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_USAGE_ESTIMATOR_H_
