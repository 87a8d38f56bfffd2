#include "sync_watch.h"

#include <fcntl.h>
#include <sys/syscall.h>

#include <iterator>
#include <utility>
#include <vector>

#include "syscall_hook.h"

namespace grey::testkit {
namespace {

// io_uring may sync, too, and nobody sees what it is told.
constexpr long kSyncs[] = {SYS_fsync,  SYS_fdatasync, SYS_msync,         SYS_sync,
                           SYS_syncfs, SYS_pwritev2,  SYS_io_uring_enter};
constexpr long kOpens[] = {
#ifdef SYS_open
    SYS_open,
#endif
    SYS_openat};

bool syncs_by_itself(const seccomp_data& call) {
#ifdef SYS_open
  if (call.nr == SYS_open) return (call.args[1] & O_DSYNC) != 0;
#endif
  return call.nr == SYS_openat && (call.args[2] & O_DSYNC) != 0;
}

bool is_open(const seccomp_data& call) {
  for (const long open : kOpens) {
    if (call.nr == open) return true;
  }
  return false;
}

}  // namespace

SyncWatch::SyncWatch() {
  auto seen = std::make_shared<Seen>();
  std::vector<long> watched(std::begin(kSyncs), std::end(kSyncs));
  watched.insert(watched.end(), std::begin(kOpens), std::end(kOpens));
  const auto count = [seen](const seccomp_data& call) {
    if (!is_open(call)) ++seen->syncs;
    if (syncs_by_itself(call)) seen->always = true;
    return std::nullopt;
  };
  if (hook_syscalls(watched, count)) seen_ = std::move(seen);
}

uint64_t SyncWatch::seen() const {
  return seen_->always ? ++seen_->syncs : seen_->syncs.load();
}

}  // namespace grey::testkit
