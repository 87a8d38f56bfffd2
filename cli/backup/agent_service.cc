#include "backup/agent_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "api_failure.h"
#include "backup/cluster_identity.h"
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

// Retrying does not help.
struct Unsupported : Failure {
  using Failure::Failure;
};

uint64_t feature_level_of(Api& api) {
  const boost::json::value version = parse_document(api.get("/v1/version"));
  const boost::json::value* level = member(version, "feature_level");
  if (level == nullptr) return 1;  // Version 0.1.0 does not report it.
  if (level->is_null()) throw Failure(kFailed, "the node does not know its feature level yet");
  return count_field(version, "feature_level");
}

// How old the newest restore point may be before the cluster reports it.
std::chrono::milliseconds max_age_of(const AgentOptions& options) {
  constexpr std::chrono::milliseconds kLeastMargin = std::chrono::minutes(5);
  if (options.interval.count() != 0) return std::max(10 * options.interval, kLeastMargin);
  return options.retention.every + std::max(options.retention.every / 2, kLeastMargin);
}

// Waits for the lock, and takes backups until it is lost. Throws Cancelled then.
void serve_term(Context& context, const ServiceOptions& options, const Repository& repository,
                AgentLog& log, const std::stop_source& term) {
  const bool is_continuous = options.agent.interval.count() != 0;
  const auto api = context.api().clone(context.api().timeout(), term.get_token());
  const uint64_t level = feature_level_of(*api);
  if (is_continuous && level < kChainLevel) {
    throw Unsupported(kFailed,
                      "continuous backup needs feature level 4; upgrade all nodes and run "
                      "'greyctl cluster finalize', or omit --continuous");
  }
  cluster_id_of(*api);  // A standby must not find out about a missing permission at the takeover.
  std::optional<Leadership> leadership;
  if (level >= kLeaseLevel) {
    leadership.emplace(*api, repository.id(), options.lock_ttl, term, log).acquire();
    if (!repository.is_current()) return;
  } else {
    log.warning("the cluster has no locks below feature level 3, so run only one agent");
  }
  log.event("leader", "Taking backups to " + escape_for_display(repository.location()));
  ClusterSource source(*api, repository.id(), options.chain, term.get_token());
  StatusReporter reporter(
      *api,
      {repository.id(), repository.location(), stores_encrypted(context, repository),
       max_age_of(options.agent), is_continuous},
      term.get_token());
  AgentHooks hooks;
  hooks.check_leadership = [&] {
    if (term.stop_requested()) throw Cancelled();
    if (leadership) leadership->check();
  };
  hooks.report = std::bind_front(&StatusReporter::report, &reporter);
  Agent(repository, source, cluster_id_of(*api), options.agent, hooks, log, term).run();
}

}  // namespace

void serve_backups(Context& context, const ServiceOptions& options, AgentLog& log,
                   const std::stop_token& shutdown) {
  bool has_opened = false;
  std::string last_error;
  for (std::chrono::seconds pause{0}; !shutdown.stop_requested(); pause = std::chrono::seconds(1)) {
    std::stop_source term;
    const std::stop_callback end_term(shutdown, [&term] { term.request_stop(); });
    try {
      pause_for(pause, shutdown);
      // A repository that vanishes is probably unmounted, and must not be recreated in its place.
      const auto if_absent = has_opened ? Repository::IfAbsent::fail : Repository::IfAbsent::create;
      const Repository repository = open_repository(context, "to", if_absent, term.get_token());
      has_opened = true;
      serve_term(context, options, repository, log, term);
    } catch (const Cancelled&) {
      last_error.clear();
    } catch (const Unsupported&) {
      throw;
    } catch (const Failure& failure) {
      if (!has_opened || failure.is_denial()) throw;
      if (std::exchange(last_error, failure.what()) != failure.what()) {
        log.warning(last_error + "; retrying");
      }
    }
  }
}

}  // namespace greyctl::backups
