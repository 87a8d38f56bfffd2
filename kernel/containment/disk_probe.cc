#include "containment/disk_probe.h"

#include <fcntl.h>
#include <unistd.h>

#include <system_error>
#include <thread>

namespace greyd {

void write_probe_file(const std::string& directory) {
  constexpr int kFlags = O_WRONLY | O_CLOEXEC;
  int file = ::open(directory.c_str(), kFlags | O_TMPFILE, 0600);
  if (file < 0) {  // the file system may lack O_TMPFILE
    const std::string path = directory + "/disk-probe.tmp";
    file = ::open(path.c_str(), kFlags | O_CREAT, 0600);
    ::unlink(path.c_str());
  }
  if (file < 0) return;
  if (::pwrite(file, "", 1, 0) == 1) ::fdatasync(file);
  ::fsync(file);
  ::close(file);
}

// The thread is detached, because a shutdown must not wait for it.
bool DiskProbe::is_stalled() {
  if (is_running_->exchange(true)) return true;
  try {
    std::thread([access = access_, is_running = is_running_] {
      access();
      *is_running = false;
    }).detach();
  } catch (const std::system_error&) {
    *is_running_ = false;
  }
  return false;
}

}  // namespace greyd
