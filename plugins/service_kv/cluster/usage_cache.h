// A replica's last estimate. One that was made while the replica awaited its snapshot expires when
// the snapshot is installed, which raises the partition's durable index from 0.
#ifndef GREY_SERVICE_KV_CLUSTER_USAGE_CACHE_H_
#define GREY_SERVICE_KV_CLUSTER_USAGE_CACHE_H_

#include "cluster/replica_usage.h"

namespace grey::kv {

class CachedUsage {
 public:
  // `durable_index` must have been read before the estimate began.
  void set(const Usage& usage, uint64_t durable_index) {
    usage_ = usage;
    awaited_data_ = durable_index == 0 && usage.keys.value_or(0) == 0;
  }
  // Unknown if the estimate has expired.
  Usage get(uint64_t durable_index) const {
    return awaited_data_ && durable_index != 0 ? Usage{} : usage_;
  }

 private:
  Usage usage_;
  bool awaited_data_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_USAGE_CACHE_H_
