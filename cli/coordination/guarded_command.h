// greyctl's handle on a command that runs under a lock.
#ifndef GREY_CLI_COORDINATION_GUARDED_COMMAND_H_
#define GREY_CLI_COORDINATION_GUARDED_COMMAND_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "coordination/boot_clock.h"
#include "coordination/guard_process.h"

namespace greyctl {

// Only finish() and the destructor block. See guard_process.h for the orders.
class GuardedCommand {
 public:
  // Forks the guard. Create it before any thread or connection, and before blocking signals.
  explicit GuardedCommand(const std::vector<std::string>& program);
  // Kills the command if it is running.
  ~GuardedCommand();
  GuardedCommand(const GuardedCommand&) = delete;
  GuardedCommand& operator=(const GuardedCommand&) = delete;

  // `variables` are "NAME=VALUE".
  void start(const std::vector<std::string>& variables, BootTime kill_at) const;
  void kill_at(BootTime time) const { send_order({GuardOrder::Kind::kill_at, time.count()}); }
  void signal(int number) const { send_order({GuardOrder::Kind::signal, number}); }
  void terminal_signal(int number) const {
    send_order({GuardOrder::Kind::terminal_signal, number});
  }
  void expect_stop() const { send_order({GuardOrder::Kind::stopping, 0}); }
  void terminate() const { send_order({GuardOrder::Kind::terminate, 0}); }

  // Readable once has_ended().
  int fd() const { return socket_; }
  bool has_ended() const;
  // Waits for the end and returns the exit status. If the guard was killed, it first kills the
  // command's processes. Call it once.
  int finish();

 private:
  void send_order(GuardOrder order, const std::string& text = "") const;

  // Started by a shell that then became greyctl by exec, so not part of the command.
  const std::vector<pid_t> inherited_;
  int socket_ = -1;
  pid_t guard_ = 0;  // 0 after finish().
};

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_GUARDED_COMMAND_H_
