// A disk that fills while an engine writes: a small one in memory, which nobody else sees.
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <random>

#include "apart.h"
#include "checks.h"
#include "trial.h"

namespace grey::testkit {
namespace {

constexpr char kDisk[] = "size=384m";
constexpr uint64_t kRoom = 64 << 20;         // that is left for the engine
constexpr uint64_t kReserve = 16 << 20;      // greyd keeps so much for its own start
constexpr uint64_t kMostTaken = 2ull << 30;  // on such a disk: more can only be in memory
constexpr uint64_t kValueBytes = 64 << 10;

void write_text(const char* path, const std::string& text) {
  std::ofstream(path) << text;
}

// Only root may mount; but whoever makes a world of its own is root there.
bool mount_disk(const std::string& folder) {
  const uid_t user = ::getuid();
  const gid_t group = ::getgid();
  if (::unshare(CLONE_NEWNS) != 0) {
    if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0) return false;
    write_text("/proc/self/setgroups", "deny");
    write_text("/proc/self/uid_map", "0 " + std::to_string(user) + " 1");
    write_text("/proc/self/gid_map", "0 " + std::to_string(group) + " 1");
  }
  return ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
         ::mount("tmpfs", folder.c_str(), "tmpfs", 0, kDisk) == 0;
}

// Somebody else's file on the disk.
class Ballast {
 public:
  explicit Ballast(const std::string& folder)
      : file_(::open((folder + "/ballast").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {}
  // All but `bytes` of the disk.
  void leave(uint64_t bytes) {
    constexpr uint64_t kStep = 1 << 20;
    while (::posix_fallocate(file_, static_cast<off_t>(size_), kStep) == 0) size_ += kStep;
    size_ -= std::min(size_, bytes);
    if (::ftruncate(file_, static_cast<off_t>(size_)) != 0) size_ = 0;
  }
  void remove() {
    if (::ftruncate(file_, 0) == 0) size_ = 0;
  }

 private:
  const int file_;
  uint64_t size_ = 0;
};

std::string key_of(uint64_t index) {
  return "key" + std::to_string(1'000'000 + index);
}
// Written first in its batch, and small enough to fit where the value does not.
std::string marker_of(uint64_t index) {
  return key_of(index) + "-marker";
}
// Nothing that could be compressed.
std::string value_of(uint64_t index) {
  std::mt19937_64 random(index);
  std::string value;
  while (value.size() < kValueBytes) {
    const uint64_t bits = random();
    value.append(reinterpret_cast<const char*>(&bits), sizeof(bits));
  }
  return value;
}

class Filling {
 public:
  explicit Filling(const Job& job)
      : job_(job), engine_(job), index_(engine_.open(kPartition).applied_index) {}

  // One more value. Anything but ok, `busy` and `no_space` would stop the replica.
  StatusCode write() {
    const Ops ops = {put(marker_of(index_ + 1), "1"),
                     put(key_of(index_ + 1), value_of(index_ + 1))};
    const std::vector<WriteOp> given = as_given(ops);
    const WriteBatch batch = {sizeof(WriteBatch), kPartition, index_ + 1, 1, given.data(), 2, 0};
    engine_.notes().asks("a write while the disk is full");
    Status status = engine_.storage().try_write(&batch);
    if (status.code == StatusCode::would_block) {
      status = engine_
                   .ask<Told>("submit_write",
                              [&](Told* told) {
                                engine_.storage().submit_write(engine_.loop(), &batch, told);
                              })
                   .status;
    }
    accept("a write", status);
    if (status.ok()) {
      ++index_;
    } else {
      expect_nothing_of_next_batch();
    }
    return status.code;
  }
  // Until it is refused for some seconds.
  void fill() {
    uint64_t refused_ns = 0;
    for (uint64_t taken = 0; taken < kMostTaken;) {
      const uint64_t now_ns = engine_.host().clock()->monotonic_ns();
      if (write() == StatusCode::ok) {
        taken += kValueBytes;
        refused_ns = 0;
      } else {
        if (refused_ns == 0) refused_ns = now_ns;
        if (now_ns - refused_ns > 3'000'000'000) return;
        pause();
      }
    }
    engine_.notes().wrong(
        "the engine accepted 2 GiB on a full 384 MiB disk: its write buffer is unbounded");
  }
  Status flush() {
    const Status status = engine_.flush();
    accept("submit_flush", status);
    return status;
  }
  // As soon as there is room again, without a restart.
  void recover() {
    const uint64_t end_ns = engine_.host().clock()->monotonic_ns() + job_.patience_ms * 1'000'000;
    for (bool written = false; !written || !flush().ok(); pause()) {
      written = written || write() == StatusCode::ok;
      if (engine_.host().clock()->monotonic_ns() < end_ns) continue;
      engine_.notes().wrong("disk space has been available for " +
                            std::to_string(job_.patience_ms / 1000) + " s, but a " +
                            (written ? "flush" : "write") + " is still refused");
    }
  }
  void compare() {
    expect_nothing_of_next_batch();
    for (uint64_t index = 1; index <= index_; index += 1 + index_ / 200) {
      const std::optional<std::string> found = engine_.get(kPartition, key_of(index));
      if (found == value_of(index)) continue;
      engine_.notes().wrong("the value written at index " + std::to_string(index) + " is " +
                            (found ? "wrong" : "missing") + ", and the partition is at " +
                            std::to_string(index_));
    }
  }
  uint64_t index() const { return index_; }
  uint64_t durable() { return engine_.storage().durable_index(kPartition); }

 private:
  void expect_nothing_of_next_batch() {
    const std::string batch =
        "the batch at index " + std::to_string(index_ + 1) + " did not succeed on a full disk";
    if (engine_.open(kPartition).applied_index != index_) {
      engine_.notes().wrong(batch + ", but the partition's position has changed");
    }
    for (const std::string& key : {marker_of(index_ + 1), key_of(index_ + 1)}) {
      if (!engine_.get(kPartition, key)) continue;
      engine_.notes().wrong(batch + ", but its key " + quote(key) + " is present");
    }
  }
  void accept(const char* what, Status status) {
    if (status.ok() || status.code == StatusCode::busy || status.code == StatusCode::no_space)
      return;
    engine_.notes().wrong(
        std::string(what) + " on a full disk returned " + grey::describe(status) +
        ": greyd treats that as a disk failure and stops the replica; return no_space instead");
  }
  void pause() {
    (void)engine_.host().fake_loop().run_until([] { return false; }, 1);
  }

  const Job job_;
  Engine engine_;
  uint64_t index_;
};

void expect_fine(const Job& job, Notes& notes, const std::function<void()>& work) {
  const Ending ending = run_apart(notes, work, 10 * job.patience_ms);
  if (ending.kind == Ending::Kind::fine) return;
  job.notes->log(notes.last_log());
  job.notes->wrong(ending.text);
}

}  // namespace

void check_full_disk(const Job& job) {
  if (!job.keeps) job.notes->skip("the engine is volatile");
  if (!mount_disk(job.folder)) {
    job.notes->skip(std::string("cannot mount a tmpfs (") + std::strerror(errno) +
                    "): run this check as root");
  }
  Notes notes;
  Job inner = job;
  inner.notes = &notes;
  Ballast ballast(job.folder);
  ballast.leave(kRoom);
  std::atomic<uint64_t>& durable = notes.mark(0);
  // Its process ends without a word.
  expect_fine(job, notes, [&] {
    Filling filling(inner);
    filling.fill();
    (void)filling.flush();
    filling.compare();
    durable = filling.durable();
    ::_exit(0);
  });
  ballast.leave(kReserve);
  expect_fine(job, notes, [&] {
    Filling filling(inner);
    if (filling.index() < durable) {
      notes.wrong("on a full disk index " + std::to_string(durable) +
                  " was reported durable, but after a restart the partition is at " +
                  std::to_string(filling.index()));
    }
    filling.compare();
    ballast.remove();
    filling.recover();
    durable = filling.index();
  });
  expect_fine(job, notes, [&] {
    Filling filling(inner);
    if (filling.index() < durable) notes.wrong("data flushed after freeing space is missing");
    filling.compare();
  });
}

}  // namespace grey::testkit
