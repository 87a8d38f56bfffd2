// Room on the data directory's disk that is kept for a start: a node that was killed when the disk
// was full could not start there otherwise, since its engines write a little first, and until it
// runs nothing can be deleted.
#ifndef GREY_KERNEL_DAEMON_SPACE_RESERVE_H_
#define GREY_KERNEL_DAEMON_SPACE_RESERVE_H_

#include <cstdint>
#include <string>

#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"

namespace greyd {

// It is a file of that size in the data directory, made when there is ample room.
class SpaceReserve {
 public:
  static constexpr char kName[] = "reserve";
  static constexpr uint64_t kSize = 16 << 20;
  static constexpr uint64_t kForStart = 4 << 20;  // at most; so it does for some starts
  static constexpr uint64_t kAmple = 96 << 20;    // must be free besides before it is made again
  static constexpr uint64_t kLeast = 1 << 20;     // what a small disk keeps; 16 times that is ample

  explicit SpaceReserve(const std::string& data_dir) : path_(data_dir + "/" + kName) {}

  // Where the disk has less than kForStart free, gives back as much. Returns how much that was. To
  // be called before anything else is written. Blocking.
  uint64_t use_for_start() const;
  // Makes the file as large as there is ample room for. Returns its size. Blocking.
  uint64_t restore() const;
  // btrfs counts the space of deleted files as free only after its next commit, which by default is
  // up to 30 s away. Starts that commit if less than a quarter of the disk is free. Blocking.
  void release_freed_space() const;

 private:
  std::string path_;
};

// Restores it from time to time, on a worker, and shows its size.
class SpaceReserveKeeper {
 public:
  SpaceReserveKeeper(SpaceReserve reserve, grey::Loop* loop, grey::Workers* workers,
                     grey::Meter* meter);
  uint64_t use_for_start() const { return reserve_.use_for_start(); }
  // Both on the loop.
  void start();
  void stop() { timer_ = {}; }

 private:
  void look();

  const SpaceReserve reserve_;
  grey::Loop* loop_;
  grey::Workers* workers_;
  grey::Ref<grey::Instrument> size_;
  grey::FunctionTask look_task_{[this] { look(); }};
  grey::Ref<grey::Timer> timer_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_SPACE_RESERVE_H_
