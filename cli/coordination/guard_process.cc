#include "coordination/guard_process.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <sstream>
#include <utility>

#include "coordination/boot_clock.h"
#include "coordination/process_tree.h"
#include "coordination/program.h"
#include "coordination/signal_queue.h"

namespace greyctl {
namespace {

class Guard {
 public:
  Guard(int socket, const std::vector<std::string>& program, const sigset_t& command_mask)
      : socket_(socket), program_(program), command_mask_(command_mask) {}

  int run() {
    while (true) {
      while (socket_ >= 0 && take_order()) {
      }
      if (command_ == 0 && socket_ < 0) return kFailed;
      reap();
      // A signal to the process group can end the command before greyctl has reported it.
      if (stop_signals_.next()) is_stopping_ = true;
      if (status_ && !must_clean_up()) return exit_status_of(*status_);
      if (status_) {
        terminate();
        cleanup_end_ = std::min(cleanup_end_, boot_time() + kCleanupGrace);
      }
      BootTime deadline = std::min(kill_at_, cleanup_end_);
      if (boot_time() >= deadline) {
        is_stopping_ = true;
        signal_all(SIGKILL);
        deadline = boot_time() + kKillInterval;
      }
      poller_.wait({socket_, children_.fd()}, deadline);
    }
  }

 private:
  // For the processes that an interrupted command leaves behind.
  static constexpr std::chrono::milliseconds kCleanupGrace{5000};
  // A process can fork between being listed and being killed.
  static constexpr std::chrono::milliseconds kKillInterval{100};
  static constexpr size_t kLongestOrder = size_t{256} * 1024;

  // False if no order is waiting.
  bool take_order() {
    const ssize_t size = recv(socket_, buffer_.data(), buffer_.size(), MSG_DONTWAIT);
    if (size < 0 && errno == EAGAIN) return false;
    GuardOrder order{};
    if (size < static_cast<ssize_t>(sizeof order)) {
      socket_ = -1;
      kill_at_ = BootTime(0);
      return false;
    }
    std::memcpy(&order, buffer_.data(), sizeof order);
    switch (order.kind) {
      case GuardOrder::Kind::start:
        kill_at_ = BootTime(order.number);
        start(buffer_.substr(sizeof order, static_cast<size_t>(size) - sizeof order));
        break;
      case GuardOrder::Kind::kill_at:
        kill_at_ = BootTime(order.number);
        break;
      case GuardOrder::Kind::signal:
        if (is_running()) kill(command_, static_cast<int>(order.number));
        break;
      case GuardOrder::Kind::terminal_signal:
        forward_terminal_signal(static_cast<int>(order.number));
        break;
      case GuardOrder::Kind::stopping:
        is_stopping_ = true;
        break;
      case GuardOrder::Kind::terminate:
        terminate();
        break;
    }
    return true;
  }

  void start(const std::string& text) {
    if (boot_time() >= kill_at_) throw Failure(kFailed, "the lease ran out before the command ran");
    std::vector<std::string> variables;
    std::istringstream stream(text);
    for (std::string each; std::getline(stream, each, '\0');) variables.push_back(each);
    const std::vector<std::string> environment = environment_with(variables);
    const pid_t guard = getpid();
    command_ = fork();
    if (command_ < 0) throw system_failure("start the command");
    if (command_ != 0) return;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != guard) _exit(kFailed);
    pthread_sigmask(SIG_SETMASK, &command_mask_, nullptr);
    execvpe(program_[0].c_str(), exec_array(program_).data(), exec_array(environment).data());
    const int error = errno;
    std::fprintf(stderr, "greyctl: %s\n", cannot_run(program_[0], error).c_str());
    _exit(error == ENOENT ? kProgramNotFound : kNotExecutable);
  }

  // The terminal does not reach a command that has left the process group, as timeout(1) does.
  void forward_terminal_signal(int number) const {
    if (!is_running()) return;
    const pid_t group = getpgid(command_);
    if (group != getpgrp()) kill(group == command_ ? -group : command_, number);
  }

  void reap() {
    while (children_.next()) {
    }
    int status = 0;
    for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (pid == command_ && !status_) status_ = status;
    }
  }

  bool is_running() const { return command_ > 0 && !status_; }

  // A command that ran to its end may leave daemons behind on purpose.
  bool must_clean_up() const {
    return (is_stopping_ || WIFSIGNALED(status_.value_or(0))) && signal_all(0) != 0;
  }

  void terminate() {
    is_stopping_ = true;
    if (!std::exchange(is_terminated_, true)) signal_all(SIGTERM);
  }

  // Returns how many processes it could signal.
  size_t signal_all(int number) const {
    std::vector<pid_t> pids = descendants();
    if (pids.empty() && is_running()) pids.push_back(command_);
    size_t count = 0;
    for (const pid_t pid : pids) count += kill(pid, number) == 0 ? 1 : 0;
    return count;
  }

  int socket_;  // -1 once greyctl has closed it.
  const std::vector<std::string>& program_;
  const sigset_t command_mask_;
  const SignalQueue children_{SIGCHLD};
  const SignalQueue stop_signals_{SIGHUP, SIGINT, SIGQUIT, SIGTERM};
  const Poller poller_;
  std::string buffer_ = std::string(kLongestOrder, '\0');
  pid_t command_ = 0;
  std::optional<int> status_;  // From waitpid(), once the command has ended.
  BootTime kill_at_ = kNever;
  BootTime cleanup_end_ = kNever;
  bool is_stopping_ = false;
  bool is_terminated_ = false;
};

}  // namespace

void run_guard(int socket, const std::vector<std::string>& program) {
  // Signals for the process group, including Ctrl-Z, must not affect the guard.
  sigset_t all;
  sigset_t original;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &original);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  prctl(PR_SET_NAME, "grey-guard");  // It must survive `killall -9 greyctl`.
  try {
    _exit(Guard(socket, program, original).run());
  } catch (const std::exception& error) {
    std::fprintf(stderr, "greyctl: %s\n", error.what());
    _exit(kFailed);
  }
}

}  // namespace greyctl
