// One event loop's connection to a log lane, which that loop or another one writes.
#ifndef GREY_CONSENSUS_RAFT_SHARING_LANE_PORT_H_
#define GREY_CONSENSUS_RAFT_SHARING_LANE_PORT_H_

#include <functional>
#include <utility>

#include "log/lane.h"
#include "sharing/call_queue.h"

namespace grey::raft {

struct LanePort {
  LanePort(Loop* loop, Lane* shared_lane, Loop* lane_loop)
      : lane(shared_lane),
        requests(loop, lane_loop, TurnPhase::log),
        replies(lane_loop, loop, TurnPhase::step) {}

  bool writes_lane() const { return requests.is_direct(); }
  // Whether writes have waited longer than `limit_ns`, for the disk or for the lane's loop.
  bool hangs(uint64_t now_ns, uint64_t limit_ns) const {
    return lane->hangs(now_ns, limit_ns) || requests.delay_ns() > limit_ns;
  }
  // Calls `done` once everything that was sent before, in either direction, has arrived.
  void barrier(std::function<void()> done) {
    requests.send([this, done = std::move(done)]() mutable { replies.send(std::move(done)); });
  }

  Lane* const lane;  // outside a request, use only the methods for any thread
  CallQueue requests;
  CallQueue replies;  // used on the lane's loop
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_SHARING_LANE_PORT_H_
