// The leader's work: scheduled backups, increments, pruning and status reports.
#ifndef GREY_CLI_BACKUP_AGENT_H_
#define GREY_CLI_BACKUP_AGENT_H_

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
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
};

// Takes full backups and checks the chain on other threads, so that increments continue meanwhile.
class Agent {
 public:
  // `term` must cancel the repository's and the source's requests.
  Agent(const Repository& repository, BackupSource& source, std::string cluster,
        const AgentOptions& options, AgentHooks hooks, AgentLog& log, std::stop_source term);
  // Requests a stop and waits for the other threads.
  ~Agent();

  // Retries after failures. Throws Cancelled after a stop request, and returns if the location no
  // longer holds the repository.
  void run();

 private:
  using Clock = std::chrono::steady_clock;

  // What a full backup achieved.
  struct Outcome {
    std::optional<Full> stored;
    std::string error;
  };

  bool is_continuous() const { return options_.interval.count() != 0; }
  bool attempt(std::string& error, const std::function<void()>& step);
  void load_schedule();
  void attempt_point();
  void take_point();
  void log_chain_end(const std::string& reason);
  void check_chain();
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
  Clock::time_point next_point_;
  Clock::time_point next_full_;
  Clock::time_point full_not_before_;  // Backoff after failures and after ended chains.
  Clock::time_point full_started_;
  int point_failures_ = 0;
  int full_failures_ = 0;
  int ended_chains_ = 0;  // In quick succession.

  std::string point_error_;
  std::string store_error_;
  std::string full_error_;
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
