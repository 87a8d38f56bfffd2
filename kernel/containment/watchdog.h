// Reports event loops and worker shares that make no progress, with the plugin that holds them.
#ifndef GREY_KERNEL_CONTAINMENT_WATCHDOG_H_
#define GREY_KERNEL_CONTAINMENT_WATCHDOG_H_

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "containment/disk_probe.h"
#include "containment/thread_probe.h"
#include "containment/worker_shares.h"
#include "grey/host.h"
#include "grey/notices.h"
#include "host/loop_thread.h"
#include "host/refresher_list.h"

namespace greyd {

// The pointers are borrowed.
struct WatchdogSetup {
  std::vector<LoopThread*> loops;
  WorkerShares* workers = nullptr;
  grey::Log* log = nullptr;
  grey::Notices* notices = nullptr;
  std::function<void()> access_disk;  // see DiskProbe
  // Ends the process. It is called when a loop has been blocked for `fatal_ms`, unless that is 0.
  // A loop is always reported first, by which time the disk has been probed.
  std::function<void(const std::string& reason)> end_process;
  uint64_t fatal_ms = 0;
  bool logs_short_blocks = false;  // for greyd --check-plugins
  // A plugin's start may block loop 0 for any time, so a slow one is only logged.
  bool is_starting = false;
  const RefresherList* refreshers = nullptr;  // optional
};

// The decisions, without a thread or a clock. It adds no work to the loops: it only samples their
// iteration counts.
class StallDetector {
 public:
  static constexpr uint64_t kShortBlockMs = 100;
  static constexpr uint64_t kLoggedBlockMs = 2'500;  // at most once a minute
  static constexpr uint64_t kBlockedMs = 5'000;      // from then on, the health checks fail
  static constexpr uint64_t kStalledWorkersMs = 15'000;
  static constexpr uint64_t kSlowStartMs = 30'000;

  explicit StallDetector(WatchdogSetup setup);

  uint64_t period_ms() const { return setup_.logs_short_blocks ? 25 : 500; }
  // At most two periods of `elapsed_ms` count, because a longer gap means that the whole process
  // was paused.
  void tick(uint64_t elapsed_ms);

 private:
  struct LoopState {
    LoopThread* loop = nullptr;
    uint64_t iteration = 0;
    bool was_working = false;
    uint64_t blocked_ms = 0;
    uint64_t counted_ms = 0;  // the part of it that the disk does not explain
    bool has_stack = false;
    ThreadStack stack = {};
    bool is_reported = false;
    bool waits_for_disk = false;
  };

  void sample_loop(LoopState* state, uint64_t elapsed_ms);
  void loop_has_resumed(const LoopState& state);
  void examine(LoopState* state, uint64_t elapsed_ms, bool is_disk_stalled);
  void publish_loop_notices();
  void sample_start();
  void sample_workers(uint64_t elapsed_ms);
  void sample_refreshers();
  void log_stack(grey::LogLevel level, const ThreadStack& stack) const;
  void log(grey::LogLevel level, const std::string& text) const;

  const WatchdogSetup setup_;
  DiskProbe disk_;
  std::vector<LoopState> loops_;
  std::string blocked_notice_;
  std::string disk_notice_;
  std::set<std::string> stalled_plugins_;
  std::set<std::string> stalled_refreshers_;  // by plugin
  uint64_t now_ms_ = 0;
  uint64_t quiet_until_ms_ = 0;
  uint64_t slow_start_ms_ = kSlowStartMs;
};

// Runs a StallDetector on a thread of its own. The loops must keep running while it exists.
class Watchdog {
 public:
  explicit Watchdog(WatchdogSetup setup);
  ~Watchdog();

 private:
  void run();

  StallDetector detector_;
  std::mutex mutex_;
  std::condition_variable stopped_;
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_CONTAINMENT_WATCHDOG_H_
