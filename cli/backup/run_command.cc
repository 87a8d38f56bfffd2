#include "api_failure.h"
#include "backup/agent_service.h"
#include "backup/fault_reporter.h"
#include "backup/leadership.h"
#include "backup/repository_flags.h"
#include "backup/status_reporter.h"
#include "backup/stop_on_signal.h"
#include "byte_size.h"
#include "change.h"
#include "duration.h"
#include "encoding.h"
#include "progress_line.h"
#include "repository/pause.h"
#include "snapshot_view.h"
#include "verbs/verbs.h"

namespace greyctl::backups {
namespace {

using namespace std::chrono_literals;

std::chrono::milliseconds duration_flag(const Context& context, const std::string& name,
                                        std::chrono::milliseconds usual,
                                        std::chrono::milliseconds least,
                                        std::chrono::milliseconds most) {
  const auto text = context.flag(name);
  if (!text) return usual;
  const auto value = parse_duration(*text);
  if (value && *value >= least && *value <= most) return *value;
  throw Failure(kUsage, "--" + name + " must be a duration from " + duration_text(least) + " to " +
                            duration_text(most) + ", not '" + escape_for_display(*text) + "'");
}

ChainOptions chain_options(const Context& context) {
  for (const std::string name : {"interval", "max-pause", "journal-limit"}) {
    if (context.has(name) && !context.has("continuous")) {
      throw Failure(kUsage, "--" + name + " requires --continuous");
    }
  }
  ChainOptions options;
  options.interval = duration_flag(context, "interval", options.interval, 100ms, 1h);
  options.max_pause = duration_flag(context, "max-pause", options.max_pause, 10ms, 5s);
  if (const auto text = context.flag("journal-limit")) {
    options.journal_limit = parse_byte_size(*text).value_or(0);
    if (options.journal_limit == 0) {
      throw Failure(kUsage, "--journal-limit must be a size like 512MiB, not '" +
                                escape_for_display(*text) + "'");
    }
  }
  return options;
}

ServiceOptions service_options(const Context& context, bool is_scheduled) {
  ServiceOptions options;
  options.chain = chain_options(context);
  if (context.has("continuous")) options.agent.interval = options.chain.interval;
  options.agent.retention.keep = context.number("keep", is_scheduled ? 14 : 0, 1, 100'000);
  if (is_scheduled) {
    options.agent.retention.every = duration_flag(context, "every", 24h, 1s, 366 * 24h);
  } else if (context.has("ttl")) {
    throw Failure(kUsage, "--ttl requires --every or --continuous");
  }
  options.lock_ttl = parse_lease_ttl(context.flag("ttl").value_or("30s"));
  return options;
}

// Starts again if the cluster fails briefly. The store retries its own requests.
StoredFull store_manual_backup(Context& context, const Repository& repository, BackupSource& source,
                               AgentLog& log, const std::stop_token& stop) {
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    try {
      ProgressLine progress(context);
      StreamUpload upload(repository, 0, [&](const char* phase, uint64_t bytes) {
        if (stop.stop_requested()) throw Cancelled();
        progress.show(std::string(phase) + " the backup, " + size_text(bytes), -1);
      });
      upload.set_origin(Origin::manual);
      source.read_full(false, upload);
      return upload.commit_full(std::nullopt);
    } catch (const Failure& failure) {
      const bool may_pass =
          is_transient(failure) || dynamic_cast<const InterruptedResponse*>(&failure) != nullptr;
      if (!may_pass || failure.exit_code() == kUnreachable || attempt == kAttempts) throw;
      log.warning(std::string(failure.what()) + "; retrying");
    }
    pause_for(attempt * 1s, stop);
  }
}

void back_up_once(Context& context, Retention retention, AgentLog& log,
                  const std::stop_token& stop) {
  const Repository repository = open_repository(context, "to", Repository::IfAbsent::create, stop);
  ClusterSource source(context.api(), repository.id(), {}, stop);
  const bool encrypted = stores_encrypted(context, repository);
  StatusReporter reporter(
      context.api(), {report_name(repository.id(), false), repository.location(), encrypted}, stop);
  StoredFull stored;
  try {
    stored = store_manual_backup(context, repository, source, log, stop);
  } catch (const Failure& failure) {
    if (failure.exit_code() != kUnreachable) reporter.report(0, failure.what());
    throw;
  }
  log.stored(stored, repository.location());
  const std::string problem = reporter.report(stored.full.stamp.time_ms, "");
  if (!problem.empty()) log.warning(problem);
  if (retention.keep == 0) return;
  retention.may_have_agent = may_have_agent(context.api(), repository.id());
  log.pruned(prune(repository.store(), stored.full, retention));
}

void refuse_other_modes(const Context& context, const std::string& mode) {
  for (const std::string name : {"every", "keep", "continuous", "retire", "new-chain"}) {
    if (name == mode || !context.has(name)) continue;
    throw Failure(kUsage, ("--" + mode).append(" cannot be combined with --").append(name));
  }
}

// Backups need permission to read every key.
bool approve_backup_step(Context& context, const std::string& description) {
  return approve(context, description, [&] {
    check_repository(context, "to");
    context.api().get("/v1/kv?limit=1&keys_only=true&" + context.api().timeout_parameter());
    return true;
  });
}

int request_new_chain(Context& context, AgentLog& log) {
  refuse_other_modes(context, "new-chain");
  const Repository repository = open_repository(context, "to", Repository::IfAbsent::fail);
  if (!approve_backup_step(context, "end the chain")) return kDone;
  close_chain(context.api(), repository.id());
  log.event("chain_closed", "Ended the chain; a continuous agent starts a new one with a new base",
            {{"changed", true}});
  return kDone;
}

int retire_repository(Context& context, AgentLog& log) {
  refuse_other_modes(context, "retire");
  const Repository repository = open_repository(context, "to", Repository::IfAbsent::fail);
  Api& api = context.api();
  std::vector<Ticket> agents;
  api.retry([&] { agents = read_lock_queue(api, agent_lock_prefix(repository.id())); });
  if (!agents.empty()) {
    throw Failure(kFailed, "an agent for this repository is running on " +
                               escape_for_display(agents.front().value) + "; stop it first");
  }
  if (!approve_backup_step(context, "retire the repository")) return kDone;
  forget_repository(api, repository.id());  // First, because it needs more permission.
  close_chain(api, repository.id());
  FaultReporter(context, {}).clear();
  log.event("retired",
            "The cluster no longer expects backups to " +
                escape_for_display(repository.location()) + "; nothing was deleted",
            {{"changed", true}});
  return kDone;
}

int backup_run(Context& context) {
  const bool is_scheduled = context.has("every") || context.has("continuous");
  const ServiceOptions options = service_options(context, is_scheduled);
  AgentLog log(context.out(), context.err(), context.json());
  context.api();  // Reports bad connection flags before a repository is created.
  if (context.has("retire")) return retire_repository(context, log);
  if (context.has("new-chain")) return request_new_chain(context, log);
  if (!approve_backup_step(context, "back up the cluster")) return kDone;
  std::signal(SIGPIPE, SIG_IGN);
  const StopOnSignal signals;
  if (is_scheduled) {
    serve_backups(context, options, log, signals.token());
    return kDone;
  }
  try {
    back_up_once(context, options.agent.retention, log, signals.token());
  } catch (const Cancelled&) {
    throw Failure(kFailed, "interrupted; the repository has only complete backups");
  }
  return kDone;
}

std::vector<Flag> backup_run_flags() {
  return {
      {"to", "REPOSITORY", "a directory, or s3://BUCKET/PREFIX; created if it is new"},
      {"every", "TIME", "take a full backup this often (with --continuous: 24h)"},
      {"keep", "N",
       "full backups to keep; scheduled and manual ones count\n"
       "separately (default: 14 for an agent, otherwise all)"},
      {"continuous", "", "also store the changes between full backups"},
      {"interval", "TIME", "time between restore points (default: 10s)"},
      {"max-pause", "TIME",
       "longest write pause for a restore point, 10ms to 5s\n(default: 200ms)"},
      {"journal-limit", "SIZE",
       "unstored changes per shard at which the chain ends\n(default: 1GiB)"},
      {"ttl", "TIME", "how long other agents wait after a crash (default: 30s)"},
      key_file_flag(),
      {.name = "sse",
       .value = "KIND",
       .help =
           "S3 server-side encryption: AES256, aws:kms or\naws:kms:dsse (default: the bucket's)",
       .choices = {.words = {"AES256", "aws:kms", "aws:kms:dsse"}}},
      {"sse-kms-key-id", "ID", "KMS key for --sse, which then defaults to aws:kms"},
      {"new-chain", "",
       "take no backup; make the continuous agent start a new\nchain with a new base"},
      {"retire", "", "take no backup; stop the cluster's journal and alerts\nfor this repository"}};
}

}  // namespace
}  // namespace greyctl::backups

namespace greyctl {

Command backup_run_command() {
  return {.words = {"backup", "run"},
          .arguments = "",
          .summary = "Store backups in a directory or on S3, once or on a schedule",
          .details =
              "With --every or --continuous, it runs as an agent until it is stopped. Agents that\n"
              "share a repository elect a leader, and the others stand by. Each full backup is\n"
              "read back and verified before older ones are deleted.\n"
              "S3 settings come from the AWS_* variables and from ~/.aws. Set AWS_ENDPOINT_URL\n"
              "for a server other than Amazon's. -o json prints one line for each event.",
          .flags = backups::backup_run_flags(),
          .examples = {{"greyctl backup run --to /mnt/backups/grey", "take one backup"},
                       {"greyctl backup run --to s3://backups/grey --every 6h --keep 28",
                        "keep a week of backups"},
                       {"greyctl backup run --to s3://backups/grey --continuous",
                        "store a restore point every ten seconds"}},
          .run = backups::backup_run};
}

}  // namespace greyctl
