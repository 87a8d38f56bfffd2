// What the parts of a lane share: its groups, its segments, and how it fares.
#ifndef GREY_CONSENSUS_RAFT_LOG_LANE_CONTEXT_H_
#define GREY_CONSENSUS_RAFT_LOG_LANE_CONTEXT_H_

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "log/encryption/run_cipher.h"
#include "log/lane_group.h"
#include "log/lane_metrics.h"
#include "log/lane_options.h"
#include "log/segment_keeper.h"

namespace grey::raft {

struct LaneContext {
  LaneContext(Host* lane_host, const LaneOptions& lane_options)
      : host(lane_host),
        options(lane_options),
        keys(query_interface<DataKeys>(lane_host)),
        cipher(keys.get(), lane_options.lane),
        keeper(lane_host, lane_options.folder, lane_options.segment_size, keys.get()) {}

  Host* const host;
  const LaneOptions options;
  const Ref<DataKeys> keys;  // null if encryption is off
  RunCipher cipher;
  SegmentKeeper keeper;
  std::map<uint32_t, std::unique_ptr<LaneGroup>> groups;  // by number
  std::optional<LogPosition> lost;                        // see RecoveredLane
  uint64_t max_term = 0;                                  // of any group
  Loop* loop = nullptr;                                   // once the lane is attached
  LaneMetrics metrics;
  std::atomic<uint64_t> used_bytes{0};
  std::atomic<bool> failed{false};  // nothing is written any more
  bool closing = false;  // what has gathered is still written, and nothing new is begun

  // For the parts to call: a write, sync or read has failed; something of theirs has ended, which
  // the lane's close may be waiting for.
  std::function<void(Status)> fail;
  std::function<void()> ended;

  void show_used_bytes() {
    used_bytes = keeper.used_bytes();
    if (metrics.used_bytes) metrics.used_bytes->set(static_cast<double>(used_bytes));
  }
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_LOG_LANE_CONTEXT_H_
