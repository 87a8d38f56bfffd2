// Notices that the disk is nearly full. The service then refuses new data, which leaves enough
// space for deletes and for the storage engine's flushes.
#ifndef MY_PLUGIN_DISK_WATCH_H_
#define MY_PLUGIN_DISK_WATCH_H_

#include <atomic>
#include <functional>

#include "grey/glue/plugin.h"
#include "grey/storage_space.h"

namespace mine {

class DiskWatch final : private grey::Task {
 public:
  explicit DiskWatch(grey::Host* host) : host_(host) {}

  // Both on loop 0. `stopped` may be called inside the call.
  void start();
  void stop(std::function<void()> stopped);

  bool nearly_full() const { return nearly_full_; }  // any thread

 private:
  void run() noexcept override;
  void measure(grey::StorageSpace* engine);
  void measured();

  grey::Host* host_;
  grey::Ref<grey::Timer> timer_;
  std::atomic<bool> nearly_full_{false};
  bool measuring_ = false;
  grey::Ref<grey::StorageSpace> engine_;  // while measuring; null if the engine lacks the interface
  std::function<void()> stopped_;
};

}  // namespace mine

#endif  // MY_PLUGIN_DISK_WATCH_H_
