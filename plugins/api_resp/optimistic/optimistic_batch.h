// One optimistic transaction: reads the keys of some jobs atomically, runs the jobs on an overlay,
// and commits their writes if no key has changed. Otherwise it takes a turn and starts again.
//
// Watchers must see each job's change, so the shard declines a commit that merges several changes
// of a watched key. Those jobs then commit one after another.
#ifndef GREY_PLUGINS_API_RESP_OPTIMISTIC_BATCH_H_
#define GREY_PLUGINS_API_RESP_OPTIMISTIC_BATCH_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "key_walk.h"
#include "optimistic/key_turns.h"
#include "optimistic/overlay_run.h"

namespace grey::resp {

// On one loop. It keeps itself alive until it has called `ended`.
class OptimisticBatch final : public std::enable_shared_from_this<OptimisticBatch> {
 public:
  // Appends the waiting jobs that may join; at least one if there is none.
  using TakeJobs = std::function<void(OptimisticJobs*)>;
  // Called once, never inside start(), with the jobs that have not run.
  using Ended = std::function<void(OptimisticJobs)>;

  OptimisticBatch(Context* context, Loop* loop, TakeJobs take_jobs, Ended ended)
      : context_(context),
        loop_(loop),
        take_jobs_(std::move(take_jobs)),
        ended_(std::move(ended)) {}

  void start();

 private:
  const PlanWork& first() const { return *jobs_.front().work; }
  uint64_t deadline_ns() const { return deadline_from(first().deadline_ns, loop_->now_ns()); }

  // Whether its jobs must not depend on each other's shards.
  bool isolates_jobs() const { return jobs_.size() > 1 && !jobs_.front().is_bulk; }

  // When a run that is queued now should be dropped. A shared one is not: its jobs would run
  // singly.
  uint64_t run_by_ns() const { return jobs_.size() == 1 ? deadline_ns() : UINT64_MAX; }

  void gather();
  std::vector<uint64_t> key_hashes() const;
  void take_turn();
  void read();
  void read_ended(const KvTxnResponse& response, bool with_versions);
  void read_failed(KvCode code, const char* message);
  void compute();
  void compute_on_worker(bool may_merge);
  // `held_bytes` is the size of `memory_` without the heap.
  void start_long_run(bool may_merge, uint64_t held_bytes);
  // `ended` runs on the loop, before the result is used.
  void run_on_worker(bool may_merge, std::function<void()> ended);
  void computed();
  void commit_with_memory();
  void wait_for_memory(uint64_t bytes, std::function<void()> granted);
  void list(const KeyRange& range);
  void commit();
  bool prepare_shared_commit(std::vector<Step>* steps) const;
  void commit_ended(const KvTxnResponse& response);
  void publish();
  void refuse(KvCode code, const char* message);
  void retry_singly(size_t count);
  void reply_to_first(std::string reply);
  void finish();

  Context* const context_;
  const std::shared_ptr<void> hold_ = context_->calls->hold();
  Loop* const loop_;
  const TakeJobs take_jobs_;
  const Ended ended_;
  OptimisticJobs jobs_;
  std::set<std::string> keys_;  // to read
  // Keys that a script asked for after it had seen a wrong value. It may not need them.
  std::vector<std::string> guesses_;
  bool may_guess_ = true;
  size_t counted_jobs_ = 0;  // against the rate limit
  // A merged commit has failed. If the same snapshot commits without merging, a key is watched.
  bool suspects_watch_ = false;
  KeyTurns::Turn turn_;
  MemoryHold memory_;  // of the snapshot and the run, charged to the first job's connection
  uint64_t snapshot_bytes_ = 0;
  Snapshot snapshot_;
  OverlayRun run_;
  bool has_expired_ = false;  // while it waited for a worker
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_OPTIMISTIC_BATCH_H_
