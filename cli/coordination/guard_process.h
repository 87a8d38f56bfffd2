// The process between greyctl and a command that runs under a lock.
#ifndef GREY_CLI_COORDINATION_GUARD_PROCESS_H_
#define GREY_CLI_COORDINATION_GUARD_PROCESS_H_

#include <cstdint>
#include <string>
#include <vector>

namespace greyctl {

// A message from greyctl to the guard. Closing the socket kills the command.
struct GuardOrder {
  enum class Kind : int64_t {
    start,    // Followed by environment variables, each ended by a NUL. `number`: as in kill_at.
    kill_at,  // `number`: the new BootTime at which all processes get SIGKILL.
    signal,   // `number`: a signal for the command's own process.
    terminal_signal,  // `number`: a signal that the terminal sent to greyctl's process group.
    stopping,         // The command was asked to stop, so its other processes must not outlive it.
    terminate,        // SIGTERM for all processes.
  };
  Kind kind;
  int64_t number;
};

// Runs in a forked child of a single-threaded greyctl, and exits with the command's exit status.
//
// The guard is a subreaper, so every process that the command starts remains its descendant. It
// needs no process group for that, and the command keeps greyctl's terminal. Because the guard is a
// separate process, it also kills the command when greyctl itself is killed or stopped.
[[noreturn]] void run_guard(int socket, const std::vector<std::string>& program);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_GUARD_PROCESS_H_
