// Makes this process's writes to regular files fail, from a chosen system call on. Writes through a
// memory mapping or io_uring are not affected.
#ifndef GREY_TESTKIT_CHECK_WRITE_FAULT_H_
#define GREY_TESTKIT_CHECK_WRITE_FAULT_H_

#include <cstdint>
#include <memory>

namespace grey::testkit {

// Create it before the engine, and at most one in a process.
class WriteFault {
 public:
  enum class Kind : uint8_t {
    none,       // only counts
    io_error,   // one write fails with EIO
    disk_full,  // one write is short, and the later ones fail with ENOSPC
  };

  // `after`: the number of writes that succeed first.
  WriteFault(Kind kind, uint64_t after);

  bool works() const { return works_; }
  // Only writes between arm() and disarm() count. The fault occurs once: it ends with the next
  // disarm(), or after a second, for an engine that waits for disk space.
  void arm();
  void disarm();
  uint64_t writes() const;

 private:
  class Injector;

  std::shared_ptr<Injector> injector_;  // shared with the hook's thread
  bool works_;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_WRITE_FAULT_H_
