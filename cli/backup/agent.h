// The leader's work: scheduled backups, increments, pruning and status reports.
#ifndef GREY_CLI_BACKUP_AGENT_H_
#define GREY_CLI_BACKUP_AGENT_H_

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <optional>
#include <stop_token>
#include <string>

#include "backup/agent_log.h"
#include "backup/chain_check.h"
#include "backup/chain_writer.h"
#include "backup/retention.h"

namespace greyctl::backups {

struct AgentOptions {
  Retention retention;
  std::chrono::milliseconds interval{0};  // Between restore points; 0 without continuous backup.
};

struct AgentHooks {
  // Throws Cancelled unless this agent is still the leader. Called from two threads.
  std::function<void()> check_leadership;
  // Returns why the report failed, or an empty string.
  std::function<std::string(uint64_t newest_ms, const std::string& error)> report;
  // Whether another agent waits for the lock.
  std::function<bool()> has_standby;
};

// When to attempt a step next, and how its last attempts failed.
struct Backoff {
  std::chrono::steady_clock::time_point not_before;
  int failures = 0;  // In a row.
  std::string error;
};

// Why an agent gave up the lock. Its next term continues the backoff, so that agents that all fail
// do not load the cluster with a new attempt at each handover.
struct Resignation {
  std::string reason;
  Backoff point;
  Backoff full;
};

// Takes full backups and checks the chain on other threads, so that increments continue meanwhile.
class Agent {
 public:
  // `term` must cancel the repository's and the source's requests.
  Agent(const Repository& repository, BackupSource& source, std::string cluster,
        const AgentOptions& options, AgentHooks hooks, AgentLog& log, std::stop_source term);
  // Requests a stop and waits for the other threads.
  ~Agent();

  // Retries after failures. Throws Cancelled after a stop request, and returns nothing if the
  // location no longer holds the repository. Resigns if failures persist and another agent waits.
  std::optional<Resignation> run(const Resignation& previous);

 private:
  using Clock = std::chrono::steady_clock;

  // What a full backup achieved.
  struct Outcome {
    std::optional<Full> stored;
    std::string error;
  };

  bool is_continuous() const { return options_.interval.count() != 0; }
  bool attempt(std::string& error, const std::function<void()>& step);
  std::string obstacle() const;
  bool should_resign();
  void check_writable();
  void load_schedule();
  void attempt_point();
  void take_point();
  void log_chain_end(const std::string& reason);
  void check_chain();
  bool needs_full() const;
  bool is_full_due() const;
  void start_full();
  Outcome take_full(const std::optional<Anchor>& anchor, uint64_t floor_ms);
  void free_space();
  void finish_full();
  uint64_t newest_ms();
  void report_changes();

  const Repository& repository_;
  BackupSource& source_;
  const std::string cluster_;
  const AgentOptions options_;
  const AgentHooks hooks_;
  AgentLog& log_;
  std::stop_source term_;
  ChainWriter chain_;

  std::optional<Full> newest_full_;  // Of the kind that this agent takes.
  uint64_t newest_ms_ = 0;           // Of the restore points.
  bool is_loaded_ = false;
  Backoff write_check_;
  Backoff point_backoff_;
  Backoff full_backoff_;                        // Also after ended chains.
  std::optional<Clock::time_point> resign_at_;  // Set while there is an obstacle.
  Clock::time_point next_full_;
  Clock::time_point full_started_;
  int ended_chains_ = 0;  // In quick succession.

  std::string store_error_;
  std::string check_error_;
  std::string chain_end_;  // Until the next chain has a base.
  std::string reported_error_;
  std::string report_error_;
  Clock::time_point next_report_;

  std::atomic<uint64_t> cut_ms_ = 0;  // The time of the running full backup, once it has one.
  std::future<Outcome> full_;

  ChainCheck check_;
  Stamp checked_base_;
  Clock::time_point check_started_;
  Clock::time_point next_chain_check_;
  std::future<std::string> damage_;  // The result of the running check.
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_AGENT_H_
