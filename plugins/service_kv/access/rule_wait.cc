#include "access/rule_wait.h"

namespace grey::kv {
namespace {

constexpr uint64_t kHeldCheckNs = 20'000'000;

}  // namespace

void RuleWait::hold(uint64_t deadline_ns, std::function<void()> resume) {
  if (stopped_) return resume();
  held_.push_back({deadline_ns, std::move(resume)});
  if (held_.size() > 1) return;
  next_check_.set(kHeldCheckNs);
  hurry_();
}

void RuleWait::attempt_ended() {
  if (active_->loaded) resume_until(UINT64_MAX);
}

void RuleWait::resume_due() {
  resume_until(scope_->now_ns() + kHeldCheckNs);
  if (!held_.empty()) next_check_.set(kHeldCheckNs);
}

void RuleWait::resume_until(uint64_t deadline_ns) {
  for (Held& request : std::exchange(held_, {})) {
    if (request.deadline_ns <= deadline_ns) {
      request.resume();
    } else {
      held_.push_back(std::move(request));
    }
  }
}

void RuleWait::stop() {
  stopped_ = true;
  next_check_.cancel();
  resume_until(UINT64_MAX);
}

}  // namespace grey::kv
