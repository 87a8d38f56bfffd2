#include "peers/relay_drain.h"

#include <algorithm>

namespace greyd {

void RelayDrain::wait(grey::Completion* done) {
  if (!is_used()) return done->complete(grey::ok_status());
  log_->write(grey::LogLevel::info,
              grey::view_of("delaying shutdown by up to 5 s: other nodes relay their traffic "
                            "through this node"));
  done_ = done;
  deadline_ns_ = loop_->now_ns() + kLimitNs;
  timer_ = grey::Ref<grey::Timer>::adopt(loop_->make_timer(&check_));
  check();
}

void RelayDrain::check() {
  if (!is_used()) return done_->complete(grey::ok_status());
  if (loop_->now_ns() >= deadline_ns_) {
    return done_->complete(grey::make_status(grey::StatusCode::timed_out, "still a relay"));
  }
  timer_->arm(std::min(used_until_ns_.load(), deadline_ns_));
}

}  // namespace greyd
