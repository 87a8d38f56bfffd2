// The log as one event loop uses it: a port to each lane, and the logs of the loop's groups.
#ifndef GREY_CONSENSUS_RAFT_SHARING_LOOP_LOGS_H_
#define GREY_CONSENSUS_RAFT_SHARING_LOOP_LOGS_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "sharing/log_handle.h"
#include "sharing/loop_map.h"

namespace grey::raft {

// Constructed before any lane is attached, and then used on its loop.
class LoopLogs {
 public:
  LoopLogs(Host* host, uint32_t loop, const LoopMap* map,
           const std::vector<std::unique_ptr<Lane>>& lanes);

  // The lanes that this loop writes, by number.
  const std::map<uint32_t, Lane*>& own_lanes() const { return own_lanes_; }
  // Must precede any other loop's first request.
  void attach_lanes();

  LanePort& port_of(uint32_t group) { return ports_[map_->lane_of_group(group)]; }
  LogHandle* find(uint32_t group);
  LogHandle* add(uint32_t group, const GroupState& state);
  // Sends the writes that nothing waits for.
  void flush();

  uint32_t slots() const { return map_->slots(); }
  // This loop's slots that have a lane in which no write has waited longer than `limit_ns`.
  std::vector<uint32_t> live_slots(uint64_t limit_ns) const;

  // Shutdown. All loops finish each step before any starts the next one.
  void deliver(std::function<void()> done);
  void close_lanes(std::function<void()> done);
  void close(std::function<void()> done);

 private:
  Host* const host_;
  Loop* const loop_;
  const LoopMap* const map_;
  std::deque<LanePort> ports_;  // by lane
  std::map<uint32_t, Lane*> own_lanes_;
  std::map<uint32_t, LogHandle> groups_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_SHARING_LOOP_LOGS_H_
