#include "step_batch.h"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "grey/common/txn_verbs.h"
#include "transaction.h"

namespace grey::resp {
namespace {

constexpr uint64_t kMaxBatchBytes = 1 << 20;
// So many appends and touches may each rewrite a value of the maximum size.
constexpr uint32_t kFullSizeRewrites = 2;

bool rewrites_value(const Step& step) {
  return txn_verb_traits(step.verb).rewrites_value;
}

using WrittenKeys = std::unordered_set<std::string_view>;

// Records a write, and returns whether its key has been written before.
bool repeats_key(const Step& step, WrittenKeys* written) {
  return step.verb != KvTxnVerb::get && !written->insert(step.key.text()).second;
}

std::optional<uint32_t> common_shard(const PlanWork& work) {
  KvBatching* batching = work.login().batching;
  if (!batching) return std::nullopt;
  std::optional<uint32_t> common;
  for (const Step& step : work.plan().steps) {
    const uint32_t shard = batching->shard_of(step.key.view());
    if (common.value_or(shard) != shard) return std::nullopt;
    common = shard;
  }
  return common;
}

}  // namespace

// A value that the transaction does not return is read afterwards, so it must still be there.
bool StepBatch::admits(const PlanWork& work) const {
  if (members_.empty()) return true;
  const std::vector<Step>& steps = work.plan().steps;
  uint64_t bytes = bytes_;
  for (const Step& step : steps) {
    if (step.verb != KvTxnVerb::get && read_keys_.contains(step.key.text())) return false;
    bytes += step.key.size() + step.value.size();
  }
  return work.login().batching && work.login().kv == members_.front().work->login().kv &&
         bytes <= kMaxBatchBytes && step_count_ + steps.size() <= kMaxTxnParts;
}

void StepBatch::add(BatchMember member) {
  for (const Step& step : member.work->plan().steps) {
    ++step_count_;
    bytes_ += step.key.size() + step.value.size();
    if (step.verb == KvTxnVerb::get) read_keys_.insert(step.key.text());
  }
  members_.push_back(std::move(member));
}

void StepBatch::start() {
  read_keys_.clear();
  may_repeat_keys_ = members_.front().work->login().has_watch_flags();
  run_next();
}

void StepBatch::run_next() {
  if (members_.empty()) return;
  PlanWork& first = *members_.front().work;
  first.deadline_ns = deadline_from(first.deadline_ns, loop_->now_ns());
  const bool is_too_late = context_->stopping || loop_->now_ns() > first.start_by_ns;
  group_size_ = singles_ != 0 || is_too_late ? 1 : next_group_size();
  if (group_size_ == 1) return run_first_alone();
  collect_steps();
  // The more values a transaction rewrites, the smaller each must be. One that may be too large
  // only because of its neighbours must not fail alone.
  submit(std::ranges::count_if(steps_, rewrites_value) > kFullSizeRewrites);
}

size_t StepBatch::next_group_size() const {
  const Settings& settings = context_->settings;
  WrittenKeys written;
  const auto repeats = [&written](const Step& step) { return repeats_key(step, &written); };
  size_t size = 0;
  size_t size_without_locks = 1;
  size_t writes = 0;
  // Not cached, because a shard may split while the members wait.
  const std::optional<uint32_t> shard = common_shard(*members_.front().work);
  bool has_one_shard = shard.has_value();
  for (const BatchMember& member : members_) {
    const Plan& plan = member.work->plan();
    if (!may_repeat_keys_ && std::ranges::any_of(plan.steps, repeats)) break;
    ++size;
    if (plan.writes()) ++writes;
    has_one_shard = has_one_shard && common_shard(*member.work) == shard;
    if (has_one_shard || writes == 0) {
      size_without_locks = size;
    } else if (!settings.is_bulk_load(members_.size())) {
      break;
    }
  }
  return settings.is_bulk_load(writes) ? size : size_without_locks;
}

void StepBatch::run_first_alone() {
  if (singles_ != 0) --singles_;
  BatchMember member = take_first();
  member.work->begin([self = shared_from_this(), done = std::move(member.done)] {
    done();
    self->run_next();
  });
}

void StepBatch::collect_steps() {
  const bool has_watch_flags = members_.front().work->login().has_watch_flags();
  WrittenKeys written;
  size_t writers = 0;
  steps_.clear();
  for (size_t i = 0; i < group_size_; ++i) {
    if (members_[i].work->plan().writes()) ++writers;
    for (const Step& step : members_[i].work->plan().steps) {
      uint32_t& flags = steps_.emplace_back(step).flags;
      if (has_watch_flags && step.verb != KvTxnVerb::get) flags |= kKvInOrder;
      if (repeats_key(step, &written)) flags |= kKvIfUnwatched;
    }
  }
  writes_ = !written.empty();
  if (!writes_ || !context_->settings.is_bulk_load(writers))
    steps_.front().flags |= kKvWithoutLocks;
}

void StepBatch::submit(bool abort_on_error) {
  const PlanWork& first = *members_.front().work;
  submit_transaction(context_, first.login(), loop_,
                     {{}, steps_, first.deadline_ns, group_size_, abort_on_error},
                     [self = shared_from_this()](const KvTxnResponse& each) { self->ended(each); });
}

void StepBatch::ended(const KvTxnResponse& response) {
  if (response.code == KvCode::unknown_outcome && writes_) {
    for (size_t i = 0; i < group_size_; ++i) {
      const BatchMember member = take_first();
      const KvCode code = member.work->plan().writes() ? response.code : KvCode::busy;
      member.work->reply.error(error_text(code, response.message));
      member.done();
    }
    return run_next();
  }
  if (response.code == KvCode::no_space) members_.front().work->login().refund(group_size_);
  if (response.code != KvCode::ok) return run_group_singly();
  std::span<const KvTxnResult> results = results_of(response);
  const auto is_withheld = [](const KvTxnResult& result) {
    return result.code == KvCode::too_large || result.code == KvCode::busy;
  };
  if (results.size() != steps_.size() || response.aborted != 0 ||
      (!writes_ && std::ranges::any_of(results, is_withheld))) {
    return run_again(response);
  }
  for (size_t i = 0; i < group_size_; ++i) {
    BatchMember member = take_first();
    const size_t count = member.work->plan().steps.size();
    member.work->conclude(results.first(count), std::move(member.done));
    results = results.subspan(count);
  }
  run_next();
}

// The service has evaluated the group and written nothing.
void StepBatch::run_again(const KvTxnResponse& response) {
  members_.front().work->login().refund(group_size_);
  if (response.held == 0 && writes_ && std::exchange(may_repeat_keys_, false)) return run_next();
  const std::span<const KvTxnResult> results = results_of(response);
  if (response.aborted == 0 || results.size() != steps_.size()) return run_group_singly();
  for (size_t i = 0; i < steps_.size(); ++i) {
    const bool is_too_large = rewrites_value(steps_[i]) && results[i].code == KvCode::too_large;
    if (is_too_large) return run_group_singly();
  }
  submit(false);
}

void StepBatch::run_group_singly() {
  singles_ = group_size_;
  run_next();
}

BatchMember StepBatch::take_first() {
  BatchMember member = std::move(members_.front());
  members_.pop_front();
  return member;
}

}  // namespace grey::resp
