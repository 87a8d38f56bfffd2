#include "coordination/guarded_command.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <csignal>

#include "coordination/process_tree.h"
#include "coordination/program.h"

namespace greyctl {

GuardedCommand::GuardedCommand(const std::vector<std::string>& program)
    : inherited_(descendants()) {
  std::signal(SIGCHLD, SIG_DFL);     // If it were ignored, exit statuses would be discarded.
  prctl(PR_SET_CHILD_SUBREAPER, 1);  // Adopts the command's processes if the guard is killed.
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    throw system_failure("create a socket pair");
  }
  guard_ = fork();
  if (guard_ == 0) {
    close(ends[0]);
    run_guard(ends[1], program);
  }
  if (guard_ < 0) throw system_failure("start a process");
  close(ends[1]);
  socket_ = ends[0];
}

GuardedCommand::~GuardedCommand() {
  close(socket_);
  if (guard_ != 0) finish();
}

void GuardedCommand::start(const std::vector<std::string>& variables, BootTime kill_at) const {
  std::string text;
  for (const std::string& variable : variables) text.append(variable).push_back('\0');
  send_order({GuardOrder::Kind::start, kill_at.count()}, text);
}

bool GuardedCommand::has_ended() const {
  pollfd watched{socket_, POLLIN, 0};
  return poll(&watched, 1, 0) > 0;
}

int GuardedCommand::finish() {
  int status = 0;
  while (waitpid(guard_, &status, 0) < 0 && errno == EINTR) {
  }
  guard_ = 0;
  if (WIFSIGNALED(status)) kill_descendants(inherited_);
  return exit_status_of(status);
}

// Sending fails only if the guard has ended or has been stopped for long.
void GuardedCommand::send_order(GuardOrder order, const std::string& text) const {
  std::string message(sizeof order, '\0');
  std::memcpy(message.data(), &order, sizeof order);
  message += text;
  send(socket_, message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

}  // namespace greyctl
