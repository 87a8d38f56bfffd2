// Whether a process asks the kernel to put files on stable storage, whatever language and library
// it does so in.
#ifndef GREY_TESTKIT_CHECK_SYNC_WATCH_H_
#define GREY_TESTKIT_CHECK_SYNC_WATCH_H_

#include <atomic>
#include <cstdint>
#include <memory>

namespace grey::testkit {

// Sees what this thread and those that it makes from now on ask for, until the process ends.
// seccomp_unotify(2).
class SyncWatch {
 public:
  SyncWatch();

  bool works() const { return seen_ != nullptr; }
  // Syncs so far. Files opened with O_SYNC or O_DSYNC sync with each write, which is not seen: each
  // such file counts once for every question.
  uint64_t seen() const;

 private:
  struct Seen {
    std::atomic<uint64_t> syncs{0};
    std::atomic<bool> always{false};  // a file syncs by itself
  };

  std::shared_ptr<Seen> seen_;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_SYNC_WATCH_H_
