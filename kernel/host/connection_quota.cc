#include "host/connection_quota.h"

#include <string>
#include <utility>

#include "grey/glue/bytes.h"

namespace greyd {
namespace {

constexpr uint64_t kComplaintNs = 60'000'000'000;

}  // namespace

void ConnectionQuota::complain(uint64_t now_ns) {
  const uint64_t refused = ++refused_;
  if (!log_ || now_ns < quiet_until_ns_) return;
  quiet_until_ns_ = now_ns + kComplaintNs;
  const std::string line = "refusing connections (" + std::to_string(refused) +
                           " so far): clients are near the limit of " + std::to_string(most_) +
                           " connections; raise the open file limit (systemd LimitNOFILE=, ulimit "
                           "-Hn) or use fewer connections";
  log_->write(grey::LogLevel::warning, grey::view_of(line));
}

ListenerQuota::ListenerQuota(std::shared_ptr<ConnectionQuota> all)
    : all_(std::move(all)), own_(std::make_shared<Count>(0)) {
  ++all_->listeners_;
}

ListenerQuota::~ListenerQuota() {
  --all_->listeners_;
}

bool ListenerQuota::is_full() const {
  return *own_ >= all_->own_ && all_->common_ + all_->listeners_ * all_->own_ >= all_->most_;
}

// Only loop 0 takes, so what is there cannot be taken meanwhile.
ConnectionPlace ListenerQuota::take(uint64_t now_ns) {
  if (*own_ < all_->own_) {
    ++*own_;
    return {own_.get(), [own = own_](const void*) { --*own; }};
  }
  if (!is_full()) {
    ++all_->common_;
    return {all_.get(), [all = all_](const void*) { --all->common_; }};
  }
  all_->complain(now_ns);
  return nullptr;
}

}  // namespace greyd
