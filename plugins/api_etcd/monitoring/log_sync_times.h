// The node's histogram of log syncs, summed over its lanes.
#ifndef GREY_PLUGINS_API_ETCD_MONITORING_LOG_SYNC_TIMES_H_
#define GREY_PLUGINS_API_ETCD_MONITORING_LOG_SYNC_TIMES_H_

#include <cstdint>
#include <mutex>
#include <vector>

#include "grey/meter.h"

namespace grey::etcd {

struct Distribution {
  std::vector<double> bounds;
  std::vector<uint64_t> counts;  // cumulative, and one more than the bounds; empty: unknown
  double sum = 0;
};

// Any loop.
class LogSyncTimes {
 public:
  // Up to a second old, because a visit of the hub grows with the shards and any client can ask.
  Distribution get(MetricsHub* hub, uint64_t now_ns);

 private:
  std::mutex mutex_;
  Distribution last_;
  uint64_t valid_until_ns_ = 0;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_MONITORING_LOG_SYNC_TIMES_H_
