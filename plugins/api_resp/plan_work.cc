#include "plan_work.h"

#include <algorithm>
#include <utility>

namespace grey::resp {
namespace {

constexpr size_t kMostUnderWay = 64;
constexpr uint32_t kMostTries = 100;  // each of which somebody else has spoiled
// After so many, a value of this size is left to a transaction, whose answer has room for it.
constexpr uint32_t kFewTries = 8;
constexpr uint64_t kSmallValue = 16 << 10;

}  // namespace

PlanWork::PlanWork(Context* context, Login login, Loop* loop, uint32_t protocol, bool stale,
                   Plan plan, Before before)
    : Work(protocol),
      context_(context),
      login_(std::move(login)),
      loop_(loop),
      stale_(stale),
      plan_(std::move(plan)),
      before_(std::move(before)),
      answers_(context->most_bytes) {}

bool PlanWork::is_direct(const Plan& plan) {
  const auto simple = [](const Step& step) {
    return step.verb <= KvTxnVerb::erase &&
           (step.flags == 0 || step.flags == kOnlyIfMissing || step.flags == kOnlyIfPresent);
  };
  return plan.conditions.empty() && (!plan.together || plan.steps.size() <= 1) &&
         std::all_of(plan.steps.begin(), plan.steps.end(), simple);
}

void PlanWork::begin(std::function<void()> done) {
  done_ = std::move(done);
  if (before_) before_(&plan_);
  outcomes_.resize(plan_.steps.size());
  if (plan_.steps.empty() && plan_.conditions.empty()) return finish();
  if (plan_.reads_first) return read_first();
  is_direct(plan_) ? submit_more() : submit_transaction(0);
}

void PlanWork::read_first() {
  const Step& step = plan_.steps[0];
  KvRequest request{};
  request.struct_size = sizeof(request);
  request.operation = KvOperation::get;
  request.key = step.key.ref();
  context_->calls->submit(
      loop_, login_.kv, request, [this, self = shared_from_this()](const KvResponse& response) {
        const bool found = response.code == KvCode::ok;
        if (!is_expected(response.code)) fail(response.code, response.message);
        if (++tries_ > kMostTries) fail(KvCode::busy, "too much contention on the key");
        if (!error_.empty() || is_cancelled) return finish();
        outcomes_[0] = {response.code, response.revision, response.expires_ms,
                        Buffer(response.value)};
        const auto needs_key = [](const Step& each) {
          return each.verb == KvTxnVerb::erase || each.verb == KvTxnVerb::touch;
        };
        if (!found && std::all_of(plan_.steps.begin() + 1, plan_.steps.end(), needs_key)) {
          return finish();
        }
        if (tries_ > kFewTries && response.value.size <= kSmallValue) {
          plan_.conditions.clear();
          return submit_transaction(0);
        }
        const auto kind = found ? KvCompareKind::revision_is : KvCompareKind::missing;
        plan_.conditions = {{kind, plan_.steps[0].key, {}, found ? response.revision : 0}};
        submit_transaction(1);
      });
}

void PlanWork::submit_transaction(size_t first) {
  std::vector<KvCompare> compares;
  for (const Condition& each : plan_.conditions) {
    compares.push_back({each.kind, 0, each.revision, each.key.ref(), each.value.ref()});
  }
  std::vector<KvTxnOperation> operations;
  for (const Step& step : std::span(plan_.steps).subspan(first)) {
    operations.push_back(
        {step.verb, step.flags, ttl_of(step), {}, step.key.ref(), step.value.ref()});
  }
  KvTxnRequest request{};
  request.struct_size = sizeof(request);
  request.compares = compares.data();
  request.compare_count = static_cast<uint32_t>(compares.size());
  request.then_operations = operations.data();
  request.then_count = static_cast<uint32_t>(operations.size());
  const auto self = shared_from_this();
  context_->calls->submit(
      loop_, login_.txns, request,
      [this, self, first](KvCode code, const char* message, bool held,
                          std::span<const KvTxnResult> results) {
        if (code == KvCode::ok && !held && first != 0) return read_first();
        if (code != KvCode::ok) fail(code, message);
        if (!held || code != KvCode::ok) outcomes_.clear();
        for (size_t i = 0; i < results.size() && first + i < outcomes_.size(); ++i) {
          outcomes_[first + i] = {results[i].code, results[i].revision, results[i].ttl_ms,
                                  Buffer::copy_of(results[i].value)};
        }
        finish();
      });
}

// Values that are on their way must fit into the answer, too.
void PlanWork::submit_more() {
  while (error_.empty() && !is_cancelled && next_ < plan_.steps.size() &&
         under_way_ < kMostUnderWay &&
         (plan_.steps[next_].verb != KvTxnVerb::get || answers_.room(bytes_) != 0)) {
    submit(next_++);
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
  request.ttl_ms = ttl_of(step);
  request.key = step.key.ref();
  request.value = step.value.ref();
  ++under_way_;
  if (step.verb == KvTxnVerb::get) answers_.begin();
  context_->calls->submit(loop_, login_.kv, request,
                          [this, self = shared_from_this(), index](const KvResponse& response) {
                            step_done(index, response);
                          });
}

void PlanWork::step_done(size_t index, const KvResponse& response) {
  --under_way_;
  if (plan_.steps[index].verb == KvTxnVerb::get) answers_.end(response.value.size);
  if (plan_.tells_values) bytes_ += response.value.size;
  if (!is_expected(response.code)) {
    fail(response.code, response.message);
  } else if (plan_.steps.size() > 1 && bytes_ > context_->most_bytes) {
    fail(KvCode::too_large, ("the response exceeds " + std::to_string(context_->most_bytes) +
                             " bytes; request fewer keys")
                                .c_str());
  } else {
    outcomes_[index] = {response.code, response.revision, response.expires_ms,
                        plan_.tells_values ? Buffer(response.value) : Buffer()};
  }
  submit_more();
}

uint64_t PlanWork::ttl_of(const Step& step) const {
  if (step.until_ms == 0) return step.ttl_ms;
  const uint64_t now_ms = context_->host->clock()->wall_ms();
  return step.until_ms > now_ms ? step.until_ms - now_ms : 1;
}

// The first reason is told, unless something may have been done.
void PlanWork::fail(KvCode code, const char* message) {
  if (error_.empty() || code == KvCode::unknown_outcome) error_ = error_text(code, message);
}

void PlanWork::finish() {
  error_.empty() ? plan_.answer(outcomes_, &reply) : reply.error(error_);
  outcomes_.clear();
  plan_ = {};
  std::exchange(done_, nullptr)();
}

}  // namespace grey::resp
