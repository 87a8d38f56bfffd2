#include "verified_streams.h"

#include <utility>

#include "secure_stream.h"

namespace grey::tls {
namespace {

constexpr uint64_t kRenewalNs = 2'000'000'000;
constexpr uint64_t kBetweenNs = 100'000'000;
constexpr size_t kTimes = 25;

}  // namespace

uint64_t VerifiedStreams::add(SecureStream* stream) {
  streams_[next_entry_] = stream;
  return next_entry_++;
}

std::string VerifiedStreams::judge(const SecureStream& stream) const {
  return credentials_ ? stream.review(*credentials_) : "";
}

void VerifiedStreams::review(std::shared_ptr<const credentials::Credentials> credentials) {
  credentials_ = std::move(credentials);
  reviewed_ = 0;
  at_a_time_ = streams_.size() / kTimes + 1;
  if (ended_) return;
  if (!timer_) timer_ = Ref<Timer>::adopt(loop_->make_timer(&review_task_));
  for (const auto& [entry, stream] : streams_) stream->ask_for_renewal();
  timer_->arm(loop_->now_ns() + kRenewalNs);
}

void VerifiedStreams::review_some() {
  for (size_t left = at_a_time_; left > 0; --left) {
    const auto next = streams_.upper_bound(reviewed_);
    if (next == streams_.end()) return;
    reviewed_ = next->first;
    const auto stream = Ref<SecureStream>::share(next->second);
    const std::string problem = judge(*stream);
    if (problem.empty()) continue;
    log_->say("closing the connection to ", stream->remote_address(), problem);
    stream->disown();
  }
  timer_->arm(loop_->now_ns() + kBetweenNs);
}

void VerifiedStreams::end() {
  ended_ = true;
  timer_ = {};
}

}  // namespace grey::tls
