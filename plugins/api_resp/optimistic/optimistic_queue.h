// Schedules the plans that run on an overlay. Those that start with the same key wait in one lane
// and are committed together, so a hot key costs one transaction per batch instead of conflicts.
#ifndef GREY_PLUGINS_API_RESP_OPTIMISTIC_QUEUE_H_
#define GREY_PLUGINS_API_RESP_OPTIMISTIC_QUEUE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "plan_work.h"

namespace grey::resp {

struct OptimisticJob : BatchMember {
  uint64_t group = 0;       // jobs of one group come from one connection, and keep their order
  bool runs_alone = false;  // a batch with it was refused
  bool is_long = false;     // it exceeds the limits of a short run
  bool is_bulk = false;     // part of a bulk load, whose jobs have no common home shard
  bool is_watched = false;  // a batch with it wrote a watched key twice
};
using OptimisticJobs = std::deque<OptimisticJob>;

// The shard of the first key that a computed plan declares, if there is one.
std::optional<uint32_t> home_shard(const PlanWork& work);

// One per loop, used only there.
class OptimisticQueue {
 public:
  OptimisticQueue(Context* context, Loop* loop) : context_(context), loop_(loop) {}

  // They take effect in this order. Unless `is_bulk`, they have the same home shard.
  void submit(std::vector<BatchMember> members, bool is_bulk = false);

  // Runs `task` on a worker and then `done` on the loop; false: the workers refused it. Only a few
  // tasks run at a time, because disk reads need the same workers.
  void run_on_worker(bool is_long, std::function<void()> task, std::function<void(bool)> done);

 private:
  // The first key, or the group of jobs that must not delay others.
  using LaneId = std::pair<std::string, uint64_t>;

  void enqueue(const LaneId& lane, OptimisticJobs jobs);
  void start_batch(const LaneId& lane);
  void batch_ended(const LaneId& lane, uint64_t last_group, OptimisticJobs unfinished);
  void move_to_own_lane(OptimisticJobs* waiting);
  void start_tasks();

  Context* const context_;
  Loop* const loop_;
  std::map<LaneId, OptimisticJobs> lanes_;  // each has a batch in progress
  uint64_t last_group_ = 0;
  std::deque<std::function<void()>> waiting_tasks_;
  uint32_t running_tasks_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_OPTIMISTIC_QUEUE_H_
