// The jobs that split shards. Their progress follows from the control state's splits, so any leader
// of the control group can continue them.
#ifndef GREY_SERVICE_KV_SPLIT_SPLIT_JOB_H_
#define GREY_SERVICE_KV_SPLIT_SPLIT_JOB_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "split/split_plan.h"

namespace grey::kv {

// In place of a group: the shards that are live when the job starts, which it does once no earlier
// split is copying.
inline constexpr uint32_t kAllShards = 0;
inline constexpr uint32_t kMaxSplitPlans = 5;  // per job and shard
// A split is cancelled if a child has no leader for this long.
inline constexpr uint64_t kLeaderlessChildNs = 30'000'000'000;

enum class SplitStage { waiting, copying, deleting, done, failed };

// One shard of a job.
struct SplitTask {
  uint32_t parent = 0;
  SplitStage stage = SplitStage::waiting;
  uint32_t children = 0;      // from `copying` to `done`
  uint32_t attempts = 0;      // that were abandoned
  uint64_t abandoned_ms = 0;  // the last of them
  std::string note = {};      // why that was abandoned, or why the task has failed
};

// By the first child of a copying split: since when a child has had no leader.
using LeaderlessSince = std::map<uint32_t, uint64_t>;

// The group that a split job is about, or kAllShards.
uint32_t split_subject(const Job& job);
bool is_automatic_split(const Job& job);
// The job's shards, in order of their numbers.
std::vector<SplitTask> split_tasks(const Job& job, const SplitPlanner& planner);

bool has_running_splits(const ControlState& state);
// Null if there is none.
const Job* running_split_job(const ControlState& state, uint32_t subject);
// "", or why a job for `subject`, an existing group or kAllShards, is refused.
std::string why_not_split(const SplitPlanner& planner, uint32_t subject);
Job& begin_split_job(ControlState* state, uint32_t subject, bool automatic, uint64_t now_ms);
// The splits that are already sealed complete.
void cancel_splits_of(ControlState* state, uint64_t job);

// Finishes, cancels and starts splits, and ends their jobs. The state has the placer's new targets.
void advance_splits(ControlState* state, const Observations& seen, LeaderlessSince* leaderless,
                    uint64_t now_ms);

// The distance between two wall times, so that a clock that is set back delays nothing.
constexpr uint64_t ms_between(uint64_t a, uint64_t b) {
  return a > b ? a - b : b - a;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_SPLIT_JOB_H_
