#include "plan_work.h"

#include <algorithm>
#include <utility>

#include "optimistic/optimistic_queue.h"
#include "transaction.h"

namespace grey::resp {
namespace {

constexpr size_t kMostUnderWay = 64;
constexpr uint32_t kMostTries = 100;  // each of which somebody else has spoiled
// After so many, a value of this size is left to a transaction, whose answer has room for it.
constexpr uint32_t kFewTries = 8;
constexpr uint64_t kSmallValue = 16 << 10;
constexpr uint64_t kTxnStepBytes = 384;

}  // namespace

PlanWork::PlanWork(Context* context, Login login, Loop* loop, uint32_t protocol, bool stale,
                   Plan plan, Before before)
    : Work(protocol),
      context_(context),
      login_(std::move(login)),
      loop_(loop),
      stale_(stale),
      plan_(std::move(plan)),
      before_(std::move(before)) {}

bool PlanWork::is_direct(const Plan& plan) {
  const auto simple = [](const Step& step) {
    return step.verb <= KvTxnVerb::erase &&
           (step.flags == 0 || step.flags == kOnlyIfMissing || step.flags == kOnlyIfPresent);
  };
  return !plan.compute && plan.conditions.empty() && (!plan.together || plan.steps.size() <= 1) &&
         std::all_of(plan.steps.begin(), plan.steps.end(), simple);
}

void PlanWork::begin(std::function<void()> done) {
  if (context_->stopping || is_cancelled || loop_->now_ns() > start_by_ns) {
    reply.error("LOADING the node is stopping");
    return done();
  }
  if (before_) before_(&plan_);
  if (plan_.compute) {
    const auto self = std::static_pointer_cast<PlanWork>(shared_from_this());
    return context_->queues[loop_->index()]->submit({{self, std::move(done)}});
  }
  done_ = std::move(done);
  outcomes_.resize(plan_.steps.size());
  if (plan_.steps.empty() && plan_.conditions.empty()) return finish();
  if (plan_.reads_first) return read_first();
  is_direct(plan_) ? submit_more() : submit_with_memory();
}

// A transaction's operations take far more memory in the service than in the command. One with too
// many is refused there, and then runs key by key.
void PlanWork::submit_with_memory() {
  const uint64_t bytes = plan_.steps.size() * kTxnStepBytes;
  if (bytes <= kSmallValue || plan_.steps.size() > kMaxTxnParts || !login_.memory) {
    return submit_steps(0);
  }
  steps_.open(login_.memory);
  if (steps_.try_resize(bytes)) return submit_steps(0);
  const uint64_t left_ns = deadline_ns - std::min(deadline_ns, loop_->now_ns());
  steps_.wait(bytes, left_ns, [this, self = shared_from_this()](bool granted) {
    deadline_ns = deadline_from(deadline_ns, loop_->now_ns());  // it may have been paused
    if (granted && !is_cancelled) return submit_steps(0);
    fail(KvCode::busy, "request buffers are full; nothing was written");
    finish();
  });
}

void PlanWork::conclude(std::span<const KvTxnResult> results, std::function<void()> done) {
  done_ = std::move(done);
  outcomes_.resize(plan_.steps.size());
  take_results(0, results);
}

void PlanWork::read_first() {
  const Step& step = plan_.steps[0];
  KvRequest request{};
  request.struct_size = sizeof(request);
  request.operation = KvOperation::get;
  request.deadline_ns = deadline_ns;
  request.key = step.key.ref();
  if (tries_ != 0) login_.refund(1);
  context_->calls->submit(
      loop_, login_.kv, request, [this, self = shared_from_this()](const KvResponse& response) {
        const bool found = response.code == KvCode::ok;
        if (!is_expected(response.code)) fail(response.code, response.message);
        if (++tries_ > kMostTries) fail(KvCode::busy, "too much contention on the key");
        if (!error_.empty() || is_cancelled) return finish();
        deadline_ns = deadline_from(deadline_ns, loop_->now_ns());  // it may have been paused
        outcomes_[0] = {response.code, response.revision, response.expires_ms,
                        Buffer(response.value)};
        hold(response.value.size);
        const auto needs_key = [](const Step& each) {
          return each.verb == KvTxnVerb::erase || each.verb == KvTxnVerb::touch;
        };
        if (!found && std::all_of(plan_.steps.begin() + 1, plan_.steps.end(), needs_key)) {
          return finish();
        }
        if (tries_ > kFewTries && response.value.size <= kSmallValue) {
          plan_.conditions.clear();
          return submit_steps(0);
        }
        const auto kind = found ? KvCompareKind::revision_is : KvCompareKind::missing;
        plan_.conditions = {{kind, plan_.steps[0].key, {}, found ? response.revision : 0}};
        submit_steps(1);
      });
}

void PlanWork::submit_steps(size_t first) {
  const auto ended = [this, self = shared_from_this(), first](const KvTxnResponse& response) {
    // A multi-key command that need not be atomic runs key by key if it cannot be.
    const bool unfit =
        response.code == KvCode::too_large || response.code == KvCode::not_implemented;
    if (unfit && plan_.may_split) return submit_more();
    if (response.code == KvCode::ok && response.held != 0) {
      return take_results(first, results_of(response));
    }
    if (response.code == KvCode::ok && first != 0) return read_first();
    if (response.code != KvCode::ok) fail(response.code, response.message);
    outcomes_.clear();
    finish();
  };
  const uint64_t commands = tries_ == 0 ? 1 : 0;  // read_first() has been counted
  submit_transaction(
      context_, login_, loop_,
      {plan_.conditions, std::span(plan_.steps).subspan(first), deadline_ns, commands}, ended);
}

// A transaction returns only so many bytes. A plan that only reads fetches the other values
// separately; they are the same ones if their revisions have not changed.
void PlanWork::take_results(size_t first, std::span<const KvTxnResult> results) {
  const bool only_reads = !plan_.writes();
  for (size_t i = 0; i < results.size() && first + i < outcomes_.size(); ++i) {
    const KvTxnResult& result = results[i];
    Outcome& outcome = outcomes_[first + i];
    outcome = {result.code, result.revision, result.ttl_ms};
    const bool lacked_memory = result.code == KvCode::busy && result.revision != 0;
    const bool withheld = only_reads && (result.code == KvCode::too_large || lacked_memory);
    if (withheld) outcome.code = plan_.tells_values ? KvCode::too_large : KvCode::ok;
    rereads_ = rereads_ || (withheld && plan_.tells_values);
    if (plan_.tells_values && (!only_reads || fits(result.value.size))) {
      outcome.value = Buffer::copy_of(result.value);
    }
  }
  rereads_ ? submit_more() : finish();
}

void PlanWork::submit_more() {
  while (error_.empty() && !is_cancelled && next_ < plan_.steps.size() &&
         under_way_ < kMostUnderWay) {
    if (!rereads_ || outcomes_[next_].code == KvCode::too_large) submit(next_);
    ++next_;
  }
  is_submitted = next_ == plan_.steps.size();
  if (under_way_ == 0) finish();
}

void PlanWork::submit(size_t index) {
  const Step& step = plan_.steps[index];
  KvRequest request{};
  request.struct_size = sizeof(request);
  request.operation = static_cast<KvOperation>(step.verb);
  request.consistency = stale_ ? KvConsistency::stale : KvConsistency::linearizable;
  if (step.flags == kOnlyIfMissing) request.condition = KvCondition::missing;
  if (step.flags == kOnlyIfPresent) request.condition = KvCondition::exists;
  request.deadline_ns = deadline_ns;
  request.ttl_ms =
      step.until_ms == 0 ? step.ttl_ms : step.ttl_at(context_->host->clock()->wall_ms());
  request.key = step.key.ref();
  request.value = step.value.ref();
  ++under_way_;
  context_->calls->submit(loop_, login_.kv, request,
                          [this, self = shared_from_this(), index](const KvResponse& response) {
                            step_done(index, response);
                          });
}

void PlanWork::step_done(size_t index, const KvResponse& response) {
  --under_way_;
  // A command with many keys takes as long as it makes progress, unless its client has left.
  if (loop_->now_ns() <= start_by_ns) deadline_ns = deadline_from(deadline_ns, loop_->now_ns());
  if (!is_expected(response.code)) {
    fail(response.code, response.message);
  } else if (rereads_ && response.revision != outcomes_[index].revision) {
    fail(KvCode::busy, "a large value changed while it was being read");
  } else if (!plan_.tells_values || fits(response.value.size)) {
    outcomes_[index] = {response.code, response.revision, response.expires_ms,
                        plan_.tells_values ? Buffer(response.value) : Buffer()};
  }
  submit_more();
}

bool PlanWork::fits(uint64_t value_bytes) {
  bytes_ += value_bytes;
  const uint64_t limit = context_->settings.most_bytes;
  if (plan_.steps.size() == 1) return true;
  if (bytes_ <= limit) {
    hold(bytes_);
    return true;
  }
  const std::string message =
      "the response exceeds " + std::to_string(limit) + " bytes; request fewer keys";
  fail(KvCode::too_large, message.c_str());
  return false;
}

// Takes over memory that the service has reserved until its response returns.
void PlanWork::hold(uint64_t bytes) {
  if (bytes <= kSmallValue || !login_.memory) return;
  if (!values_.account()) values_.open(login_.memory);
  values_.resize(bytes);
}

// The first reason is told, unless something may have been done.
void PlanWork::fail(KvCode code, const char* message) {
  if (error_.empty() || code == KvCode::unknown_outcome) error_ = error_text(code, message);
}

void PlanWork::finish() {
  if (is_cancelled) fail(KvCode::unknown_outcome, "the command was interrupted");
  error_.empty() ? plan_.answer(outcomes_, &reply) : reply.error(error_);
  outcomes_.clear();
  plan_ = {};
  steps_.close();
  std::exchange(done_, nullptr)();
  values_.close();
}

}  // namespace grey::resp
