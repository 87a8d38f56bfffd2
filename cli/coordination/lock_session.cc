#include "coordination/lock_session.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "coordination/contender.h"
#include "coordination/guarded_command.h"
#include "coordination/program.h"
#include "coordination/signal_queue.h"
#include "duration.h"
#include "encoding.h"

namespace greyctl {
namespace {

std::optional<std::chrono::milliseconds> parse_wait_limit(const Context& context) {
  const auto text = context.flag("wait");
  if (!text) return std::nullopt;
  if (const auto limit = parse_duration(*text == "0" ? "0s" : *text)) return limit;
  throw Failure(kUsage, "--wait must be 0 or a duration like 30s or 1m, not '" +
                            escape_for_display(*text) + "'");
}

bool asks_to_stop(int signal) {
  return signal != SIGUSR1 && signal != SIGUSR2;
}

class LockSession {
 public:
  LockSession(Context& context, const std::string& value)
      : context_(context),
        name_("'" + escape_for_display(context.values()[0]) + "'"),
        candidacy_{lock_prefix(context.values()[0]), value,
                   parse_lease_ttl(context.flag("ttl").value_or("15s"))},
        wait_limit_(parse_wait_limit(context)),
        api_(context.api()),
        command_(context.program().empty() ? nullptr
                                           : std::make_unique<GuardedCommand>(context.program())) {
    std::signal(SIGPIPE, SIG_IGN);  // A closed output must not prevent the release.
  }

  int run(const std::function<void(const Ticket&)>& on_acquired) {
    int status = kFailed;
    try {
      const auto ticket = acquire();
      if (ticket) on_acquired(*ticket);
      status = ticket ? hold(*ticket) : kSignalBase + stop_signal_;
    } catch (...) {
      command_.reset();
      release();
      throw;
    }
    release();
    // A shell continues its script after Ctrl-C unless the signal is what ended its child.
    if (stop_signal_ == SIGINT && status == kSignalBase + SIGINT) die_by_signal(SIGINT);
    return status;
  }

 private:
  // Null if a signal interrupts the wait.
  std::optional<Ticket> acquire() {
    const BootTime wait_end = wait_limit_ ? boot_time() + *wait_limit_ : kNever;
    // With --wait 0 the first look at the queue takes as long as it takes.
    bool is_limited = wait_limit_ != std::chrono::milliseconds(0);
    contender_ = std::make_unique<Contender>(api_, candidacy_, false);
    while (take_signals(false), stop_signal_ == 0) {
      const Claim claim = contender_->claim();
      if (claim.failure) throw Failure(*claim.failure);
      const std::string lost = claim.end_reason(boot_time());
      if (claim.held && lost.empty()) return claim.held;
      if (!claim.holder.empty()) note_holder(claim.holder);
      is_limited = is_limited || !holder_.empty() || !lost.empty();
      if (is_limited && boot_time() >= wait_end) throw wait_failure(claim.refusal);
      if (lost.empty()) {
        poller_.wait({signals_.fd(), contender_->changes_fd()}, is_limited ? wait_end : kNever);
      } else {
        queue_again(lost);
      }
    }
    return std::nullopt;
  }

  void note_holder(const std::string& key) {
    if (std::exchange(holder_, escape_for_display(key)).empty() && context_.err_is_terminal()) {
      context_.err() << "greyctl: waiting for " << name_ << ", held by " << holder_ << '\n';
    }
  }

  Failure wait_failure(const std::string& refusal) const {
    const std::string message =
        name_ + " was not acquired within " + duration_text(wait_limit_.value_or(BootTime(0)));
    if (holder_.empty()) {
      return Failure(
          kFailed,
          message + ": " + (refusal.empty() ? "the cluster did not respond in time" : refusal));
    }
    return Failure(kNotFound, message + ": it is held by " + holder_);
  }

