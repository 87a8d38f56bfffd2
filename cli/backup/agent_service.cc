#include "backup/agent_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "api_failure.h"
#include "backup/cluster_identity.h"
#include "backup/fault_reporter.h"
#include "backup/leadership.h"
#include "backup/repository_flags.h"
#include "backup/status_reporter.h"
#include "encoding.h"
#include "json_view.h"
#include "repository/pause.h"

namespace greyctl::backups {
namespace {

constexpr uint64_t kLeaseLevel = 3;
constexpr uint64_t kChainLevel = 4;
constexpr std::chrono::seconds kTermPause{1};
constexpr std::chrono::seconds kShortestStall{10};
// After giving up the lock, an agent stays out of the queue this long, unless the queue empties.
constexpr std::chrono::seconds kRestAfterResigning{30};

// Retrying does not help.
struct Unsupported : Failure {
  using Failure::Failure;
};

// No fault of the agent, so it is not reported as one.
struct NodeStarting : Failure {
  using Failure::Failure;
};

uint64_t feature_level_of(Api& api) {
  const boost::json::value version = parse_document(api.get("/v1/version"));
  const boost::json::value* level = member(version, "feature_level");
  if (level == nullptr) return 1;  // Version 0.1.0 does not report it.
  if (level->is_null()) throw NodeStarting(kFailed, "the node does not know its feature level yet");
  return count_field(version, "feature_level");
}

// How old the newest restore point may be before the cluster reports it.
std::chrono::milliseconds max_age_of(const AgentOptions& options) {
  constexpr std::chrono::milliseconds kLeastMargin = std::chrono::minutes(5);
  if (options.interval.count() != 0) return std::max(10 * options.interval, kLeastMargin);
  return options.retention.every + std::max(options.retention.every / 2, kLeastMargin);
}

bool has_standby_agent(Api& api, const Repository& repository) {
  try {
    return count_agents(api, repository.id()) > 1;
  } catch (const Failure& failure) {
    if (failure.is_denial()) throw;
    return false;  // If the cluster stays unreachable, the lock expires.
  }
}

class AgentService {
 public:
  AgentService(Context& context, const ServiceOptions& options, AgentLog& log,
               const std::stop_token& shutdown)
      : context_(context),
        options_(options),
        log_(log),
        shutdown_(shutdown),
        faults_(context, shutdown) {}

  void run() {
    bool has_opened = false;
    std::string last_error;
    for (std::chrono::seconds pause{0}; !shutdown_.stop_requested(); pause = kTermPause) {
      std::stop_source term;
      const std::stop_callback end_term(shutdown_, [&term] { term.request_stop(); });
      try {
        pause_for(pause, shutdown_);
        // A repository that vanishes is probably unmounted, and must not be recreated in its place.
        const auto if_absent =
            has_opened ? Repository::IfAbsent::fail : Repository::IfAbsent::create;
        const Repository repository =
            open_repository(context_, "to", if_absent, term.get_token(), stall_watch(term));
        has_opened = true;
        if (auto resignation = serve_term(repository, term)) {
          resignation_ = std::move(*resignation);
          rest(repository);
        }
      } catch (const Cancelled&) {
        last_error.clear();
      } catch (const Failure& failure) {
        const bool is_fatal =
            !has_opened || failure.is_denial() || dynamic_cast<const Unsupported*>(&failure);
        // A single failure is normal while the cluster elects a leader.
        const bool persists = !last_error.empty() && !dynamic_cast<const NodeStarting*>(&failure);
        if (is_fatal || persists) faults_.report(failure.what());
        if (is_fatal) throw;
        if (std::exchange(last_error, failure.what()) != failure.what()) {
          log_.warning(last_error + "; retrying");
        }
      }
    }
  }

 private:
  bool is_continuous() const { return options_.agent.interval.count() != 0; }

  // Ending the term releases the lock even while the agent's threads are blocked.
  StallWatch stall_watch(std::stop_source& term) {
    const auto on_stall = [this, &term] {
      const std::string error = "the repository's file system does not respond";
      if (term.request_stop()) log_.warning(error);
      faults_.report(error);
    };
    return {std::max<std::chrono::milliseconds>(4 * options_.lock_ttl, kShortestStall), on_stall};
  }

  // Waits for the lock, takes backups, and releases it. Throws Cancelled if it is lost.
  std::optional<Resignation> serve_term(const Repository& repository,
                                        const std::stop_source& term) {
    const auto api = context_.api().clone(context_.api().timeout(), term.get_token());
    const uint64_t level = feature_level_of(*api);
    if (is_continuous() && level < kChainLevel) {
      throw Unsupported(kFailed,
                        "continuous backup needs feature level 4; upgrade all nodes and run "
                        "'greyctl cluster finalize', or omit --continuous");
    }
    cluster_id_of(*api);  // A standby must not find out about a missing permission at the takeover.
    if (level < kLeaseLevel) {
      log_.warning("the cluster has no locks below feature level 3, so run only one agent");
      return lead(*api, repository, nullptr, term);
    }
    // An only agent leads even if it cannot write, because it may be able to free space.
    if (count_agents(*api, repository.id()) != 0) repository.check_writable();
    Leadership leadership(*api, repository.id(), options_.lock_ttl, term, log_);
    leadership.acquire([this] { faults_.clear(); });
    if (!repository.is_current()) return std::nullopt;
    return lead(*api, repository, &leadership, term);
  }

  // `leadership` is null in a cluster without locks.
  std::optional<Resignation> lead(Api& api, const Repository& repository, Leadership* leadership,
                                  const std::stop_source& term) {
    log_.event("leader", "Taking backups to " + escape_for_display(repository.location()));
    ClusterSource source(api, repository.id(), options_.chain, term.get_token());
    StatusReporter reporter(
        api,
        {report_name(repository.id(), true), repository.location(),
         stores_encrypted(context_, repository), max_age_of(options_.agent), is_continuous()},
        term.get_token());
    AgentHooks hooks;
    hooks.check_leadership = [&] {
      if (term.stop_requested()) throw Cancelled();
      if (leadership) leadership->check();
    };
    hooks.report = [&](uint64_t newest_ms, const std::string& error) {
      std::string problem = reporter.report(newest_ms, error);
      if (problem.empty() || error.empty()) {
        faults_.clear();
      } else {
        faults_.report(error);  // Version 0.4.0 accepts only the owner's reports.
      }
      return problem;
    };
    hooks.has_standby = [&] { return leadership && has_standby_agent(api, repository); };
    Agent agent(repository, source, cluster_id_of(api), options_.agent, hooks, log_, term);
    return agent.run(std::exchange(resignation_, {}));
  }

  void rest(const Repository& repository) {
    log_.event("resigned", "Gave up the lock to another agent: " + resignation_.reason,
               {{"reason", resignation_.reason}});
    const auto api = context_.api().clone(context_.api().timeout(), shutdown_);
    const auto end = std::chrono::steady_clock::now() + kRestAfterResigning;
    do {
      faults_.report(resignation_.reason);
      pause_for(kTermPause, shutdown_);
    } while (std::chrono::steady_clock::now() < end && count_agents(*api, repository.id()) != 0);
  }

  Context& context_;
  const ServiceOptions& options_;
  AgentLog& log_;
  const std::stop_token shutdown_;
  FaultReporter faults_;
  Resignation resignation_;  // Of the previous term.
};

}  // namespace

void serve_backups(Context& context, const ServiceOptions& options, AgentLog& log,
                   const std::stop_token& shutdown) {
  AgentService(context, options, log, shutdown).run();
}

}  // namespace greyctl::backups
