#include "daemon/space_reserve.h"

#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace greyd {
namespace {

constexpr uint64_t kLookNs = 10'000'000'000;

// The file, opened; or -1.
class OpenFile {
 public:
  OpenFile(const std::string& path, int flags)
      : fd_(::open(path.c_str(), O_RDWR | O_CLOEXEC | flags, 0640)) {}
  ~OpenFile() {
    if (fd_ >= 0) ::close(fd_);
  }
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;

  int fd() const { return fd_; }
  // What it takes on the disk, which may be less than its length says.
  uint64_t size() const {
    struct stat facts {};
    if (fd_ < 0 || ::fstat(fd_, &facts) != 0) return 0;
    return std::min<uint64_t>(static_cast<uint64_t>(facts.st_size),
                              static_cast<uint64_t>(facts.st_blocks) * 512);
  }
  uint64_t free_beside() const {
    struct statvfs facts {};
    if (fd_ < 0 || ::fstatvfs(fd_, &facts) != 0) return 0;
    return static_cast<uint64_t>(facts.f_bavail) * facts.f_frsize;
  }
  // Also tells the file system that the room may be used again now.
  void cut(uint64_t size) const {
    if (::ftruncate(fd_, static_cast<off_t>(size)) == 0) (void)::fsync(fd_);
  }

 private:
  int fd_;
};

}  // namespace

uint64_t SpaceReserve::use_for_start() const {
  const OpenFile file(path_, 0);
  const uint64_t size = file.size();
  if (size == 0 || file.free_beside() >= kForStart) return 0;
  const uint64_t left = size - std::min(size, kForStart);
  file.cut(left);
  return size - left;
}

uint64_t SpaceReserve::restore() const {
  const OpenFile file(path_, O_CREAT);
  const uint64_t size = file.size();
  const uint64_t in_all = size + file.free_beside();
  const uint64_t wanted = in_all >= kSize + kAmple ? kSize : in_all >= 16 * kLeast ? kLeast : 0;
  if (size >= wanted) return size;
  // Not every file system can, and none is to write this much for it.
  if (::fallocate(file.fd(), 0, 0, static_cast<off_t>(wanted)) != 0) file.cut(size);
  return file.size();
}

void SpaceReserve::release_freed_space() const {
  const OpenFile file(path_, 0);
  struct statfs disk {};
  if (::fstatfs(file.fd(), &disk) != 0 || disk.f_type != BTRFS_SUPER_MAGIC) return;
  if (disk.f_bavail > disk.f_blocks / 4) return;
  // Unlike syncfs, this neither waits nor flushes the data of other programs.
  (void)::ioctl(file.fd(), BTRFS_IOC_START_SYNC, nullptr);
}

SpaceReserveKeeper::SpaceReserveKeeper(SpaceReserve reserve, grey::Loop* loop,
                                       grey::Workers* workers, grey::Meter* meter)
    : reserve_(std::move(reserve)),
      loop_(loop),
      workers_(workers),
      size_(grey::Ref<grey::Instrument>::adopt(meter->instrument(
          grey::MetricKind::gauge, "grey_disk_reserve_bytes",
          "Disk space reserved so that the node can start when its data disk is full.", "", nullptr,
          0))) {}

void SpaceReserveKeeper::start() {
  timer_ = grey::Ref<grey::Timer>::adopt(loop_->make_timer(&look_task_));
  look();
}

// A worker: a disk that hangs must hold no loop. What runs there outlives this object.
void SpaceReserveKeeper::look() {
  (void)grey::submit(workers_, [reserve = reserve_, size = size_] {
    size->set(static_cast<double>(reserve.restore()));
    reserve.release_freed_space();
  });
  timer_->arm(loop_->now_ns() + kLookNs);
}

}  // namespace greyd