  void queue_again(const std::string& reason) {
    constexpr std::chrono::milliseconds kRetryPause{250};
    context_.err() << "greyctl: warning: lost the place in the queue for " << name_ << ": "
                   << reason << "; joining it again\n";
    release();
    poller_.wait({signals_.fd()}, boot_time() + kRetryPause);
    contender_ = std::make_unique<Contender>(api_, candidacy_, true);
  }

  int hold(const Ticket& ticket) {
    for (bool is_started = false;; is_started = true) {
      // In this order, a command that succeeded is known to have ended while the lock was held.
      const bool has_ended = command_ ? command_->has_ended() : stop_signal_ != 0;
      const Claim claim = contender_->claim();
      if (const std::string lost = claim.end_reason(boot_time()); !lost.empty()) {
        if (command_ && is_started) stop_command(claim.lease);
        throw Failure(kFailed, "lost " + name_ + ": " + lost);
      }
      if (has_ended) return command_ ? command_->finish() : kDone;
      if (command_ && is_started) {
        command_->kill_at(claim.lease.kill_at());
      } else if (command_) {
        command_->start(variables_for(ticket), claim.lease.kill_at());
      }
      poller_.wait({signals_.fd(), contender_->changes_fd(), command_ ? command_->fd() : -1},
                   claim.lease.terminate_at());
      take_signals(command_ != nullptr);
    }
  }

  std::vector<std::string> variables_for(const Ticket& ticket) const {
    std::vector<std::string> variables = context_.tls_variables();
    variables.push_back("GREY_LOCK_KEY=" + ticket.key);
    variables.push_back("GREY_LOCK_TOKEN=" + std::to_string(ticket.revision));
    return variables;
  }

  // If the key is gone, a successor may already be running, so the grace period is never longer
  // than after a missed keep-alive.
  void stop_command(const Lease& lease) {
    const auto grace = lease.kill_at() - lease.terminate_at();
    command_->kill_at(std::min(lease.kill_at(), boot_time() + grace));
    command_->terminate();
    while (!command_->has_ended()) {
      poller_.wait({signals_.fd(), command_->fd()}, kNever);
      take_signals(true);
    }
  }

  void take_signals(bool forwards) {
    while (const auto signal = signals_.next()) {
      if (asks_to_stop(signal->number)) stop_signal_ = signal->number;
      if (!forwards) continue;
      if (asks_to_stop(signal->number)) command_->expect_stop();
      // The terminal sends Ctrl-C to the process group, but a hangup only to the session leader.
      if (signal->is_from_kernel && signal->number != SIGHUP) {
        command_->terminal_signal(signal->number);
      } else {
        command_->signal(signal->number);
      }
    }
  }

  void release() {
    if (!contender_) return;
    try {
      std::exchange(contender_, nullptr)->release();
    } catch (const Failure& failure) {
      context_.err() << "greyctl: warning: cannot revoke the lease for " << name_
                     << ", so others must wait until it expires: " << failure.what() << '\n';
    }
  }

  Context& context_;
  const std::string name_;  // Quoted for messages.
  const Candidacy candidacy_;
  const std::optional<std::chrono::milliseconds> wait_limit_;
  const Api& api_;
  // The order matters: the guard is forked before signals are blocked, and threads start last.
  std::unique_ptr<GuardedCommand> command_;
  const SignalQueue signals_{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
  const Poller poller_;
  std::unique_ptr<Contender> contender_;
  std::string holder_;  // The key of the last other holder that was seen, for messages.
  int stop_signal_ = 0;
};

}  // namespace

std::vector<Flag> lock_flags() {
  return {{.name = "ttl",
           .value = "TIME",
           .help = "TTL of the lease, 1s to 24h: how long others wait after a\n"
                   "crash (default: 15s)"},
          {.name = "wait",
           .value = "TIME",
           .help = "give up after TIME, such as 1m; 0 tries once (default: no limit)"}};
}

int hold_lock(Context& context, const std::string& value,
              const std::function<void(const Ticket&)>& on_acquired) {
  return LockSession(context, value).run(on_acquired);
}

}  // namespace greyctl
