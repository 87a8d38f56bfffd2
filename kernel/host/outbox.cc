#include "host/outbox.h"

#include <algorithm>
#include <utility>

#include "host/system_clock.h"

namespace greyd {

void Outbox::add(Sender* sender) {
  schedule();
  waiting_.push_back(sender);
}

void Outbox::schedule() {
  if (!std::exchange(is_scheduled_, true)) loop_->defer(grey::TurnPhase::flush, this);
}

void Outbox::run() noexcept {
  is_scheduled_ = false;
  for (Sender* sender : waiting_) {
    sender->is_bulk() ? bulk_.push_back(sender) : sending_.push_back(sender);
  }
  waiting_.clear();
  for (size_t at = 0; at < sending_.size(); at += SocketCalls::kMost) {
    send(&sending_[at], std::min<size_t>(SocketCalls::kMost, sending_.size() - at));
  }
  sending_.clear();
  if (!bulk_.empty() && !is_postponed_) send_bulk();
}

void Outbox::send_bulk() {
  if (std::exchange(bulk_iteration_ns_, loop_->now_ns()) != loop_->now_ns()) bulk_spent_ns_ = 0;
  while (!bulk_.empty() && (is_draining_ || bulk_spent_ns_ < kBulkTimeNs)) {
    const uint64_t start_ns = monotonic_now_ns();
    Sender* sender = bulk_.front();
    bulk_.pop_front();
    sender->send();
    bulk_spent_ns_ += monotonic_now_ns() - start_ns;
  }
  is_postponed_ = !bulk_.empty();
  if (is_postponed_) loop_->post(&resumption_);
}

void Outbox::Resumption::run() noexcept {
  outbox_->is_postponed_ = false;
  outbox_->schedule();
}

// They are asked for their descriptors only now, and nobody is called before all is sent: whoever
// is may close others, whose descriptors are then used again.
void Outbox::send(Sender** senders, size_t count) {
  if (!calls_ || count == 1) {
    for (size_t i = 0; i < count; ++i) senders[i]->send();
    return;
  }
  msghdr messages[SocketCalls::kMost];
  iovec parts[SocketCalls::kMost][kParts];
  bool offered[SocketCalls::kMost];
  bool any = false;
  for (size_t i = 0; i < count; ++i) {
    int fd = -1;
    messages[i] = {};
    messages[i].msg_iov = parts[i];
    messages[i].msg_iovlen = senders[i]->offer(&fd, parts[i], kParts);
    offered[i] = messages[i].msg_iovlen != 0;
    if (offered[i]) calls_->send(fd, &messages[i]);
    any = any || offered[i];
  }
  const int* result = any ? calls_->run() : nullptr;
  for (size_t i = 0; i < count; ++i) offered[i] ? senders[i]->sent(*result++) : senders[i]->send();
}

}  // namespace greyd
