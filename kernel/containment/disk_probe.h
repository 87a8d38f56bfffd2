// Finds out whether the data directory's disk responds, without blocking the caller.
#ifndef GREY_KERNEL_CONTAINMENT_DISK_PROBE_H_
#define GREY_KERNEL_CONTAINMENT_DISK_PROBE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace greyd {

// Writes and syncs one byte in a file that has no name. A failure, such as a full disk, is a
// response too.
void write_probe_file(const std::string& directory);

// Use it on one thread.
class DiskProbe {
 public:
  // `access` blocks for as long as the disk does. It may outlive the probe.
  explicit DiskProbe(std::function<void()> access) : access_(std::move(access)) {}

  // Returns whether the access that an earlier call has started is still running. If not, it starts
  // another.
  bool is_stalled();

 private:
  const std::function<void()> access_;
  const std::shared_ptr<std::atomic<bool>> is_running_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace greyd

#endif  // GREY_KERNEL_CONTAINMENT_DISK_PROBE_H_
