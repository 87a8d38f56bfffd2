#include "backup/leadership.h"

#include <unistd.h>

#include <utility>

#include "repository/pause.h"

namespace greyctl::backups {
namespace {

constexpr std::chrono::milliseconds kClaimPoll{100};

std::string agent_identity() {
  char host[256] = "";
  ::gethostname(host, sizeof host - 1);
  return std::string(host) + ":" + std::to_string(::getpid());
}

}  // namespace

std::string agent_lock_prefix(const std::string& repository_id) {
  return lock_prefix("grey-backup-" + repository_id);
}

Leadership::Leadership(const Api& api, const std::string& repository_id,
                       std::chrono::milliseconds ttl, std::stop_source term, AgentLog& log)
    : prefix_(agent_lock_prefix(repository_id)),
      term_(std::move(term)),
      log_(log),
      contender_(api, {prefix_, agent_identity(), ttl}, true) {}

Leadership::~Leadership() {
  watcher_ = {};
  try {
    contender_.release();
  } catch (const Failure& failure) {
    log_.warning(std::string("cannot release the agents' lock, so it must expire: ") +
                 failure.what());
  }
}

void Leadership::acquire() {
  bool is_standby = false;
  std::string refusal;
  for (Claim claim; !claim.held; claim = contender_.claim()) {
    if (claim.failure && claim.failure->is_denial()) {
      throw Failure(kFailed, "the agent needs read and write permission for " + prefix_ + ": " +
                                 claim.failure->what())
          .denied();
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
    pause_for(kClaimPoll, term_.get_token());
  }
  watcher_ = std::jthread([this](const std::stop_token& stop) {
    try {
      while (!has_ended()) pause_for(kClaimPoll, stop);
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
