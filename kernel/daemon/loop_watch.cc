#include "daemon/loop_watch.h"

#include <pthread.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <string>

#include "grey/glue/plugin.h"
#include "plugin/blame.h"

namespace greyd {
namespace {

constexpr int kAsk = SIGURG;  // which nobody uses, and which does nothing where it comes too late
constexpr auto kAnswerTime = std::chrono::milliseconds(100);

using Clock = std::chrono::steady_clock;

// What the thread that was asked last is in; "" is the kernel.
std::atomic<const char*> answer{nullptr};

void tell_place(int) {
  const char* plugin = plugin_on_stack();
  answer = plugin ? plugin : "";
}

}  // namespace

// A task that a loop has to run again and again.
struct LoopWatch::Beat {
  explicit Beat(grey::Loop* watched) : loop(watched) {}
  grey::Loop* const loop;
  std::atomic<uint64_t> asked{0}, ran{0};
  std::atomic<bool> known{false};
  pthread_t thread{};  // once `known`
  Clock::time_point asked_at;
  std::string held_by;  // since it was asked last
};

LoopWatch::LoopWatch(const std::vector<grey::Loop*>& loops, grey::Log* log, uint64_t limit_ms)
    : log_(log) {
  struct sigaction action {};
  action.sa_handler = tell_place;
  action.sa_flags = SA_RESTART;
  ::sigaction(kAsk, &action, nullptr);
  for (grey::Loop* loop : loops) beats_.push_back(std::make_shared<Beat>(loop));
  thread_ = std::thread([this, limit_ms] { run(limit_ms); });
}

LoopWatch::~LoopWatch() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    changed_.notify_all();
  }
  thread_.join();
}

void LoopWatch::run(uint64_t limit_ms) {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    for (const auto& beat : beats_) {
      if (beat->ran == beat->asked) ask(beat);
    }
    changed_.wait_for(lock, std::chrono::milliseconds(limit_ms));
    for (const auto& beat : beats_) {
      if (beat->ran != beat->asked && beat->known && beat->held_by.empty()) find_holder(*beat);
    }
  }
}

// It has answered: what held it meanwhile is told now, since only now it is known for how long.
void LoopWatch::ask(const std::shared_ptr<Beat>& beat) {
  const auto held = Clock::now() - beat->asked_at;
  if (!beat->held_by.empty()) {
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(held).count();
    const std::string text = "the plugin " + beat->held_by + " has held event loop " +
                             std::to_string(beat->loop->index()) + " for " + std::to_string(ms) +
                             " ms: run blocking work on the host's worker threads";
    log_->write(grey::LogLevel::warning, grey::view_of(text));
  }
  beat->held_by.clear();
  beat->asked_at = Clock::now();
  ++beat->asked;
  grey::post(beat->loop, [beat] {
    beat->thread = ::pthread_self();
    beat->known = true;
    ++beat->ran;
  });
}

void LoopWatch::find_holder(Beat& beat) {
  answer = nullptr;
  ::pthread_kill(beat.thread, kAsk);
  const auto end = Clock::now() + kAnswerTime;
  while (!answer && Clock::now() < end) std::this_thread::yield();
  const char* plugin = answer;
  if (plugin && beat.ran != beat.asked) beat.held_by = plugin;  // "": the kernel, or nobody
}

}  // namespace greyd
