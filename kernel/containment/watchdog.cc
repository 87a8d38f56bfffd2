#include "containment/watchdog.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "grey/glue/blocked_loop.h"
#include "grey/glue/bytes.h"
#include "host/system_clock.h"
#include "host/thread_name.h"
#include "plugin/blame.h"

namespace greyd {
namespace {

// Ordinary delays, such as those of a busy machine, must not cause writes to the disk.
constexpr uint64_t kProbeDiskAfterMs = 2'000;
constexpr uint64_t kQuietMs = 60'000;

std::string holder_of(const ThreadStack& stack) {
  return stack.plugin.empty() ? "greyd" : "the plugin " + stack.plugin;
}

std::string loop_name(LoopThread* loop) {
  return "event loop " + std::to_string(loop->index());
}

std::string whole_seconds(uint64_t ms) {
  return std::to_string(ms / 1000) + " s";
}

}  // namespace

StallDetector::StallDetector(WatchdogSetup setup)
    : setup_(std::move(setup)), disk_(setup_.access_disk) {
  for (LoopThread* loop : setup_.loops) loops_.push_back({.loop = loop});
}

void StallDetector::tick(uint64_t elapsed_ms) {
  elapsed_ms = std::min(elapsed_ms, 2 * period_ms());
  now_ms_ += elapsed_ms;
  if (setup_.is_starting) return sample_start();
  bool needs_probe = false;
  for (LoopState& state : loops_) {
    sample_loop(&state, elapsed_ms);
    needs_probe = needs_probe || state.blocked_ms >= kProbeDiskAfterMs;
  }
  const bool is_disk_stalled = needs_probe && disk_.is_stalled();
  for (LoopState& state : loops_) {
    if (state.blocked_ms != 0) examine(&state, elapsed_ms, is_disk_stalled);
  }
  publish_loop_notices();
  sample_workers(elapsed_ms);
  if (setup_.refreshers) sample_refreshers();
}

void StallDetector::sample_start() {
  if (now_ms_ < slow_start_ms_) return;
  slow_start_ms_ *= 4;
  const ThreadStack stack = capture_stack(setup_.loops.front()->thread());
  log(grey::LogLevel::warning, "the node has been starting for " + whole_seconds(now_ms_) +
                                   ", and is waiting for " + holder_of(stack));
  log_stack(grey::LogLevel::warning, stack);
}

void StallDetector::sample_loop(LoopState* state, uint64_t elapsed_ms) {
  const uint64_t iteration = state->loop->turns();
  const bool is_working = state->loop->is_working();
  if (is_working && state->was_working && iteration == state->iteration) {
    state->blocked_ms += elapsed_ms;
    return;
  }
  loop_has_resumed(*state);
  *state = {.loop = state->loop, .iteration = iteration, .was_working = is_working};
}

void StallDetector::loop_has_resumed(const LoopState& state) {
  if (state.is_reported) {
    log(grey::LogLevel::info,
        loop_name(state.loop) + " runs again after " + whole_seconds(state.blocked_ms));
  } else if (!state.stack.plugin.empty() && !state.waits_for_disk) {
    quiet_until_ms_ = now_ms_ + kQuietMs;
    log(grey::LogLevel::warning, holder_of(state.stack) + " has held " + loop_name(state.loop) +
                                     " for " + std::to_string(state.blocked_ms) +
                                     " ms: run blocking work on the host's worker threads");
  }
}

// A loop can also wait for a lock whose holder waits for the disk, so its own state is not enough.
void StallDetector::examine(LoopState* state, uint64_t elapsed_ms, bool is_disk_stalled) {
  const bool is_held = is_held_by_system(state->loop->thread_id());
  state->waits_for_disk = is_disk_stalled || is_held;
  if (!state->waits_for_disk) state->counted_ms += elapsed_ms;
  const bool is_due = state->blocked_ms >= kBlockedMs;
  const bool is_fatal = is_due && setup_.fatal_ms != 0 && state->counted_ms >= setup_.fatal_ms;
  const bool is_short_block =
      setup_.logs_short_blocks ? state->blocked_ms >= kShortBlockMs
                               : state->counted_ms >= kLoggedBlockMs && now_ms_ >= quiet_until_ms_;
  // A thread in an uninterruptible wait handles no signal.
  if ((is_due || is_short_block) && !is_held && !std::exchange(state->has_stack, true)) {
    state->stack = capture_stack(state->loop->thread());
  }
  if (is_due && !std::exchange(state->is_reported, true)) {
    log(grey::LogLevel::error,
        holder_of(state->stack) + " has held " + loop_name(state->loop) + " for " +
            whole_seconds(state->blocked_ms) +
            (state->waits_for_disk ? ", and the disk does not respond" : "") +
            "; the node is not ready until the loop runs again");
    log_stack(grey::LogLevel::error, state->stack);
  }
  if (!is_fatal) return;
  setup_.end_process(holder_of(state->stack) + " has blocked " + loop_name(state->loop) + " for " +
                     whole_seconds(state->blocked_ms) +
                     ", so the process ends (runtime.blocked_loop_timeout)");
}

void StallDetector::publish_loop_notices() {
  std::string blocked;
  std::string disk;
  for (const LoopState& state : loops_) {
    std::string& text = state.waits_for_disk ? disk : blocked;
    if (!state.is_reported || !text.empty()) continue;
    text = state.waits_for_disk ? loop_name(state.loop) + " is waiting for the disk"
                                : holder_of(state.stack) + " is blocking " + loop_name(state.loop);
  }
  const auto publish = [this](const char* topic, const std::string& text, std::string* published) {
    if (std::exchange(*published, text) == text) return;
    setup_.notices->set(topic, grey::NoticeKind::problem, text.c_str());
  };
  // The new notice comes first, so that no health check passes in between.
  if (!disk.empty()) publish(grey::kLoopDiskWaitTopic, disk, &disk_notice_);
  publish(grey::kBlockedLoopTopic, blocked, &blocked_notice_);
  publish(grey::kLoopDiskWaitTopic, disk, &disk_notice_);
}

void StallDetector::sample_workers(uint64_t elapsed_ms) {
  for (const WorkerShares::Stall& stall : setup_.workers->sample(elapsed_ms)) {
    const bool is_stalled = stall.stalled_ms >= kStalledWorkersMs;
    if (is_stalled == stalled_plugins_.contains(stall.plugin)) continue;
    std::string problem;
    if (is_stalled) {
      stalled_plugins_.insert(stall.plugin);
      problem = "all " + std::to_string(stall.threads) + " worker threads of plugin " +
                stall.plugin + " have been blocked for more than " +
                whole_seconds(kStalledWorkersMs) + ", so its other tasks wait";
      log(grey::LogLevel::warning, problem);
    } else {
      stalled_plugins_.erase(stall.plugin);
      log(grey::LogLevel::info, "the worker threads of plugin " + stall.plugin + " run again");
    }
    const std::string topic = "plugins.workers." + stall.plugin;
    setup_.notices->set(topic.c_str(), grey::NoticeKind::problem, problem.c_str());
  }
}

void StallDetector::sample_refreshers() {
  std::set<std::string> stalled;
  for (const void* table : setup_.refreshers->running_for(std::chrono::milliseconds(kBlockedMs))) {
    if (const char* plugin = plugin_at(table)) stalled.insert(plugin);
  }
  const auto publish = [this](const std::string& plugin, const std::string& problem) {
    const std::string topic = "plugins.problem." + plugin + ".refresher";
    setup_.notices->set(topic.c_str(), grey::NoticeKind::problem, problem.c_str());
  };
  for (const std::string& plugin : stalled) {
    if (stalled_refreshers_.erase(plugin) != 0) continue;
    const std::string problem = "the plugin " + plugin + " is blocked in a metric refresher";
    log(grey::LogLevel::warning, problem);
    publish(plugin, problem);
  }
  for (const std::string& recovered : stalled_refreshers_) publish(recovered, "");
  stalled_refreshers_ = std::move(stalled);
}

void StallDetector::log_stack(grey::LogLevel level, const ThreadStack& stack) const {
  for (const std::string& frame : stack.describe()) log(level, "  at " + frame);
}

void StallDetector::log(grey::LogLevel level, const std::string& text) const {
  setup_.log->write(level, grey::view_of(text));
}

Watchdog::Watchdog(WatchdogSetup setup) : detector_(std::move(setup)), thread_([this] { run(); }) {}

Watchdog::~Watchdog() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  stopped_.notify_one();
  thread_.join();
}

void Watchdog::run() {
  name_this_thread("watchdog");
  const std::chrono::milliseconds period(detector_.period_ms());
  uint64_t previous_ms = monotonic_now_ns() / 1'000'000;
  std::unique_lock lock(mutex_);
  while (!stopped_.wait_for(lock, period, [this] { return is_stopping_; })) {
    const uint64_t now_ms = monotonic_now_ns() / 1'000'000;
    lock.unlock();
    detector_.tick(now_ms - std::exchange(previous_ms, now_ms));
    lock.lock();
  }
}

}  // namespace greyd
