#include "access/call_window.h"

#include <algorithm>
#include <utility>

namespace grey::kv {

bool CallWindow::try_enter(Call* call) {
  if (!oldest_ && has_place()) {
    ++first_attempts_;
    return true;
  }
  (oldest_ ? newest_->next_waiting : oldest_) = call;
  newest_ = call;
  return false;
}

void CallWindow::mark_large(Call* call) {
  if (std::exchange(call->is_large, true)) return;
  --first_attempts_;
  ++large_calls_;
  shrink();
  admit_waiting(Ending::slow);
}

void CallWindow::leave(Call* call, Ending ending) {
  if (call->is_large) {
    --large_calls_;
    return admit_waiting(ending <= Ending::slow ? Ending::large : ending);
  }
  --first_attempts_;
  if (ending == Ending::prompt && !is_fixed_) {
    window_ = std::min(window_ + 1, kMaxFirstAttempts);
  } else {
    shrink();
  }
  admit_waiting(ending);
}

void CallWindow::admit_waiting(Ending previous) {
  while (oldest_ && has_place()) {
    ++first_attempts_;
    std::exchange(oldest_, oldest_->next_waiting)->entered(previous);
  }
}

}  // namespace grey::kv
