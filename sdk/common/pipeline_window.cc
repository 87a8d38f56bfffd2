#include "pipeline_window.h"

#include <algorithm>
#include <utility>

namespace grey {
namespace {

// A request meets up to eight iterations on its way through the cluster.
constexpr uint64_t kTargetLagNs = 6'000'000;
constexpr uint64_t kAdaptEveryNs = 25'000'000;
constexpr uint64_t kStalledQueueNs = 100'000'000;
constexpr uint32_t kInteractiveDepth = 4;
constexpr uint64_t kRememberedNs = 500'000'000;
// An overloaded loop also waits, for the workers and for other nodes.
constexpr uint32_t kOverloadBusyPercent = 40;
// A burst that ends within about the default timeout is served whole.
constexpr uint64_t kBurstNs = 4'000'000'000;
constexpr uint64_t kCongestionGapNs = 1'000'000'000;

}  // namespace

void PipelineWindow::set_requests(Client* client, uint32_t requests) {
  const uint32_t before = std::exchange(client->requests, requests);
  requests_ += requests - before;
  if (requests >= before) {
    if (before == 0 && requests != 0) ++busy_clients_;
    if (client == current_) client->virtual_time += requests - before;
    return;
  }
  if (!queue_.empty()) schedule();
  if (requests != 0) return;
  --busy_clients_;
  if (std::exchange(client->is_pipelining, false)) --pipelines_;
  if (!client->waiter && loop_->now_ns() >= client->bulk_until_ns) {
    interactive_until_ns_ = loop_->now_ns() + kRememberedNs;
  }
}

bool PipelineWindow::admits(Client* client, uint32_t requests, Task* waiter) {
  if (!waiter) leave_queue(client);
  if (client->waiter) return false;
  if (requests == 0) return true;
  set_requests(client, requests);
  if (!std::exchange(client->is_pipelining, true)) ++pipelines_;
  if (requests >= kInteractiveDepth) client->bulk_until_ns = loop_->now_ns() + kRememberedNs;
  adapt();
  if (!waiter || !takes_turns()) return requests_ < size_ || requests * busy_clients_ < size_;
  if (client == current_ || (queue_.empty() && has_free_turn())) return true;
  if (queue_.empty()) queue_moved_ns_ = loop_->now_ns();
  client->waiter = waiter;
  client->virtual_time = std::max(client->virtual_time, virtual_time_);
  // A client that has been idle goes before the others of its virtual time.
  client->place =
      queue_.emplace_hint(queue_.lower_bound(client->virtual_time), client->virtual_time, client);
  schedule();
  return false;
}

void PipelineWindow::leave_queue(Client* client) {
  if (!std::exchange(client->waiter, nullptr)) return;
  queue_.erase(client->place);
  if (queue_.empty()) timer_ = {};
}

bool PipelineWindow::is_overloaded() {
  if (std::max<size_t>(pipelines_, queue_.size()) < kOverloadPipelines || !load_ ||
      load_->busy_percent() < kOverloadBusyPercent) {
    return false;
  }
  const uint64_t now_ns = loop_->now_ns();
  if (now_ns >= congested_until_ns_) congested_since_ns_ = now_ns;
  congested_until_ns_ = now_ns + kCongestionGapNs;
  return now_ns - congested_since_ns_ >= kBurstNs;
}

void PipelineWindow::adapt() {
  const uint64_t now_ns = loop_->now_ns();
  if (now_ns - adapted_ns_ < kAdaptEveryNs || !load_) return;
  adapted_ns_ = now_ns;
  if (now_ns >= interactive_until_ns_) {
    size_ = kMaxRequests;
  } else if (!queue_.empty() && now_ns - queue_moved_ns_ >= kStalledQueueNs) {
    // The requests in the window wait for something else, such as a shard without a leader.
    size_ = std::max(size_, requests_ + kMinRequests);
  } else if (load_->lag_ns() > kTargetLagNs) {
    size_ -= size_ / 8;
  } else {
    size_ += size_ / 16;
  }
  size_ = std::clamp(size_, kMinRequests, kMaxRequests);
}

void PipelineWindow::schedule() {
  if (!timer_) timer_ = Ref<Timer>::adopt(loop_->make_timer(this));
  timer_->arm(has_free_turn() ? loop_->now_ns() : adapted_ns_ + kAdaptEveryNs);
}

void PipelineWindow::run() noexcept {
  adapt();
  while (!queue_.empty() && has_free_turn()) {
    Client* client = queue_.begin()->second;
    Task* waiter = client->waiter;
    leave_queue(client);
    virtual_time_ = client->virtual_time;
    queue_moved_ns_ = loop_->now_ns();
    current_ = client;
    waiter->run();
  }
  current_ = nullptr;
  if (!queue_.empty()) schedule();
}

}  // namespace grey
