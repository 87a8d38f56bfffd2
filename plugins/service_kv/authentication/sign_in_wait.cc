#include "authentication/sign_in_wait.h"

#include <algorithm>
#include <utility>

namespace grey::kv {
namespace {

constexpr uint64_t kSignInCheckNs = 50'000'000;

}  // namespace

void SignInWait::hold(const TokenVerification& verification, uint64_t deadline_ns,
                      std::function<void()> resume) {
  if (held_.empty()) next_check_.set(kSignInCheckNs);
  held_[verification.serial].push_back(
      {std::min(deadline_ns, verification.deadline_ns), std::move(resume)});
}

void SignInWait::finished(const TokenVerification& verification) {
  const auto requests = held_.extract(verification.serial);
  if (!requests) return;
  for (const Held& request : requests.mapped()) request.resume();
}

void SignInWait::resume_until(uint64_t deadline_ns) {
  std::vector<Held> due;
  for (auto& [serial, requests] : held_) {
    for (Held& request : std::exchange(requests, {})) {
      (request.deadline_ns <= deadline_ns ? due : requests).push_back(std::move(request));
    }
  }
  std::erase_if(held_, [](const auto& entry) { return entry.second.empty(); });
  if (!held_.empty()) next_check_.set(kSignInCheckNs);
  for (const Held& request : due) request.resume();
}

void SignInWait::stop() {
  is_stopped_ = true;
  next_check_.cancel();
  resume_until(UINT64_MAX);
}

}  // namespace grey::kv
