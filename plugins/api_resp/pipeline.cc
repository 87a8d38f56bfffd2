#include "pipeline.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "command.h"
#include "optimistic/key_turns.h"
#include "optimistic/optimistic_queue.h"
#include "step_batch.h"

namespace grey::resp {
namespace {

constexpr uint64_t kMaxYieldNs = 20'000'000;
constexpr uint64_t kYieldPollNs = 1'000'000;

bool is_publish(const Call& call) {
  return call.command && call.command->name == "publish" && call.batching == Batching::none;
}

// Stale reads have no order, and the links between nodes keep that of published messages.
bool may_overlap(const Call& running, const Call& next) {
  if (is_publish(next)) return is_publish(running) && running.work->is_submitted;
  return running.batching == Batching::stale && next.batching == Batching::stale;
}

const PlanWork& plan_work_of(const Call& call) {
  return static_cast<const PlanWork&>(*call.work);
}

}  // namespace

void Pipeline::add(Call call) {
  calls_.push_back(std::make_shared<Pending>(Pending{std::move(call), loop_->now_ns()}));
}

std::shared_ptr<Pending> Pipeline::take_ended() {
  if (calls_.empty() || !calls_.front()->done) return nullptr;
  std::shared_ptr<Pending> first = std::move(calls_.front());
  calls_.pop_front();
  return first;
}

// Strict order would be too slow without transactions across shards.
void Pipeline::start_ready() {
  const bool is_strict = context_->settings.strict_order && context_->is_finalized(loop_);
  is_strict ? start_in_order() : start_per_key();
}

// Calls may end at once, and may add others, so these loops go by index.
void Pipeline::start_in_order() {
  const Call* running = nullptr;  // the latest
  for (size_t i = 0; i < calls_.size(); ++i) {
    const std::shared_ptr<Pending> next = calls_[i];
    const Call& call = next->call;
    if (!next->begun) {
      if (running && call.batching != Batching::any && !may_overlap(*running, call)) return;
      if (yields_to_scripts(*next) || !owner_->may_start(call)) return;
      if (call.batching == Batching::computed) {
        start_computed(i);
      } else {
        call.batching == Batching::steps&& i + 1 < calls_.size() ? start_steps(i) : start(next);
      }
    }
    if (!next->done) running = &call;
  }
}

void Pipeline::start_steps(size_t first) {
  const auto batch = std::make_shared<StepBatch>(context_, loop_);
  for (size_t i = first; i < calls_.size(); ++i) {
    const std::shared_ptr<Pending> next = calls_[i];
    const Call& call = next->call;
    if (next->begun || call.batching == Batching::any) continue;
    if (call.batching != Batching::steps || !batch->admits(plan_work_of(call))) break;
    if (i != first && !owner_->may_start(call)) break;
    batch->add(admit(next));
  }
  batch->start();
}

void Pipeline::start_computed(size_t first) {
  const bool may_span_shards = context_->settings.is_bulk_load(count_computed_writes(first));
  const std::optional<uint32_t> home = home_shard(plan_work_of(calls_[first]->call));
  std::vector<BatchMember> members = {admit(calls_[first])};
  bool spans_shards = false;
  for (size_t i = first + 1; i < calls_.size(); ++i) {
    const std::shared_ptr<Pending> next = calls_[i];
    const Call& call = next->call;
    if (next->begun || call.batching == Batching::any) continue;
    if (call.batching != Batching::computed) break;
    const bool shares_home = home && home_shard(plan_work_of(call)) == home;
    if (!(shares_home || may_span_shards) || !owner_->may_start(call)) break;
    spans_shards = spans_shards || !shares_home;
    members.push_back(admit(next));
  }
  context_->queues[loop_->index()]->submit(std::move(members), spans_shards);
}

size_t Pipeline::count_computed_writes(size_t first) const {
  size_t writes = 0;
  for (size_t i = first; i < calls_.size(); ++i) {
    const Call& call = calls_[i]->call;
    if (call.batching != Batching::computed && call.batching != Batching::any) break;
    if (call.changes) ++writes;
  }
  return writes;
}

void Pipeline::start_per_key() {
  for (size_t i = 0; i < calls_.size(); ++i) {
    const std::shared_ptr<Pending> next = calls_[i];
    if (next->begun) continue;
    if (shares_key_with_earlier(i)) {
      if (next->call.is_alone) return;
      continue;
    }
    if (yields_to_scripts(*next) || !owner_->may_start(next->call)) return;
    start(next);
  }
}

bool Pipeline::shares_key_with_earlier(size_t index) const {
  const Call& call = calls_[index]->call;
  for (size_t i = 0; i < index; ++i) {
    const Call& earlier = calls_[i]->call;
    if (calls_[i]->done) continue;
    if (call.is_alone || earlier.is_alone) return true;
    // An EXEC may publish too.
    if (call.batching == Batching::computed && is_publish(earlier)) return true;
    if (call.is_direct && earlier.is_direct && earlier.work->is_submitted) continue;
    if (std::ranges::find_first_of(call.keys, earlier.keys) != call.keys.end()) return true;
  }
  return false;
}

// A steady stream of plain writes would make an optimistic transaction conflict forever.
bool Pipeline::yields_to_scripts(const Pending& pending) {
  const Call& call = pending.call;
  if (!call.changes || call.batching == Batching::computed ||
      !context_->turns->contended(call.keys) || loop_->now_ns() - pending.since_ns >= kMaxYieldNs) {
    return false;
  }
  owner_->retry_later(kYieldPollNs);
  return true;
}

BatchMember Pipeline::admit(const std::shared_ptr<Pending>& pending) {
  return {std::static_pointer_cast<PlanWork>(pending->call.work), mark_started(pending)};
}

void Pipeline::start(const std::shared_ptr<Pending>& pending) {
  pending->call.work->begin(mark_started(pending));
}

std::function<void()> Pipeline::mark_started(const std::shared_ptr<Pending>& pending) {
  pending->begun = true;
  pending->call.work->deadline_ns =
      deadline_from(pending->since_ns + kCommandTimeoutNs, loop_->now_ns());
  return owner_->starting(pending);
}

}  // namespace grey::resp
