// Runs the metric refreshers one at a time. One that blocks delays only the visit that called it.
#ifndef GREY_KERNEL_HOST_REFRESHER_LIST_H_
#define GREY_KERNEL_HOST_REFRESHER_LIST_H_

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <vector>

#include "grey/meter.h"

namespace greyd {

// Any thread.
class RefresherList {
 public:
  // After this time, a refresher that is still running is skipped, and the others continue.
  static constexpr std::chrono::milliseconds kPatience{500};

  void add(grey::MetricRefresher* refresher);
  // Waits for a call that is in progress.
  void remove(grey::MetricRefresher* refresher);
  void refresh();
  // The function tables, which identify the plugins, of those that have run for at least `time`.
  std::vector<const void*> running_for(std::chrono::milliseconds time) const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Entry {
    grey::MetricRefresher* refresher = nullptr;  // null once it is removed
    const void* table = nullptr;
    bool is_running = false;
    Clock::time_point began = {};
  };

  void wait_for_turn(std::unique_lock<std::mutex>* lock);

  mutable std::mutex mutex_;
  std::condition_variable finished_;
  std::vector<std::shared_ptr<Entry>> entries_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_REFRESHER_LIST_H_
