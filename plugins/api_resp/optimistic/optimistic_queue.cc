#include "optimistic/optimistic_queue.h"

#include <algorithm>
#include <iterator>
#include <memory>

#include "call_later.h"
#include "optimistic/optimistic_batch.h"

namespace grey::resp {
namespace {

constexpr size_t kMaxBatchJobs = 128;
constexpr size_t kMaxSharedInputs = 16;
constexpr uint32_t kTasksPerLoop = 2;
constexpr uint64_t kPausePollNs = 10'000'000;
constexpr char kExpiredInLane[] =
    "the command timed out behind other commands on its key; nothing was written";

// Its client does not read the replies that it already has.
bool is_paused(const OptimisticJob& job) {
  return job.work->login().memory->is_paused() != 0;
}

bool is_solitary(const OptimisticJob& job) {
  const Plan& plan = job.work->plan();
  return job.runs_alone || job.is_long || !plan.conditions.empty() ||
         plan.inputs.size() > kMaxSharedInputs || !job.work->login().batching;
}

// A batch reads and commits with the rights of its first job.
bool may_join(const OptimisticJobs& batch, const OptimisticJob& job) {
  const OptimisticJob& first = batch.front();
  return batch.size() < kMaxBatchJobs && !is_solitary(first) && !is_solitary(job) &&
         first.is_bulk == job.is_bulk && !is_paused(job) &&
         first.work->login().permissions_id() == job.work->login().permissions_id();
}

}  // namespace

std::optional<uint32_t> home_shard(const PlanWork& work) {
  const std::vector<Buffer>& inputs = work.plan().inputs;
  if (inputs.empty() || !work.login().batching) return std::nullopt;
  return work.login().batching->shard_of(inputs.front().view());
}

void OptimisticQueue::submit(std::vector<BatchMember> members, bool is_bulk) {
  const uint64_t group = ++last_group_;
  const std::vector<Buffer>& inputs = members.front().work->plan().inputs;
  const LaneId lane = inputs.empty() ? LaneId{"", group} : LaneId{inputs.front().text(), 0};
  OptimisticJobs jobs;
  for (BatchMember& member : members) {
    jobs.push_back({std::move(member), group});
    jobs.back().is_bulk = is_bulk;
  }
  enqueue(lane, std::move(jobs));
}

void OptimisticQueue::enqueue(const LaneId& lane, OptimisticJobs jobs) {
  const auto [place, is_new] = lanes_.try_emplace(lane);
  std::ranges::move(jobs, std::back_inserter(place->second));
  if (is_new) start_batch(lane);
}

void OptimisticQueue::start_batch(const LaneId& lane) {
  if (OptimisticJobs& jobs = lanes_.at(lane); lane.second != 0 && is_paused(jobs.front())) {
    for (OptimisticJob& job : jobs) job.work->deadline_ns += kPausePollNs;
    return call_later(loop_, kPausePollNs, [this, lane] { start_batch(lane); });
  }
  const auto last_group = std::make_shared<uint64_t>();
  const auto take_jobs = [this, lane, last_group](OptimisticJobs* batch) {
    OptimisticJobs& waiting = lanes_.at(lane);
    while (!waiting.empty() && (batch->empty() || may_join(*batch, waiting.front()))) {
      *last_group = waiting.front().group;
      batch->push_back(std::move(waiting.front()));
      waiting.pop_front();
    }
  };
  const auto ended = [this, lane, last_group](OptimisticJobs rest) {
    batch_ended(lane, *last_group, std::move(rest));
  };
  std::make_shared<OptimisticBatch>(context_, loop_, take_jobs, ended)->start();
}

void OptimisticQueue::batch_ended(const LaneId& lane, uint64_t last_group,
                                  OptimisticJobs unfinished) {
  OptimisticJobs& waiting = lanes_.at(lane);
  std::move(unfinished.rbegin(), unfinished.rend(), std::front_inserter(waiting));
  const auto delays_others = [](const OptimisticJob& job) { return job.is_long || is_paused(job); };
  while (lane.second == 0 && !waiting.empty()) {
    OptimisticJob& next = waiting.front();
    if (delays_others(next)) {
      move_to_own_lane(&waiting);
      continue;
    }
    // A pipeline that has begun may take as long as it makes progress.
    if (next.group <= last_group || loop_->now_ns() < next.work->deadline_ns) break;
    next.work->reply.error(error_text(KvCode::busy, kExpiredInLane));
    next.done();
    waiting.pop_front();
  }
  if (!waiting.empty()) return start_batch(lane);
  lanes_.erase(lane);
}

// The first job leaves the lane of its key, with the commands that must follow it.
void OptimisticQueue::move_to_own_lane(OptimisticJobs* waiting) {
  const uint64_t group = waiting->front().group;
  OptimisticJobs moved;
  for (; !waiting->empty() && waiting->front().group == group; waiting->pop_front()) {
    moved.push_back(std::move(waiting->front()));
  }
  enqueue({"", group}, std::move(moved));
}

void OptimisticQueue::run_on_worker(bool is_long, std::function<void()> task,
                                    std::function<void(bool)> done) {
  // Shared, so that the worker can leave its destruction to the loop.
  auto ended = std::make_shared<std::function<void(bool)>>(
      [this, is_long, done = std::move(done)](bool ran) {
        if (!is_long) --running_tasks_;
        start_tasks();
        done(ran);
      });
  const auto start = [this, task = std::move(task), ended] {
    const auto finish = [loop = loop_, ended](bool ran) {
      post(loop, [ended, ran] { std::exchange(*ended, nullptr)(ran); });
    };
    const auto work = [task, finish] {
      task();
      finish(true);
    };
    if (!grey::submit(context_->host->workers(), work)) finish(false);
  };
  if (is_long) return start();
  waiting_tasks_.emplace_back(start);
  start_tasks();
}

void OptimisticQueue::start_tasks() {
  for (; !waiting_tasks_.empty() && running_tasks_ < kTasksPerLoop; waiting_tasks_.pop_front()) {
    ++running_tasks_;
    waiting_tasks_.front()();
  }
}

}  // namespace grey::resp
