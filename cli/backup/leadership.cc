#include "backup/leadership.h"

#include <unistd.h>

#include <utility>

#include "repository/pause.h"

namespace greyctl::backups {
namespace {

constexpr std::chrono::milliseconds kClaimPoll{100};
// An agent that takes longer to end its term is blocked, and must not hold up its successor.
constexpr std::chrono::seconds kReleaseDelay{3};

std::string agent_identity() {
  char host[256] = "";
  ::gethostname(host, sizeof host - 1);
  return std::string(host) + ":" + std::to_string(::getpid());
}

Failure agent_lock_denial(const Failure& denial, const std::string& prefix) {
  return Failure(kFailed,
                 "the agent needs read and write permission for " + prefix + ": " + denial.what())
      .denied();
}

}  // namespace

std::string agent_lock_prefix(const std::string& repository_id) {
  return lock_prefix("grey-backup-" + repository_id);
}

size_t count_agents(Api& api, const std::string& repository_id) {
  const std::string prefix = agent_lock_prefix(repository_id);
  try {
    return read_lock_queue(api, prefix).size();
  } catch (const Failure& failure) {
    if (failure.is_denial()) throw agent_lock_denial(failure, prefix);
    api.fail_over(std::chrono::milliseconds(0));
    throw;
  }
}

Leadership::Leadership(const Api& api, const std::string& repository_id,
                       std::chrono::milliseconds ttl, std::stop_source term, AgentLog& log)
    : prefix_(agent_lock_prefix(repository_id)),
      term_(std::move(term)),
      log_(log),
      contender_(api, {prefix_, agent_identity(), ttl}, true) {}

Leadership::~Leadership() {
  watcher_ = {};
  release();
}

void Leadership::release() {
  if (std::exchange(is_released_, true)) return;
  try {
    contender_.release();
  } catch (const Failure& failure) {
    log_.warning(std::string("cannot release the agents' lock, so it must expire: ") +
                 failure.what());
  }
}

void Leadership::acquire(const std::function<void()>& while_standing_by) {
  bool is_standby = false;
  std::string refusal;
  for (Claim claim; !claim.held; claim = contender_.claim()) {
    if (claim.failure && claim.failure->is_denial()) {
      throw agent_lock_denial(*claim.failure, prefix_);
    }
    if (const std::string lost = claim.end_reason(boot_time()); !lost.empty()) {
      throw Failure(kFailed, "cannot wait for the agents' lock: " + lost);
    }
    if (std::exchange(refusal, claim.refusal) != claim.refusal) {
      log_.warning("cannot take the agents' lock yet: " + refusal);
    }
    if (!claim.holder.empty() && !std::exchange(is_standby, true)) {
      log_.event("standby", "Another agent is the leader; standing by");
    }
    if (is_standby) while_standing_by();
    pause_for(kClaimPoll, term_.get_token());
  }
  watcher_ = std::jthread([this](const std::stop_token& stop) {
    try {
      while (!has_ended()) pause_for(kClaimPoll, stop);
      pause_for(kReleaseDelay, stop);
      release();
    } catch (const Cancelled&) {
      return;
    }
  });
}

void Leadership::check() {
  if (has_ended()) throw Cancelled();
}

bool Leadership::has_ended() {
  const std::string reason = contender_.claim().end_reason(boot_time());
  if (!reason.empty() && term_.request_stop()) log_.warning("lost the agents' lock: " + reason);
  return term_.stop_requested();
}

}  // namespace greyctl::backups
