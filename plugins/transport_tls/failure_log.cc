#include "failure_log.h"

#include "grey/glue/address.h"
#include "grey/glue/plugin.h"

namespace grey::tls {

void FailureLog::say(const char* what, const std::string& address, const std::string& why) {
  if (address.empty()) return;  // gone before anybody could ask
  const uint64_t now = host_->clock()->monotonic_ns();
  const std::string machine = host_of(address);
  std::string more;
  {
    std::lock_guard lock(mutex_);
    std::erase_if(said_, [now](const auto& said) { return now - said.second >= kQuietNs; });
    if (said_.contains(machine + why) || said_.size() >= kMostLines) {
      ++left_out_;
      return;
    }
    said_[machine + why] = now;
    if (left_out_ != 0) more = " (" + std::to_string(left_out_) + " similar messages suppressed)";
    left_out_ = 0;
  }
  log_line(host_, LogLevel::warning, what, address, ": the peer ", why, more);
}

}  // namespace grey::tls
